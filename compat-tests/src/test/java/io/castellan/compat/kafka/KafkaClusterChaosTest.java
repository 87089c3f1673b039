package io.castellan.compat.kafka;

import io.castellan.compat.harness.ProcessLeakCheck;
import io.castellan.compat.harness.ServerProcess;
import io.castellan.testing.CompatibilityMatrix;
import io.castellan.testing.RealTimers;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/**
 * Injects each kind of fault into a Kafka cluster, and in the full matrix then random ones for ten
 * minutes. Meanwhile, idempotent producers write with acks=all, another producer writes in
 * transactions, and read_committed consumers read.
 */
@ExtendWith(ProcessLeakCheck.class)
@RealTimers
class KafkaClusterChaosTest {
  private static final Duration RANDOM_FAULTS =
      Duration.ofSeconds(
          Integer.getInteger("castellan.seconds", CompatibilityMatrix.isFull() ? 600 : 0));
  private static final int PARTITIONS = 3;

  /**
   * The maximum fault duration, chosen so that some faults outlast the ZooKeeper session timeout.
   */
  private static final int MAX_FAULT_MS = 12_000;

  /**
   * The faults, each with its first duration. The long ones outlast the timeout that detects them.
   */
  private enum Fault {
    KILL(1_000),
    KILL_ALL(0),
    REPLACE_DISK(0),
    STOP(1_000),
    PAUSE(9_000),
    UNREACHABLE(7_000),
    RESPONSES_DROPPED(1_000),
    ZOOKEEPER_UNREACHABLE(9_000),
    KILL_ZOOKEEPER(1_000);

    final int firstDurationMs;

    Fault(int firstDurationMs) {
      this.firstDurationMs = firstDurationMs;
    }
  }

  @Test
  void recordsAreNotLostDuplicatedOrReordered(@TempDir Path directory) {
    long seed = Long.getLong("castellan.seed", System.nanoTime());
    Random random = new Random(seed);
    List<String> history = new ArrayList<>();
    try (FaultInjectionKafkaCluster faultCluster = new FaultInjectionKafkaCluster(directory)) {
      MixedApacheCastellanKafkaCluster cluster = faultCluster.cluster();
      cluster.createFullyReplicatedTopic("t", PARTITIONS);
      cluster.createFullyReplicatedTopic("tx", PARTITIONS);
      try (AckedRecordDurabilityVerifier producers =
              new AckedRecordDurabilityVerifier(cluster.bootstrap(), "t", PARTITIONS);
          VerifyingConsumer reader = new VerifyingConsumer(cluster.bootstrap(), "t", PARTITIONS);
          VerifyingTransactionalProducer transactions =
              new VerifyingTransactionalProducer(cluster.bootstrap(), "tx", PARTITIONS);
          VerifyingConsumer transactionReader =
              new VerifyingConsumer(cluster.bootstrap(), "tx", PARTITIONS)) {
        // Wait for a first commit, which creates the transaction state topic while all brokers are
        // up.
        transactions.awaitCommit();
        if (CompatibilityMatrix.isFull()) {
          producers.throttle(Duration.ZERO);
        } else {
          transactions.throttle(Duration.ofMillis(200));
        }
        producers.awaitMore(100);
        Fault[] faults = Fault.values();
        long end = System.nanoTime() + RANDOM_FAULTS.toNanos();
        for (int round = 0; round < faults.length || System.nanoTime() < end; round++) {
          boolean first = round < faults.length;
          Fault fault = faults[first ? round : random.nextInt(faults.length)];
          int broker = random.nextInt(FaultInjectionKafkaCluster.BROKERS);
          int durationMs = first ? fault.firstDurationMs : random.nextInt(MAX_FAULT_MS);
          history.add(producers.count() + ": " + fault + " " + broker + " " + durationMs + " ms");
          injectFault(faultCluster, fault, broker, durationMs);
          transactions.awaitCommit();
          producers.awaitMore(1 + random.nextInt(500));
        }
        reader.stopAndVerify(producers.stopAndVerify());
        transactionReader.stopAndVerify(transactions.stopAndVerify());
      }
      awaitInSync(cluster);
      faultCluster.stopAll();
      List<Path> brokers =
          IntStream.range(0, FaultInjectionKafkaCluster.BROKERS)
              .mapToObj(cluster::directory)
              .toList();
      ReplicaLogAssertions.assertReplicasIdentical(brokers, "t", PARTITIONS);
      ReplicaLogAssertions.assertReplicasIdentical(brokers, "tx", PARTITIONS);
    } catch (RuntimeException | AssertionError e) {
      throw new AssertionError("seed " + seed + "\n" + String.join("\n", history), e);
    }
  }

  private static void awaitInSync(MixedApacheCastellanKafkaCluster cluster) {
    for (String topic : List.of("t", "tx", "__transaction_state")) {
      cluster.awaitInSync(topic, FaultInjectionKafkaCluster.BROKERS, PARTITIONS);
    }
  }

  /** Injects a fault for the given time and then repairs it. */
  private static void injectFault(
      FaultInjectionKafkaCluster cluster, Fault fault, int broker, int durationMs) {
    switch (fault) {
      case KILL -> {
        cluster.kill(broker);
        sleep(durationMs);
        cluster.start(broker);
      }
      case KILL_ALL -> {
        for (int id = 0; id < FaultInjectionKafkaCluster.BROKERS; id++) {
          cluster.kill(id);
        }
        for (int id = 0; id < FaultInjectionKafkaCluster.BROKERS; id++) {
          cluster.start((broker + id) % FaultInjectionKafkaCluster.BROKERS);
        }
      }
      case REPLACE_DISK -> {
        // kill all brokers and wipe one broker's disk, then restart that broker before the others
        awaitInSync(cluster.cluster());
        for (int id = 0; id < FaultInjectionKafkaCluster.BROKERS; id++) {
          cluster.kill(id);
        }
        cluster.replaceDisk(broker);
        for (int id = 0; id < FaultInjectionKafkaCluster.BROKERS; id++) {
          cluster.start((broker + id) % FaultInjectionKafkaCluster.BROKERS);
        }
        awaitInSync(cluster.cluster());
      }
      case STOP -> {
        cluster.stop(broker);
        sleep(durationMs);
        cluster.start(broker);
      }
      case PAUSE -> {
        ServerProcess paused = cluster.broker(broker);
        if (paused != null) {
          paused.pause();
          sleep(durationMs);
          paused.resume();
        }
      }
      case UNREACHABLE -> {
        cluster.interBrokerProxy(broker).dropAllTraffic();
        sleep(durationMs);
        cluster.interBrokerProxy(broker).restore();
      }
      case RESPONSES_DROPPED -> {
        cluster.interBrokerProxy(broker).dropResponses();
        sleep(durationMs);
        cluster.interBrokerProxy(broker).restore();
      }
      case ZOOKEEPER_UNREACHABLE -> {
        cluster.zooKeeperProxy(broker).dropAllTraffic();
        sleep(durationMs);
        cluster.zooKeeperProxy(broker).restore();
      }
      case KILL_ZOOKEEPER -> {
        cluster.killZooKeeper();
        sleep(durationMs);
        cluster.startZooKeeper();
      }
    }
  }

  /**
   * Sleeps while an injected fault is active. A fixed sleep is used because the fault lasts for a
   * chosen time, not until some condition holds.
   */
  private static void sleep(int millis) {
    long deadlineNanos = System.nanoTime() + Duration.ofMillis(millis).toNanos();
    for (long now = System.nanoTime(); now < deadlineNanos; now = System.nanoTime()) {
      LockSupport.parkNanos(deadlineNanos - now);
    }
  }
}
