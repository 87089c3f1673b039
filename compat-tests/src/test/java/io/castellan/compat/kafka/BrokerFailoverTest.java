package io.castellan.compat.kafka;

import static io.castellan.compat.harness.KafkaServer.APACHE_3_4;
import static io.castellan.compat.harness.KafkaServer.CASTELLAN;

import io.castellan.compat.harness.KafkaCluster;
import io.castellan.compat.harness.KafkaCluster.Roles;
import io.castellan.compat.harness.MetadataMode;
import io.castellan.compat.harness.ProcessLeakCheck;
import io.castellan.compat.harness.RealProcesses;
import io.castellan.testing.FullMatrix;
import io.castellan.testing.RealTimers;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Kills brokers at random while producers write, and checks that no acknowledged record is lost.
 */
@ExtendWith(ProcessLeakCheck.class)
@RealTimers
@RealProcesses("SIGKILL")
@FullMatrix
class BrokerFailoverTest {
  private static final int KILLS = Integer.getInteger("castellan.kills", 100);
  private static final int PARTITIONS = 3;
  private static final List<String> BROKER_CONFIG =
      List.of(
          "zookeeper.session.timeout.ms=6000",
          "inter.broker.protocol.version=3.4",
          "replica.lag.time.max.ms=3000",
          "offsets.topic.replication.factor=3",
          "offsets.topic.num.partitions=3");

  /**
   * The mixes of Castellan and Apache Kafka brokers to test. Each mix has a string with one letter
   * per broker (O for Castellan, S for Apache Kafka), and the lowest broker id that the test may
   * kill.
   */
  enum ClusterLayout {
    ALL_CASTELLAN("OOO", 0),
    APACHE_CONTROLS_CASTELLAN("SOO", 1),
    APACHE_CONTROLS_BOTH("SOS", 1),
    CASTELLAN_CONTROLS_BOTH("OSO", 1),
    ANY_CONTROLS("OSO", 0);

    private final String brokers;
    private final int firstVictim;

    ClusterLayout(String brokers, int firstVictim) {
      this.brokers = brokers;
      this.firstVictim = firstVictim;
    }
  }

  /** The layouts with Apache Kafka 3.4 need ZooKeeper mode. */
  static List<ClusterLayout> layouts() {
    return MetadataMode.isZooKeeper()
        ? List.of(ClusterLayout.values())
        : List.of(ClusterLayout.ALL_CASTELLAN);
  }

  @ParameterizedTest
  @MethodSource("layouts")
  void losesNoAcknowledgedRecords(ClusterLayout layout, @TempDir Path directory) {
    long seed = Long.getLong("castellan.seed", System.nanoTime());
    Random random = new Random(seed);
    try (KafkaCluster cluster =
        KafkaCluster.withZooKeeper(directory, BROKER_CONFIG, "minSessionTimeout=1000")
            .add(Roles.BROKER, 0, 1, 2)) {
      for (int id = 0; id < 3; id++) {
        start(cluster, layout, id);
      }
      cluster.topics().createFullyReplicated("t", PARTITIONS);
      try (AckedRecordDurabilityVerifier producers =
          new AckedRecordDurabilityVerifier(cluster.bootstrap(), "t", PARTITIONS)) {
        for (int kill = 0; kill < KILLS; kill++) {
          producers.awaitMore(100);
          int victim = layout.firstVictim + random.nextInt(3 - layout.firstVictim);
          cluster.kill(victim);
          if (random.nextBoolean()) {
            producers.awaitMore(1 + random.nextInt(300));
          }
          start(cluster, layout, victim);
        }
        producers.stopAndVerify();
      }
      cluster.topics().awaitInSync("t", 3, PARTITIONS);
      cluster.stopAll();
      ReplicaLogAssertions.assertReplicasIdentical(
          List.of(cluster.directory(0), cluster.directory(1), cluster.directory(2)),
          "t",
          PARTITIONS);
    } catch (RuntimeException | AssertionError e) {
      throw new AssertionError("seed " + seed, e);
    }
  }

  private static void start(KafkaCluster cluster, ClusterLayout layout, int id) {
    cluster.start(layout.brokers.charAt(id) == 'S' ? APACHE_3_4 : CASTELLAN, id);
  }
}
