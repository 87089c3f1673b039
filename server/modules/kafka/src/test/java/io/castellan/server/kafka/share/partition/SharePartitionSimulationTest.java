package io.castellan.server.kafka.share.partition;

import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.testing.Seeds;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Randomized simulation of share partitions. Leaders and coordinators fail over at any time, state
 * writes are lost, repeated and delayed, locks expire during acknowledgements, and members come and
 * go. {@link SharePartitionSimulator} checks that no record is held by two members and that
 * completed records are not redelivered; every record must be delivered.
 */
class SharePartitionSimulationTest {
  private static final int SEEDS = Seeds.count(100);
  private static final int STEPS = 2_000;
  private static final int MEMBERS = 3;

  static LongStream seeds() {
    return LongStream.range(0, SEEDS);
  }

  /** A simulated member and its acquired records. */
  private static final class Member {
    final SharePartitionSimulator simulator;
    final String id;
    final List<AcquiredRecords> acquired = new ArrayList<>();

    Member(SharePartitionSimulator simulator, String id) {
      this.simulator = simulator;
      this.id = id;
    }

    void step() {
      if (acquired.isEmpty()) {
        acquired.addAll(simulator.fetch(id));
      } else if (!simulator.faultsDisabled && simulator.random.nextInt(60) == 0) {
        acquired.clear();
        simulator.leave(id);
      } else {
        acknowledge(acquired.remove(simulator.random.nextInt(acquired.size())));
      }
    }

    private void acknowledge(AcquiredRecords records) {
      long first = records.firstOffset();
      long last = records.lastOffset();
      if (simulator.random.nextBoolean() && first < last) {
        long middle = first + simulator.random.nextInt((int) (last - first));
        acquired.add(new AcquiredRecords(middle + 1, last, records.deliveryCount()));
        last = middle;
      }
      byte type =
          simulator.faultsDisabled
              ? AcknowledgementBatch.ACCEPT
              : (byte) (1 + simulator.random.nextInt(4));
      if (type == AcknowledgementBatch.RENEW) {
        acquired.add(new AcquiredRecords(first, last, records.deliveryCount()));
      }
      if (simulator.random.nextInt(8) != 0) {
        // one time in eight, the member never acknowledges the records
        simulator.acknowledge(id, first, last, type, error -> {});
      }
    }
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void recordIsNeverAcquiredByTwoMembersAtOnce(long seed) {
    runSimulation(seed, InjectedSharePartitionBug.NONE);
  }

  @ParameterizedTest
  @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "NONE")
  void simulationDetectsInjectedBug(InjectedSharePartitionBug injectedBug) {
    assertThrows(
        AssertionError.class,
        () -> {
          for (long seed = 0; seed < 200; seed++) {
            runSimulation(seed, injectedBug);
          }
        });
  }

  private static void runSimulation(long seed, InjectedSharePartitionBug injectedBug) {
    SharePartitionSimulator simulator = new SharePartitionSimulator(seed, injectedBug);
    List<Member> members = new ArrayList<>();
    for (int i = 0; i < MEMBERS; i++) {
      members.add(new Member(simulator, "m" + i));
    }
    for (int step = 0; step < STEPS; step++) {
      members.get(simulator.random.nextInt(MEMBERS)).step();
      simulator.step();
    }
    simulator.faultsDisabled = true;
    for (int step = 0; step < 20 * STEPS && !simulator.isFullyConsumed(); step++) {
      members.get(simulator.random.nextInt(MEMBERS)).step();
      simulator.step();
    }
    assertTrue(
        simulator.isFullyConsumed(), () -> "the partition was never fully consumed: " + simulator);
    assertTrue(
        simulator.deliveries.keySet().containsAll(simulator.log.records),
        () -> "some records were never delivered: " + simulator);
  }
}
