package io.castellan.server.kafka.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.config.BrokerConfig;
import io.castellan.server.config.LogSettings;
import io.castellan.server.simulation.files.FaultyDisk;
import io.castellan.server.simulation.files.FileOperation;
import io.castellan.server.simulation.files.FileOperation.Kind;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.TopicPartitionInfo;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that a three-broker cluster keeps working when a disk, a broker or ZooKeeper fails. */
class TrioFaultsTest {
  @TempDir Path dir;

  @Test
  void followerWithHungDiskLeavesAndRejoinsIsr() throws Exception {
    Set<Integer> promised = new TreeSet<>();
    try (BrokerTrio trio = new BrokerTrio(dir, Map.of("replica.lag.time.max.ms", "2000"))) {
      trio.stop(2);
      FaultyDisk disk = FaultyDisk.over(Files.createDirectories(trio.directory(2)));
      trio.start(2, config -> withLogsIn(config, List.of(disk.root())));
      try (Admin admin = trio.admin();
          KafkaProducer<Integer, Integer> producer = trio.producer()) {
        Map<Integer, List<Integer>> replicas =
            Map.of(0, List.of(0, 1, 2), 1, List.of(1, 0, 2), 2, List.of(0, 2, 1));
        admin.createTopics(List.of(new NewTopic("t", replicas))).all().get();
        int sent = BrokerTrio.produce(producer, 0, promised);
        disk.hangWhen(FileOperation.of(Kind.WRITE, ".log"));
        sent = BrokerTrio.produce(producer, sent, promised);
        BrokerTrio.awaitInSync(admin, size -> size == 2);
        sent = BrokerTrio.produce(producer, sent, promised);
        disk.heal();
        BrokerTrio.awaitInSync(admin, size -> size == 3);
        BrokerTrio.produce(producer, sent, promised);
      } finally {
        disk.heal();
      }
      trio.assertHolds(promised);
    }
  }

  @Test
  void followerBehindLeaderLogStartOffsetRestartsFromIt() throws Exception {
    Set<Integer> kept = new TreeSet<>();
    try (BrokerTrio trio = new BrokerTrio(dir, Map.of());
        Admin admin = trio.admin();
        KafkaProducer<Integer, Integer> producer = trio.producer()) {
      List<Integer> all = List.of(1, 2, 0);
      admin.createTopics(List.of(new NewTopic("t", Map.of(0, all, 1, all, 2, all)))).all().get();
      int sent = BrokerTrio.produce(producer, 0, new TreeSet<>());
      trio.stop(2);
      sent = BrokerTrio.produce(producer, sent, new TreeSet<>());
      for (int partition = 0; partition < BrokerTrio.PARTITIONS; partition++) {
        RecordsToDelete everything = RecordsToDelete.beforeOffset(-1);
        admin.deleteRecords(Map.of(new TopicPartition("t", partition), everything)).all().get();
      }
      sent = BrokerTrio.produce(producer, sent, kept);
      trio.start(2);
      await(admin, one -> one.isr().size() == 3);
      trio.stop(1);
      await(admin, one -> one.leader().id() == 2);
      BrokerTrio.produce(producer, sent, kept);
      trio.assertHolds(kept);
    }
  }

  @Test
  void restartedBrokerRegainsPreferredLeadership() throws Exception {
    Map<String, String> hasty = Map.of("leader.imbalance.check.interval.seconds", "1");
    try (BrokerTrio trio = new BrokerTrio(dir, hasty);
        Admin admin = trio.admin()) {
      Map<Integer, List<Integer>> replicas =
          Map.of(0, List.of(0, 1, 2), 1, List.of(1, 2, 0), 2, List.of(2, 0, 1));
      admin.createTopics(List.of(new NewTopic("t", replicas))).all().get();
      await(admin, one -> one.leader().id() == one.partition());
      trio.stop(1);
      await(admin, one -> one.leader().id() != 1);
      trio.start(1);
      await(admin, one -> one.leader().id() == one.partition());
    }
  }

  @Test
  void followerWithFullDiskLeavesIsrAndRejoinsWhenSpaceIsFreed() throws Exception {
    Set<Integer> promised = new TreeSet<>();
    try (BrokerTrio trio = new BrokerTrio(dir, Map.of("replica.lag.time.max.ms", "2000"))) {
      FaultyDisk disk = faultyDisk(trio);
      try (Admin admin = trio.admin();
          KafkaProducer<Integer, Integer> producer = trio.producer()) {
        Map<Integer, List<Integer>> replicas =
            Map.of(0, List.of(0, 1, 2), 1, List.of(1, 0, 2), 2, List.of(0, 1, 2));
        admin.createTopics(List.of(new NewTopic("t", replicas))).all().get();
        int sent = BrokerTrio.produce(producer, 0, promised);
        disk.leaveRoom(100);
        sent = BrokerTrio.produce(producer, sent, promised);
        BrokerTrio.awaitInSync(admin, size -> size == 2);
        sent = BrokerTrio.produce(producer, sent, promised);
        disk.heal();
        BrokerTrio.awaitInSync(admin, size -> size == 3);
        BrokerTrio.produce(producer, sent, promised);
      }
      trio.assertHolds(promised);
    }
  }

  @Test
  void movesLeadershipOffFailedLogDirectory() throws Exception {
    Set<Integer> promised = new TreeSet<>();
    try (BrokerTrio trio = new BrokerTrio(dir, Map.of())) {
      FaultyDisk disk = faultyDisk(trio);
      try (Admin admin = trio.admin();
          KafkaProducer<Integer, Integer> producer = trio.producer()) {
        Map<Integer, List<Integer>> replicas =
            Map.of(0, List.of(2, 1, 0), 1, List.of(2, 0, 1), 2, List.of(2, 1, 0));
        admin.createTopics(List.of(new NewTopic("t", replicas))).all().get();
        int sent = BrokerTrio.produce(producer, 0, promised);
        disk.failWhen(
            FileOperation.below(disk.root().resolve("a")).and(FileOperation.changes()),
            FaultyDisk.INPUT_OUTPUT_ERROR);
        sent = BrokerTrio.produce(producer, sent, promised);
        Set<Integer> elsewhere = new TreeSet<>();
        Set<Integer> failed = new TreeSet<>();
        for (int partition = 0; partition < BrokerTrio.PARTITIONS; partition++) {
          (Files.exists(trio.directory(2).resolve("a/t-" + partition)) ? failed : elsewhere)
              .add(partition);
        }
        assertFalse(failed.isEmpty() || elsewhere.isEmpty());
        await(admin, one -> failed.contains(one.partition()) == (one.leader().id() != 2));
        await(admin, one -> failed.contains(one.partition()) == (one.isr().size() == 2));
        trio.stop(2);
        disk.heal();
        sent = BrokerTrio.produce(producer, sent, promised);
        startOn(trio, disk);
        BrokerTrio.awaitInSync(admin, size -> size == 3);
        BrokerTrio.produce(producer, sent, promised);
      }
      trio.assertHolds(promised);
    }
  }

  private static void await(Admin admin, Predicate<TopicPartitionInfo> expected) throws Exception {
    long begun = System.nanoTime();
    while (true) {
      TopicDescription topic = admin.describeTopics(List.of("t")).allTopicNames().get().get("t");
      if (topic != null && topic.partitions().stream().allMatch(expected)) {
        return;
      }
      assertTrue(
          System.nanoTime() - begun < BrokerTrio.LIMIT_NANOS,
          () -> "partitions did not reach the expected state: " + topic);
    }
  }

  /** Restarts broker 2 with two log directories on a faulty disk. */
  private static FaultyDisk faultyDisk(BrokerTrio trio) throws Exception {
    trio.stop(2);
    FaultyDisk disk = FaultyDisk.over(Files.createDirectories(trio.directory(2)));
    startOn(trio, disk);
    return disk;
  }

  private static void startOn(BrokerTrio trio, FaultyDisk disk) throws Exception {
    trio.start(
        2,
        config -> withLogsIn(config, List.of(disk.root().resolve("a"), disk.root().resolve("b"))));
  }

  /** Simulates an ensemble that has lost its quorum. */
  @Test
  void brokersKeepServingWhileZooKeeperIsDown() throws Exception {
    Set<Integer> promised = new TreeSet<>();
    try (BrokerTrio trio = new BrokerTrio(dir, Map.of());
        Admin admin = trio.admin();
        KafkaProducer<Integer, Integer> producer = trio.producer()) {
      admin.createTopics(List.of(new NewTopic("t", BrokerTrio.PARTITIONS, (short) 3))).all().get();
      int sent = BrokerTrio.produce(producer, 0, promised);
      trio.zooKeeper().close();
      sent = BrokerTrio.produce(producer, sent, promised);
      trio.assertHolds(promised);
      trio.zooKeeper().start();
      trio.stop(1);
      sent = BrokerTrio.produce(producer, sent, promised);
      trio.start(1);
      BrokerTrio.awaitInSync(admin, size -> size == 3);
      admin.createTopics(List.of(new NewTopic("u", 1, (short) 3))).all().get();
      assertEquals(Set.of("t", "u"), admin.listTopics().names().get());
      BrokerTrio.produce(producer, sent, promised);
      trio.assertHolds(promised);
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
