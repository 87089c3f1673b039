package io.castellan.server.kafka.group;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.coordinator.CoordinatorResult;
import io.castellan.testing.Seeds;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.stream.LongStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Randomized simulation of transactional and plain offset commits to the same partitions. Groups,
 * topics and single offsets are deleted while the coordinator fails over, appends fail and the log
 * is compacted.
 */
class OffsetCommitSimulationTest {
  private static final int SEEDS = Seeds.count(50);
  private static final int STEPS = 1_000;
  private static final int PRODUCERS = 3;
  private static final List<String> GROUPS = List.of("g", "h");
  private static final List<TopicPartition> PARTITIONS =
      List.of(new TopicPartition("a", 0), new TopicPartition("a", 1), new TopicPartition("b", 0));

  private final SimulatedOffsetCoordinator coordinator = new SimulatedOffsetCoordinator();
  private final Set<Integer> inTransaction = new HashSet<>();
  private int committed;

  static LongStream seeds() {
    return LongStream.range(0, SEEDS);
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void replayingOffsetsLogReproducesCommittedOffsetsEvenAfterCompaction(long seed) {
    Random random = new Random(seed);
    for (int step = 1; step <= STEPS; step++) {
      step(random, step);
      if (coordinator.log.isIdle()) {
        assertEquals(
            coordinator.replayedOffsets(),
            coordinator.currentOffsets(),
            "seed " + seed + " step " + step);
        if (random.nextInt(10) == 0) {
          coordinator.log.compact();
          assertEquals(
              coordinator.replayedOffsets(),
              coordinator.currentOffsets(),
              "compacted, seed " + seed);
        }
      }
    }
    assertTrue(committed > 0);
  }

  private void step(Random random, int step) {
    String group = GROUPS.get(random.nextInt(GROUPS.size()));
    TopicPartition partition = PARTITIONS.get(random.nextInt(PARTITIONS.size()));
    int producer = random.nextInt(PRODUCERS);
    if (random.nextInt(20) == 0) {
      coordinator.log.nextAppendError = ErrorCode.NOT_ENOUGH_REPLICAS;
    }
    int roll = random.nextInt(100);
    if (roll < 15) {
      coordinator.commit(group, partition, step, null, this::countCommit);
    } else if (roll < 30) {
      inTransaction.add(producer);
      coordinator.commit(
          group,
          partition,
          step,
          new CoordinatorResult.Producer(producer, (short) 0),
          this::countCommit);
    } else if (roll < 40) {
      if (inTransaction.remove(producer)) {
        coordinator.endTransaction(producer, random.nextInt(3) > 0);
      }
    } else if (roll < 43) {
      coordinator.submit((shard, now, out) -> shard.deleteGroup(group, error -> {}, now, out));
    } else if (roll < 46) {
      coordinator.submit((shard, now, out) ->
          shard.deleteOffsets(group, List.of(partition), error -> {}, now, out));
    } else if (roll < 49) {
      coordinator.submit((shard, now, out) -> shard.onPartitionsDeleted(List.of(partition), out));
    } else if (roll < 51) {
      coordinator.failOver();
    } else {
      coordinator.acknowledge();
    }
  }

  private void countCommit(ErrorCode outcome) {
    committed += outcome == ErrorCode.NONE ? 1 : 0;
  }
}
