package io.castellan.compat.kafka;

import io.castellan.compat.harness.LeakCheck;
import io.castellan.compat.harness.Matrix;
import io.castellan.compat.harness.ServerProcess;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIf;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/**
 * Injects random faults for ten minutes while idempotent producers write with acks=all, another
 * producer writes in transactions, and read_committed consumers read. The default build runs only
 * {@link FailoverTest}.
 */
@ExtendWith(LeakCheck.class)
@EnabledIf("isFullMatrix")
class ManyFaultsTest {
  private static final Duration TIME =
      Duration.ofSeconds(Integer.getInteger("castellan.seconds", 600));
  private static final int PARTITIONS = 3;

  /**
   * The maximum fault duration, chosen so that some faults outlast the ZooKeeper session timeout.
   */
  private static final int LONGEST_MS = 12_000;

  /** The faults to inject. */
  private enum Fault {
    KILL,
    KILL_ALL,
    NEW_DISK,
    STOP,
    PAUSE,
    UNREACHABLE,
    UNHEARD,
    WITHOUT_ZOOKEEPER,
    KILL_ZOOKEEPER
  }

  static boolean isAsked() {
    return Matrix.isFull();
  }

  @Test
  void recordsAreNotLostDuplicatedOrReordered(@TempDir Path directory) {
    long seed = Long.getLong("castellan.seed", System.nanoTime());
    Random random = new Random(seed);
    List<String> history = new ArrayList<>();
    try (FragileCluster fragile = new FragileCluster(directory)) {
      MixedCluster cluster = fragile.cluster();
      cluster.createSpread("t", PARTITIONS);
      cluster.createSpread("tx", PARTITIONS);
      try (NumberedRecords records = new NumberedRecords(cluster.bootstrap(), "t", PARTITIONS);
          LiveReader reader = new LiveReader(cluster.bootstrap(), "t", PARTITIONS);
          NumberedTransactions transactions =
              new NumberedTransactions(cluster.bootstrap(), "tx", PARTITIONS);
          LiveReader readerOfCommitted = new LiveReader(cluster.bootstrap(), "tx", PARTITIONS)) {
        // create the transaction state topic while all brokers are up
        transactions.awaitCommit();
        long end = System.nanoTime() + TIME.toNanos();
        while (System.nanoTime() < end) {
          Fault fault = Fault.values()[random.nextInt(Fault.values().length)];
          int broker = random.nextInt(FragileCluster.BROKERS);
          int lastingMs = random.nextInt(LONGEST_MS);
          history.add(records.count() + ": " + fault + " " + broker + " " + lastingMs + " ms");
          inflict(fragile, fault, broker, lastingMs);
          records.awaitMore(1 + random.nextInt(500));
          transactions.awaitCommit();
        }
        reader.endAndCheck(records.endAndCheck());
        readerOfCommitted.endAndCheck(transactions.endAndCheck());
      }
      awaitInSync(cluster);
      fragile.stopAll();
      List<Path> brokers =
          IntStream.range(0, FragileCluster.BROKERS).mapToObj(cluster::directory).toList();
      ReplicaFiles.assertAlike(brokers, "t", PARTITIONS);
      ReplicaFiles.assertAlike(brokers, "tx", PARTITIONS);
    } catch (RuntimeException | AssertionError e) {
      throw new AssertionError("seed " + seed + "\n" + String.join("\n", history), e);
    }
  }

  private static void awaitInSync(MixedCluster cluster) {
    for (String topic : List.of("t", "tx", "__transaction_state")) {
      cluster.awaitInSync(topic, FragileCluster.BROKERS, PARTITIONS);
    }
  }

  /** Injects a fault for the given time and then repairs it. */
  private static void inflict(FragileCluster cluster, Fault fault, int broker, int lastingMs) {
    switch (fault) {
      case KILL -> {
        cluster.kill(broker);
        last(lastingMs);
        cluster.start(broker);
      }
      case KILL_ALL -> {
        for (int id = 0; id < FragileCluster.BROKERS; id++) {
          cluster.kill(id);
        }
        for (int id = 0; id < FragileCluster.BROKERS; id++) {
          cluster.start((broker + id) % FragileCluster.BROKERS);
        }
      }
      case NEW_DISK -> { // kill all; the broker with the empty disk restarts first
        awaitInSync(cluster.cluster());
        for (int id = 0; id < FragileCluster.BROKERS; id++) {
          cluster.kill(id);
        }
        cluster.replaceDisk(broker);
        for (int id = 0; id < FragileCluster.BROKERS; id++) {
          cluster.start((broker + id) % FragileCluster.BROKERS);
        }
      }
      case STOP -> {
        cluster.stop(broker);
        last(lastingMs);
        cluster.start(broker);
      }
      case PAUSE -> {
        ServerProcess paused = cluster.broker(broker);
        if (paused != null) {
          paused.pause();
          last(lastingMs);
          paused.resume();
        }
      }
      case UNREACHABLE -> {
        cluster.toBroker(broker).cut();
        last(lastingMs);
        cluster.toBroker(broker).mend();
      }
      case UNHEARD -> {
        cluster.toBroker(broker).cutAnswers();
        last(lastingMs);
        cluster.toBroker(broker).mend();
      }
      case WITHOUT_ZOOKEEPER -> {
        cluster.toZooKeeper(broker).cut();
        last(lastingMs);
        cluster.toZooKeeper(broker).mend();
      }
      case KILL_ZOOKEEPER -> {
        cluster.killZooKeeper();
        last(lastingMs);
        cluster.startZooKeeper();
      }
    }
  }

  /** Sleeps for the fault's duration. There is no condition to wait for. */
  private static void last(int millis) {
    long until = System.nanoTime() + Duration.ofMillis(millis).toNanos();
    for (long now = System.nanoTime(); now < until; now = System.nanoTime()) {
      LockSupport.parkNanos(until - now);
    }
  }
}
