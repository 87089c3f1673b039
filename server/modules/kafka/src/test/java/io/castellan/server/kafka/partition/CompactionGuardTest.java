package io.castellan.server.kafka.partition;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.server.kafka.log.LogView;
import io.castellan.server.kafka.log.ReplicaDataLossMarkerFile;
import io.castellan.server.kafka.partition.ReplicaTrio.Replica;
import io.castellan.server.kafka.replication.core.LeaderEpochEndOffset;
import io.castellan.testing.Await;
import io.castellan.testing.Seeds;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Checks two invariants across power cuts. A leader's log reaches as far as that of any replica
 * that has returned. And every replica that has caught up gives each key the value that it had at
 * the end of that log, whatever any of them has compacted, trimmed or truncated.
 */
class CompactionGuardTest {
  private static final Map<String, String> COMPACT = Map.of("cleanup.policy", "compact");

  /** In this history, recovery deletes a segment that the next cut could bring back. */
  private static final int FIRST_SEED = 13;

  private static final int SEEDS = Seeds.count(3);

  @TempDir Path root;

  @ParameterizedTest
  @CsvSource({"new, true", "new, false", ", true", ", false"})
  void fsyncedValueSurvivesThatOneReplicaCompactedAway(@Nullable String replacement, boolean late)
      throws Exception {
    try (ReplicaTrio trio = new ReplicaTrio(root, "table", COMPACT)) {
      trio.put("key", "old");
      trio.put("other", "kept");
      trio.replicate();
      trio.replicas.forEach(Replica::fsync);
      trio.put("key", replacement);
      trio.replicate();
      trio.get(2).compact();

      trio.cutPower(0, 1);
      if (late) {
        trio.elect(0);
      }
      trio.get(2).start();
      trio.elect(0);
      trio.replicate();
      trio.elect(2);
      assertEquals(late ? "old" : replacement, trio.leader().table().get("key"));
    }
  }

  @Test
  void copyOfACompactedLogIsFsyncedWhenItHasCaughtUp() throws Exception {
    try (ReplicaTrio trio = partlyCopied()) {
      trio.get(2).fsync();
      trio.get(2).catchUp();
      trio.cutPower(1, 2);
      trio.elect(2);
      assertEquals("new", trio.leader().table().get("key"));
    }
  }

  @Test
  void copyStartsAgainIfTheNextLeaderLacksItsReplacements() throws Exception {
    try (ReplicaTrio trio = partlyCopied()) {
      trio.get(0).stop();
      trio.elect(1);
      trio.replicate();
      assertEquals("old", trio.get(2).table().get("key"));
    }
  }

  @Test
  void oldLogIsKeptUntilItHasBeenFetchedAgain() throws Exception {
    try (ReplicaTrio trio = partlyCopied()) {
      trio.get(0).stop();
      trio.elect(1);
      Replica follower = trio.get(2);
      Await.strictly(() -> follower.fetch() && follower.handle().partition().isOffline());
      long bytes = follower.handle().view().sizeInBytes();
      follower.fetch();
      assertEquals(bytes, keptBytes(follower));
      follower.catchUp();
      assertEquals(0, keptBytes(follower));
    }
  }

  private static long keptBytes(Replica replica) throws IOException {
    long bytes = 0;
    try (var files = Files.list(replica.disk.root())) {
      for (Path file : files.toList()) {
        bytes += file.toString().endsWith(".truncated.log") ? Files.size(file) : 0;
      }
    }
    return bytes;
  }

  /** Replica 0 has only the key's new value, 1 only the old one, and 2 neither yet. */
  private ReplicaTrio partlyCopied() throws IOException {
    ReplicaTrio trio = new ReplicaTrio(root, "table", COMPACT);
    trio.put("key", "old");
    IntStream.range(0, 6).forEach(i -> trio.put("other" + i, "kept"));
    trio.get(1).catchUp();
    trio.put("key", "new");
    trio.leader().compact();
    trio.get(2).fetch();
    return trio;
  }

  @Test
  void truncationOfTheActiveSegmentKeepsTheRest() throws Exception {
    try (ReplicaTrio trio = new ReplicaTrio(root, "table", COMPACT)) {
      trio.put("key", "old");
      trio.replicate();
      trio.leader().compact();
      trio.put("key", "new");
      trio.elect(1);
      trio.get(0).fetch();
      assertEquals(Map.of("key", "old"), trio.get(0).table());
    }
  }

  @ParameterizedTest
  @CsvSource({
    "table, false",
    "table, true",
    "__amqp_classic, false",
    "__amqp_classic, true",
    "__amqp_definitions, false",
    "__share_group_state, false"
  })
  void randomHistoriesKeepTheInvariants(String topic, boolean damage) throws Exception {
    String policy =
        switch (topic) {
          case "table" -> "compact";
          case "__amqp_definitions" -> "compact,delete";
          default -> "delete";
        };
    for (int seed = FIRST_SEED; seed < FIRST_SEED + SEEDS; seed++) {
      try (ReplicaTrio trio =
          new ReplicaTrio(root, topic, Map.of("cleanup.policy", policy, "segment.bytes", "600"))) {
        assertDoesNotThrow(
            new History(trio, policy, damage, new Random(seed))::run, "seed " + seed);
      }
    }
  }

  private static final class History {
    private final ReplicaTrio trio;
    private final String policy;
    private final boolean damage;
    private final Random random;

    /** The model: the table at each end that a log has ever had. */
    private final Map<LeaderEpochEndOffset, Map<String, String>> tables = new HashMap<>();

    History(ReplicaTrio trio, String policy, boolean damage, Random random) {
      this.trio = trio;
      this.policy = policy;
      this.damage = damage;
      this.random = random;
    }

    void run() throws Exception {
      put("idle", "kept");
      for (int cut = 0; cut < 5; cut++) {
        for (int step = random.nextInt(30); step >= 0; step--) {
          step(trio.get(random.nextInt(3)));
        }
        cutPower(random.nextInt(3), random.nextBoolean());
        trio.replicate();
        for (Replica replica : trio.replicas) {
          assertEquals(expected(), replica.table());
        }
      }
    }

    private void step(Replica replica) {
      String key = "key" + random.nextInt(6);
      switch (random.nextInt(14)) {
        case 0 -> replica.fsync();
        case 1 -> replica.checkpoint();
        case 2, 3 -> replica.fetch();
        case 4 -> trio.replicate();
        case 5, 6 -> clean(replica);
        case 7 -> put(key, null);
        default -> put(key, "value" + tables.size());
      }
    }

    private void clean(Replica replica) {
      if (policy.equals("compact") || (policy.contains("compact") && random.nextBoolean())) {
        replica.compact();
        return;
      }
      long start = trio.leader().handle().view().logEndOffset();
      put("idle", "kept");
      expected().forEach(this::put);
      trio.leader().fsync();
      trio.leader().onLog(log -> log.advanceLogStartOffset(start, 0));
    }

    private void cutPower(int leader, boolean oneIsLate) throws Exception {
      List<Replica> punctual = new ArrayList<>(trio.replicas);
      Replica late = oneIsLate ? punctual.remove((leader + 1 + random.nextInt(2)) % 3) : null;
      if (oneIsLate) {
        // Only a replica that was in sync can do without its leader. The late one may lag.
        punctual.forEach(Replica::catchUp);
      }
      Replica damaged = damage ? trio.get((leader + 1 + random.nextInt(2)) % 3) : null;
      for (Replica replica : trio.replicas) {
        LogView view = replica.view();
        replica.cutPower(random.nextBoolean() ? null : random.nextLong());
        if (replica == damaged) {
          // The records stay, so that the model need not know which replicas had them.
          ReplicaDataLossMarkerFile.write(
              replica.directory(), random.nextLong(view.logStartOffset(), view.logEndOffset() + 1));
        }
      }
      punctual.forEach(Replica::start);
      long longest =
          punctual.stream().mapToLong(one -> one.view().logEndOffset()).max().orElseThrow();
      trio.elect(leader);

      assertEquals(longest, trio.leader().handle().view().logEndOffset());
      assertEquals(expected(), trio.leader().table());
      if (late != null) {
        late.start();
        late.takeRole();
      }
    }

    private void put(String key, @Nullable String value) {
      Map<String, String> next = new TreeMap<>(expected());
      next.compute(key, (same, old) -> value);
      trio.put(key, value);
      tables.put(trio.leader().handle().logEnd(), next);
    }

    private Map<String, String> expected() {
      LeaderEpochEndOffset end = trio.leader().handle().logEnd();
      return end.endOffset() == 0 ? Map.of() : requireNonNull(tables.get(end), end::toString);
    }
  }
}
