package io.castellan.compat.kafka;

import static io.castellan.compat.harness.KafkaServer.APACHE_4_4;
import static io.castellan.compat.harness.KafkaServer.CASTELLAN;

import io.castellan.compat.harness.KafkaCluster;
import io.castellan.compat.harness.KafkaCluster.Roles;
import io.castellan.compat.harness.KafkaCluster.Voters;
import io.castellan.compat.harness.KafkaServer;
import io.castellan.compat.harness.ProcessLeakCheck;
import io.castellan.compat.harness.RealProcesses;
import io.castellan.testing.FullMatrix;
import io.castellan.testing.RealTimers;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Migrates an Apache Kafka cluster in KRaft mode to Castellan node by node on the same directories,
 * and back again, while idempotent and transactional producers keep writing. On the way, each
 * implementation leads the mixed quorum while a node of the other is killed.
 */
@ExtendWith(ProcessLeakCheck.class)
@RealTimers
@RealProcesses("SIGKILL and SIGSTOP")
class KraftRollingMigrationTest {
  private static final int PARTITIONS = 3;
  private static final long RECORDS_PER_STEP = 200;
  private static final Duration PAUSE = Duration.ofMillis(200);

  @TempDir Path directory;

  /**
   * Kills only nodes that are to be replaced anyway, so that Apache's server starts least often.
   */
  @Test
  @FullMatrix
  void combinedNodesAreReplacedAndRestored() throws Exception {
    try (KafkaCluster cluster = cluster(Voters.STATIC).add(Roles.COMBINED, 1, 2, 3);
        Migration migration = new Migration(cluster)) {
      migration.replace(1, CASTELLAN);
      migration.killAndReplace(2, CASTELLAN, 1);
      migration.replace(3, CASTELLAN);

      migration.replace(1, APACHE_4_4);
      migration.killAndReplace(2, APACHE_4_4, 1);
      migration.replace(3, APACHE_4_4);
      migration.stopAndVerify();
    }
  }

  @Test
  void eachImplementationTakesOverFromAKilledLeaderOfTheOther() throws Exception {
    try (KafkaCluster cluster = cluster(Voters.DYNAMIC).add(Roles.COMBINED, 1, 2, 3);
        Migration migration = new Migration(cluster)) {
      migration.replace(1, CASTELLAN);
      migration.killAndReplace(1, CASTELLAN, 1);
      migration.replace(2, CASTELLAN);
      migration.killAndReplace(3, CASTELLAN, 3);

      migration.replace(1, APACHE_4_4);
      migration.replace(2, APACHE_4_4);
      migration.killAndReplace(3, APACHE_4_4, 3);
      migration.stopAndVerify();
    }
  }

  /** Both kinds of broker run, and are killed, under both kinds of active controller. */
  @ParameterizedTest
  @EnumSource
  @FullMatrix
  void separateControllersAndBrokersAreReplacedAndRestored(Voters voters) throws Exception {

    try (KafkaCluster cluster =
            cluster(voters).add(Roles.CONTROLLER, 1, 2, 3).add(Roles.BROKER, 4, 5, 6);
        Migration migration = new Migration(cluster)) {
      for (KafkaServer server : List.of(CASTELLAN, APACHE_4_4)) {
        migration.replace(4, server);
        migration.replace(1, server);
        migration.killAndReplace(2, server, 1);
        migration.killAndReplace(5, server, 1);
        migration.replace(6, server);
        migration.replace(3, server);
      }
      migration.stopAndVerify();
    }
  }

  private KafkaCluster cluster(Voters voters) {
    List<String> config = new ArrayList<>(KafkaCluster.LIGHTWEIGHT_CONFIG);
    config.add("min.insync.replicas=2");
    config.add("broker.session.timeout.ms=6000");
    // Each implementation then also starts from snapshots that the other wrote.
    config.add("metadata.log.max.record.bytes.between.snapshots=2800");
    return KafkaCluster.kraft(directory, voters, config);
  }

  /** A cluster that starts on Apache Kafka, and the load on it. */
  private static final class Migration implements AutoCloseable {
    private final KafkaCluster cluster;
    private final Admin admin;
    private final AckedRecordDurabilityVerifier producers;
    private final VerifyingTransactionalProducer transactions;
    private final Map<String, Uuid> topicIds = new TreeMap<>();

    Migration(KafkaCluster cluster) throws Exception {
      this.cluster = cluster;
      cluster.format(APACHE_4_4);
      cluster.startAll(APACHE_4_4);
      admin = cluster.admin();
      createTopic("idempotent", PARTITIONS);
      createTopic("transactional", PARTITIONS);
      awaitInSync();
      producers = new AckedRecordDurabilityVerifier(cluster.bootstrap(), "idempotent", PARTITIONS);
      transactions =
          new VerifyingTransactionalProducer(cluster.bootstrap(), "transactional", PARTITIONS);
      transactions.throttle(PAUSE);
      awaitProgress();
    }

    void replace(int id, KafkaServer server) throws Exception {
      cluster.stop(id);
      restart(id, server);
    }

    /** Kills a node while the given voter, which may be that node, leads the quorum. */
    void killAndReplace(int id, KafkaServer server, int leader) throws Exception {
      cluster.quorum().makeLeader(leader);
      awaitInSync();
      producers.awaitMore(RECORDS_PER_STEP);
      cluster.kill(id);
      restart(id, server);
    }

    private void restart(int id, KafkaServer server) throws Exception {
      awaitProgress();
      cluster.start(server, id);
      cluster.quorum().awaitCaughtUp();
      createTopic("step-" + topicIds.size(), 1);
      awaitInSync();
      awaitProgress();
    }

    private void awaitProgress() {
      transactions.awaitCommit();
      producers.awaitMore(RECORDS_PER_STEP);
    }

    private void createTopic(String name, int partitions) throws Exception {
      cluster.everyBroker().awaitBrokers(3);
      NewTopic topic = new NewTopic(name, partitions, (short) 3);
      topicIds.put(name, admin.createTopics(List.of(topic)).topicId(name).get());
    }

    /** Waits until every broker reports full ISRs, because the next step takes a replica away. */
    private void awaitInSync() {
      cluster
          .everyBroker()
          .awaitMetadata(
              "every topic, with all replicas in sync",
              metadata -> {
                Map<String, Uuid> found = new TreeMap<>();
                metadata.topics().forEach(topic -> found.put(topic.name(), topic.topicId()));
                return found.entrySet().containsAll(topicIds.entrySet())
                    && metadata.topics().stream()
                        .flatMap(topic -> topic.partitions().stream())
                        .allMatch(partition -> partition.isrNodes().size() == 3);
              });
    }

    void stopAndVerify() {
      producers.stopAndVerify();
      transactions.stopAndVerify();
      awaitInSync();
      long committed = cluster.quorum().describe().highWatermark();
      cluster.quorum().awaitCaughtUp();
      cluster.stopAll();
      List<Path> brokers = cluster.brokers().stream().map(cluster::directory).toList();
      ReplicaLogAssertions.assertReplicasIdentical(brokers, "idempotent", PARTITIONS);
      ReplicaLogAssertions.assertReplicasIdentical(brokers, "transactional", PARTITIONS);
      ReplicaLogAssertions.assertIdenticalBelow(
          Stream.concat(cluster.controllers().stream(), cluster.brokers().stream())
              .map(cluster::directory)
              .toList(),
          "__cluster_metadata-0",
          committed);
    }

    @Override
    public void close() {
      try (producers;
          transactions) {
        admin.close(Duration.ZERO);
      }
    }
  }
}
