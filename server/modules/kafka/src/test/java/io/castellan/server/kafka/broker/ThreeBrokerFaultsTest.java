package io.castellan.server.kafka.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.AllocateProducerIds;
import io.castellan.kafka.protocol.message.ApiVersions;
import io.castellan.server.config.BrokerConfig;
import io.castellan.server.config.LogSettings;
import io.castellan.server.kafka.log.BrokerLoggingCapture;
import io.castellan.server.simulation.files.FaultyDisk;
import io.castellan.server.simulation.files.SimulatedFileOperation;
import io.castellan.server.simulation.files.SimulatedFileOperation.Kind;
import io.castellan.testing.Await;
import io.castellan.testing.EveryBroker;
import io.castellan.testing.RealTimers;
import java.io.EOFException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that a three-broker cluster keeps working when a disk, a broker or ZooKeeper fails. */
@Tag("slow")
class ThreeBrokerFaultsTest {
  @TempDir Path dir;

  @Test
  @RealTimers
  void followerWithHungDiskLeavesAndRejoinsIsr() throws Exception {
    Set<Integer> acked = new TreeSet<>();
    try (ThreeBrokerTestCluster cluster =
        new ThreeBrokerTestCluster(dir, Map.of("replica.lag.time.max.ms", "2000"))) {
      cluster.stop(2);
      FaultyDisk disk = FaultyDisk.over(Files.createDirectories(cluster.directory(2)));
      cluster.start(2, config -> withLogsIn(config, List.of(disk.root())));
      try (Admin admin = cluster.admin();
          KafkaProducer<Integer, Integer> producer = cluster.producer()) {
        Map<Integer, List<Integer>> replicas =
            Map.of(0, List.of(0, 1, 2), 1, List.of(1, 0, 2), 2, List.of(0, 2, 1));
        admin.createTopics(List.of(new NewTopic("t", replicas))).all().get();
        int sent = ThreeBrokerTestCluster.produce(producer, 0, acked);
        disk.hangWhen(SimulatedFileOperation.of(Kind.WRITE, ".log"));
        sent = ThreeBrokerTestCluster.produce(producer, sent, acked);
        // With one log directory, the hung write may block an event loop of broker 2.
        EveryBroker.of(List.of(cluster.port(0), cluster.port(1)))
            .awaitPartitions(
                "t",
                "two in sync",
                all -> all.stream().allMatch(info -> info.isrNodes().size() == 2));
        sent = ThreeBrokerTestCluster.produce(producer, sent, acked);
        disk.heal();
        cluster.awaitIsrSize(3);
        ThreeBrokerTestCluster.produce(producer, sent, acked);
      } finally {
        disk.heal();
      }
      cluster.assertTopicContains(acked);
    }
  }

  @Test
  void followerBehindLeaderLogStartOffsetResumesFetchingAtThatOffset() throws Exception {
    Set<Integer> kept = new TreeSet<>();
    try (ThreeBrokerTestCluster cluster = new ThreeBrokerTestCluster(dir, Map.of());
        Admin admin = cluster.admin();
        KafkaProducer<Integer, Integer> producer = cluster.producer()) {
      List<Integer> all = List.of(1, 2, 0);
      admin.createTopics(List.of(new NewTopic("t", Map.of(0, all, 1, all, 2, all)))).all().get();
      int sent = ThreeBrokerTestCluster.produce(producer, 0, new TreeSet<>());
      cluster.stop(2);
      sent = ThreeBrokerTestCluster.produce(producer, sent, new TreeSet<>());
      for (int partition = 0; partition < ThreeBrokerTestCluster.PARTITIONS; partition++) {
        RecordsToDelete everything = RecordsToDelete.beforeOffset(-1);
        admin.deleteRecords(Map.of(new TopicPartition("t", partition), everything)).all().get();
      }
      sent = ThreeBrokerTestCluster.produce(producer, sent, kept);
      cluster.start(2);
      cluster.awaitPartitions(info -> info.isrNodes().size() == 3);
      cluster.stop(1);
      cluster.awaitPartitions(info -> info.leaderId() == 2);
      ThreeBrokerTestCluster.produce(producer, sent, kept);
      cluster.assertTopicContains(kept);
    }
  }

  @Test
  void controllerRepeatsRequestsThatLackedClusterAction() throws Exception {
    Map<String, String> config =
        Map.of(
            "authorizer.class.name",
            "kafka.security.authorizer.AclAuthorizer",
            "allow.everyone.if.no.acl.found",
            "true");
    var onlyAlter =
        new AclBinding(
            new ResourcePattern(ResourceType.CLUSTER, "kafka-cluster", PatternType.LITERAL),
            new AccessControlEntry("User:*", "*", AclOperation.ALTER, AclPermissionType.ALLOW));
    try (ThreeBrokerTestCluster cluster = new ThreeBrokerTestCluster(dir, config);
        Admin admin = cluster.admin();
        var log = new BrokerLoggingCapture("io.castellan")) {
      admin.createAcls(List.of(onlyAlter)).all().get();
      for (int id = 0; id < 3; id++) {
        try (RawKafkaClient client = new RawKafkaClient(cluster.broker(id).address(0))) {
          Record probe = BlankRequest.DEFAULTS.of(ApiKey.ALLOCATE_PRODUCER_IDS, 0, Uuid.ZERO);
          Await.strictly(() ->
              client
                      .sendAndReceive(
                          AllocateProducerIds.Response.class,
                          ApiKey.ALLOCATE_PRODUCER_IDS,
                          0,
                          probe)
                      .errorCode()
                  == ErrorCode.CLUSTER_AUTHORIZATION_FAILED.code());
        }
      }
      try (Admin creator = cluster.admin()) {
        creator.createTopics(List.of(new NewTopic("t", 1, (short) 3)));
        Await.strictly(() -> !log.containing("Refused a " + ApiKey.LEADER_AND_ISR).isEmpty());
        admin.deleteAcls(List.of(onlyAlter.toFilter())).all().get();
      }
      try (KafkaProducer<Integer, Integer> producer = cluster.producer()) {
        producer.send(new ProducerRecord<>("t", 1)).get(20, TimeUnit.SECONDS);
      }
      cluster.awaitFullIsr("t");
    }
  }

  @Test
  void producerWithoutATopicIdIsMadeToUseNames() throws Exception {
    try (ThreeBrokerTestCluster cluster = new ThreeBrokerTestCluster(dir, Map.of())) {
      Record request = BlankRequest.ZERO_IDS.of(ApiKey.PRODUCE, 13, Uuid.ZERO);
      try (RawKafkaClient client = new RawKafkaClient(cluster.broker(0).address(0))) {
        // The broker responds until it has heard of the other brokers.
        Await.strictly(() -> {
          try {
            client.receive(ApiKey.PRODUCE, 13, client.sendAsIs(ApiKey.PRODUCE, 13, request));
            return false;
          } catch (AssertionError e) {
            return e.getCause() instanceof EOFException;
          }
        });
      }
      try (RawKafkaClient client = new RawKafkaClient(cluster.broker(0).address(0))) {
        var versions =
            client.sendAndReceive(
                ApiVersions.Response.class,
                ApiKey.API_VERSIONS,
                3,
                new ApiVersions.Request("test", "1", null, -1));
        assertTrue(
            versions.apiKeys().stream()
                .anyMatch(
                    api -> ApiKey.forId(api.apiKey()) == ApiKey.PRODUCE && api.maxVersion() == 12));
      }
    }
  }

  @Test
  void restartedBrokerRegainsPreferredLeadership() throws Exception {
    Map<String, String> fastRebalance = Map.of("leader.imbalance.check.interval.seconds", "1");
    try (ThreeBrokerTestCluster cluster = new ThreeBrokerTestCluster(dir, fastRebalance);
        Admin admin = cluster.admin()) {
      Map<Integer, List<Integer>> replicas =
          Map.of(0, List.of(0, 1, 2), 1, List.of(1, 2, 0), 2, List.of(2, 0, 1));
      admin.createTopics(List.of(new NewTopic("t", replicas))).all().get();
      cluster.awaitPartitions(info -> info.leaderId() == info.partitionIndex());
      cluster.stop(1);
      cluster.awaitPartitions(info -> info.leaderId() != 1);
      cluster.start(1);
      cluster.awaitPartitions(info -> info.leaderId() == info.partitionIndex());
    }
  }

  @Test
  @RealTimers
  void followerWithFullDiskLeavesIsrAndRejoinsWhenSpaceIsFreed() throws Exception {
    Set<Integer> acked = new TreeSet<>();
    try (ThreeBrokerTestCluster cluster =
        new ThreeBrokerTestCluster(dir, Map.of("replica.lag.time.max.ms", "2000"))) {
      FaultyDisk disk = faultyDisk(cluster);
      try (Admin admin = cluster.admin();
          KafkaProducer<Integer, Integer> producer = cluster.producer()) {
        Map<Integer, List<Integer>> replicas =
            Map.of(0, List.of(0, 1, 2), 1, List.of(1, 0, 2), 2, List.of(0, 1, 2));
        admin.createTopics(List.of(new NewTopic("t", replicas))).all().get();
        int sent = ThreeBrokerTestCluster.produce(producer, 0, acked);
        disk.setFreeSpace(100);
        sent = ThreeBrokerTestCluster.produce(producer, sent, acked);
        cluster.awaitIsrSize(2);
        sent = ThreeBrokerTestCluster.produce(producer, sent, acked);
        disk.heal();
        cluster.awaitIsrSize(3);
        ThreeBrokerTestCluster.produce(producer, sent, acked);
      }
      cluster.assertTopicContains(acked);
    }
  }

  @Test
  void movesLeadershipOffFailedLogDirectory() throws Exception {
    Set<Integer> acked = new TreeSet<>();
    try (ThreeBrokerTestCluster cluster = new ThreeBrokerTestCluster(dir, Map.of())) {
      FaultyDisk disk = faultyDisk(cluster);
      try (Admin admin = cluster.admin();
          KafkaProducer<Integer, Integer> producer = cluster.producer()) {
        Map<Integer, List<Integer>> replicas =
            Map.of(0, List.of(2, 1, 0), 1, List.of(2, 0, 1), 2, List.of(2, 1, 0));
        admin.createTopics(List.of(new NewTopic("t", replicas))).all().get();
        int sent = ThreeBrokerTestCluster.produce(producer, 0, acked);
        disk.failWhen(
            SimulatedFileOperation.below(disk.root().resolve("a"))
                .and(SimulatedFileOperation.changes()),
            FaultyDisk.INPUT_OUTPUT_ERROR);
        sent = ThreeBrokerTestCluster.produce(producer, sent, acked);
        Set<Integer> healthy = new TreeSet<>();
        Set<Integer> failed = new TreeSet<>();
        for (int partition = 0; partition < ThreeBrokerTestCluster.PARTITIONS; partition++) {
          (Files.exists(cluster.directory(2).resolve("a/t-" + partition)) ? failed : healthy)
              .add(partition);
        }
        assertFalse(failed.isEmpty() || healthy.isEmpty());
        cluster.awaitPartitions(
            info -> failed.contains(info.partitionIndex()) == (info.leaderId() != 2));
        cluster.awaitPartitions(
            info -> failed.contains(info.partitionIndex()) == (info.isrNodes().size() == 2));
        cluster.stop(2);
        disk.heal();
        sent = ThreeBrokerTestCluster.produce(producer, sent, acked);
        startOn(cluster, disk);
        cluster.awaitIsrSize(3);
        ThreeBrokerTestCluster.produce(producer, sent, acked);
      }
      cluster.assertTopicContains(acked);
    }
  }

  /** Restarts broker 2 with two log directories on a faulty disk. */
  static FaultyDisk faultyDisk(ThreeBrokerTestCluster cluster) throws Exception {
    cluster.stop(2);
    FaultyDisk disk = FaultyDisk.over(Files.createDirectories(cluster.directory(2)));
    startOn(cluster, disk);
    return disk;
  }

  private static void startOn(ThreeBrokerTestCluster cluster, FaultyDisk disk) throws Exception {
    cluster.start(
        2,
        config -> withLogsIn(config, List.of(disk.root().resolve("a"), disk.root().resolve("b"))));
  }

  /** Simulates an ensemble that has lost its quorum. */
  @Test
  void brokersKeepServingWhileZooKeeperIsDown() throws Exception {
    Set<Integer> acked = new TreeSet<>();
    try (ThreeBrokerTestCluster cluster = new ThreeBrokerTestCluster(dir, Map.of());
        Admin admin = cluster.admin();
        KafkaProducer<Integer, Integer> producer = cluster.producer()) {
      admin
          .createTopics(List.of(new NewTopic("t", ThreeBrokerTestCluster.PARTITIONS, (short) 3)))
          .all()
          .get();
      int sent = ThreeBrokerTestCluster.produce(producer, 0, acked);
      cluster.zooKeeper().close();
      sent = ThreeBrokerTestCluster.produce(producer, sent, acked);
      cluster.assertTopicContains(acked);
      cluster.zooKeeper().start();
      cluster.stop(1);
      sent = ThreeBrokerTestCluster.produce(producer, sent, acked);
      cluster.start(1);
      cluster.awaitIsrSize(3);
      admin.createTopics(List.of(new NewTopic("u", 1, (short) 3))).all().get();
      cluster.everyBroker().awaitTopic("u");
      assertEquals(Set.of("t", "u"), admin.listTopics().names().get());
      ThreeBrokerTestCluster.produce(producer, sent, acked);
      cluster.assertTopicContains(acked);
    }
  }

  private static BrokerConfig withLogsIn(BrokerConfig config, List<Path> directories) {
    LogSettings logs = config.logs();
    return new BrokerConfig(
        config.settings(),
        config.identity(),
        config.listeners(),
        config.authorizer(),
        config.sockets(),
        config.zooKeeper(),
        new LogSettings(
            directories,
            logs.flushSchedulerIntervalMs(),
            logs.recoveryPointCheckpointMs(),
            logs.logStartCheckpointMs(),
            logs.highWatermarkCheckpointMs(),
            logs.retentionCheckMs(),
            logs.initialTaskDelayMs(),
            logs.recoveryThreadsPerDir()),
        config.cleaner(),
        config.topicDefaults(),
        config.topicCreation(),
        config.controller(),
        config.fetch(),
        config.replication(),
        config.producers(),
        config.groups(),
        config.consumerGroups(),
        config.streamsGroups(),
        config.offsets(),
        config.transactions(),
        config.shareGroups(),
        config.shareState(),
        config.clients());
  }
}
