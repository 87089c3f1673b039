package io.castellan.server.copy.mirror;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.copy.mirror.PositionGate.CopyEnd;
import io.castellan.server.copy.mirror.PositionGate.SourceEnd;
import io.castellan.server.kafkaclient.PartitionId;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.Predicate;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class PositionGateTest {
  private static final PartitionId REPARTITION = new PartitionId("app-repartition", 0);
  private static final PartitionId OUTPUT = new PartitionId("output", 0);

  /**
   * An application passes each input through a repartition topic, which it purges, to its output.
   * Input number n is at offset n of both. Everything moves on between any two calls of the gate.
   */
  private static final class Pipeline implements PositionGate.Logs {
    final Random random;
    final List<Long> skipped = new ArrayList<>();
    long repartitioned;
    long written;
    long committed;
    long purged;
    long copiedRepartition;
    long copiedOutput;
    long seenStart;

    Pipeline(int seed) {
      random = new Random(seed);
    }

    void run() {
      for (int steps = random.nextInt(6); steps > 0; steps--) {
        switch (random.nextInt(7)) {
          case 0 -> repartitioned++;
          case 1 -> committed = repartitioned;
          case 2 -> written = repartitioned;
          case 3 -> purged = written;
          case 4 -> copiedOutput = Math.min(written, copiedOutput + random.nextInt(3));
          default -> {
            LongStream.range(copiedRepartition, purged).forEach(skipped::add);
            seenStart = copiedRepartition < purged ? purged : seenStart;
            copiedRepartition = Math.min(repartitioned, Math.max(purged, copiedRepartition + 1));
          }
        }
      }
    }

    @Override
    public Map<PartitionId, SourceEnd> sourceEnds(Predicate<String> topics) {
      Map<PartitionId, SourceEnd> ends = new HashMap<>();
      run();
      ends.put(OUTPUT, new SourceEnd("", written));
      run();
      ends.put(REPARTITION, new SourceEnd("", repartitioned));
      ends.keySet().removeIf(id -> !topics.test(id.topic()));
      return ends;
    }

    @Override
    public Map<PartitionId, CopyEnd> copyEnds() {
      run();
      return Map.of(
          OUTPUT, new CopyEnd("", copiedOutput, 0),
          REPARTITION, new CopyEnd("", copiedRepartition, seenStart));
    }
  }

  /** Invariant: an input below a position that passes is in the copy of one of the two topics. */
  @Test
  void noInputLacksItsOutputWheneverTheSourceIsLost() {
    int passes = 0;
    for (int seed = 0; seed < 300; seed++) {
      Pipeline app = new Pipeline(seed);
      var gate = new PositionGate<Long>(app, topic -> true);
      for (int step = 0; step < 200; step++) {
        if (gate.isHolding()) {
          gate.refresh();
        } else {
          gate.begin(() -> app.committed);
        }
        var passed = gate.poll();
        if (passed != null) {
          passes++;
          assertTrue(passed.positions() <= app.copiedRepartition, "seed " + seed);
          assertTrue(
              app.skipped.stream().noneMatch(n -> n < passed.positions() && n >= app.copiedOutput),
              "seed " + seed);
        }
      }
    }
    assertTrue(passes > 5_000, passes + " passes");
  }

  @Test
  void waitsForAPartitionWithoutALeaderButNotForADeletedOrRecreatedTopic() {
    Map<PartitionId, SourceEnd> source = new HashMap<>();
    Map<PartitionId, CopyEnd> copies = new HashMap<>(Map.of(OUTPUT, new CopyEnd("old", 9, 0)));
    var gate =
        new PositionGate<String>(
            new PositionGate.Logs() {
              @Override
              public Map<PartitionId, SourceEnd> sourceEnds(Predicate<String> topics) {
                return Map.copyOf(source);
              }

              @Override
              public Map<PartitionId, CopyEnd> copyEnds() {
                return Map.copyOf(copies);
              }
            },
            topic -> true);
    source.put(OUTPUT, new SourceEnd("old", SourceEnd.UNKNOWN));
    gate.begin(() -> "offline");
    assertNull(gate.poll());
    source.put(OUTPUT, new SourceEnd("old", 9));
    gate.refresh();
    assertEquals("offline", requireNonNull(gate.poll()).positions());

    source.put(OUTPUT, new SourceEnd("new", 1));
    source.put(REPARTITION, new SourceEnd("deleted", 1));
    gate.begin(() -> "gone");
    source.remove(REPARTITION);
    gate.refresh();
    assertNull(gate.poll(), "The old topic's copy does not count.");
    source.put(OUTPUT, new SourceEnd("third", 1));
    gate.refresh();
    assertNotNull(gate.poll());
  }
}
