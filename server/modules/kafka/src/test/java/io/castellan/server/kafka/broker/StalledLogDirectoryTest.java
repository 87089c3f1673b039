package io.castellan.server.kafka.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.kafka.log.BrokerLoggingCapture;
import io.castellan.server.simulation.files.FaultyDisk;
import io.castellan.server.simulation.files.SimulatedFileOperation;
import io.castellan.testing.Await;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.TopicPartitionReplica;
import org.apache.kafka.common.errors.KafkaStorageException;
import org.apache.kafka.common.serialization.IntegerSerializer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that a log directory whose writes block affects only its own partitions. */
class StalledLogDirectoryTest {
  private static final int BROKER = 2;

  /**
   * The broker config for this test. With queued.max.requests=1, one blocked Produce request fills
   * the request queue. The long replica.lag.time.max.ms keeps followers in the ISR, so an acks=all
   * write succeeds only if the broker under test replicates it.
   */
  private static final Map<String, String> CONFIG =
      Map.of(
          "castellan.log.dir.stall.timeout.ms", "1000",
          "queued.max.requests", "1",
          "replica.lag.time.max.ms", "600000",
          "replica.high.watermark.checkpoint.interval.ms", "100",
          "log.initial.task.delay.ms", "0",
          "log.retention.check.interval.ms", "100");

  @TempDir Path dir;

  @Test
  @Tag("slow")
  void stalledLogDirectoryRecoversWithoutBlockingOtherDirectory() throws Exception {
    try (ThreeBrokerTestCluster cluster = new ThreeBrokerTestCluster(dir, CONFIG)) {
      FaultyDisk disk = ThreeBrokerFaultsTest.faultyDisk(cluster);
      Path stalled = disk.root().resolve("a");
      Path healthy = disk.root().resolve("b");
      try (BrokerLoggingCapture lines = new BrokerLoggingCapture();
          Admin admin = cluster.admin();
          Admin deleter = cluster.admin();
          KafkaProducer<Integer, Integer> producer = cluster.producer();
          KafkaProducer<Integer, Integer> blocked = producerWithoutRetries(cluster)) {
        // Without another replica, this partition has to wait for the disk.
        admin
            .createTopics(List.of(new NewTopic("stalled-leader", Map.of(0, List.of(BROKER)))))
            .all()
            .get();
        cluster.awaitFullIsr("stalled-leader");
        move(admin, "stalled-leader", stalled);
        createTopicIn(cluster, admin, "handed-over", BROKER, stalled);
        createTopicIn(cluster, admin, "stalled-follower", 0, stalled);
        createTopicIn(cluster, admin, "healthy-leader", BROKER, healthy);
        createTopicIn(cluster, admin, "healthy-follower", 0, healthy);
        assertEquals(0, offsetOf(send(producer, "stalled-leader")));
        try {
          // Block only the log append at first, so that the stall is detected on the partition's
          // storage lane. Other writes to the directory are blocked afterwards.
          Predicate<SimulatedFileOperation> inStalled = SimulatedFileOperation.below(stalled);
          disk.hangWhen(
              inStalled.and(SimulatedFileOperation.of(SimulatedFileOperation.Kind.WRITE, ".log")));
          Future<RecordMetadata> pending = send(blocked, "stalled-leader");
          Await.strictly(() ->
              !lines.containing("Log directory is stalled", "directory=" + stalled).isEmpty());
          disk.hangWhen(inStalled.and(SimulatedFileOperation.changes()));
          try (KafkaProducer<Integer, Integer> leaderOnly = producerWithoutRetries(cluster)) {
            assertEquals(0, offsetOf(send(leaderOnly, "stalled-follower")));
          }

          assertEquals(0, offsetOf(send(producer, "healthy-leader")));
          assertEquals(0, offsetOf(send(producer, "healthy-follower")));
          Path checkpoint = healthy.resolve("replication-offset-checkpoint");
          Await.strictly(() -> Files.readAllLines(checkpoint).contains("healthy-leader 0 1"));
          assertRejected(cluster, "stalled-leader");
          assertEquals(
              "a log directory does not respond (" + stalled + ")",
              cluster.broker(BROKER).health().reasonNotReady());

          // The StopReplica request for this topic cannot finish on the stalled disk. It must not
          // block the controller's later requests.
          deleter.deleteTopics(List.of("stalled-follower"));
          Await.strictly(() ->
              !lines
                  .containing("broker=2 partition=stalled-follower-0", "KAFKA_STORAGE_ERROR")
                  .isEmpty());
          admin
              .createTopics(
                  List.of(
                      new NewTopic("created", Map.of(0, List.of(BROKER, 0, 1)))
                          .configs(Map.of("retention.ms", "1"))))
              .all()
              .get();
          assertEquals(0, offsetOf(send(producer, "created")));
          Path segmentAfterRetention = healthy.resolve("created-0/00000000000000000001.log");
          Await.strictly(() -> Files.exists(segmentAfterRetention));

          cluster
              .everyBroker()
              .awaitPartitions("handed-over", "another leader", all -> all.get(0).leaderId() == 0);
          assertEquals(0, offsetOf(send(producer, "handed-over")));
          assertFalse(pending.isDone());
          disk.heal();
          assertEquals(1, offsetOf(pending));
        } finally {
          disk.heal();
        }
        Await.strictly(
            () -> !lines.containing("no longer stalled", "directory=" + stalled).isEmpty());
        Await.strictly(() -> Files.notExists(stalled.resolve("stalled-follower-0")));
        Await.strictly(() -> cluster.broker(BROKER).health().reasonNotReady() == null);
        cluster.awaitFullIsr("handed-over");
        move(admin, "stalled-leader", healthy);
        assertEquals(2, offsetOf(send(producer, "stalled-leader")));
      }
    }
  }

  @Test
  void coordinatorUsesOnlyLogDirectoryOfItsOwnPartition() throws Exception {
    try (ThreeBrokerTestCluster cluster =
        new ThreeBrokerTestCluster(dir, Map.of("offsets.topic.num.partitions", "1"))) {
      FaultyDisk disk = ThreeBrokerFaultsTest.faultyDisk(cluster);
      Path first = disk.root().resolve("a");
      Path second = disk.root().resolve("b");
      try (Admin admin = cluster.admin()) {
        // The next new partition goes to the emptier second directory.
        createTopicIn(cluster, admin, "other", BROKER, first);
        disk.clearOperations();
        disk.hangWhen(SimulatedFileOperation.below(first));
        ThreeBrokerTestCluster.createTopic(admin, "__consumer_offsets", BROKER);
        assertEquals(
            Map.of(),
            admin
                .listConsumerGroupOffsets("group")
                .partitionsToOffsetAndMetadata()
                .get(30, TimeUnit.SECONDS));
        assertTrue(Files.isDirectory(second.resolve("__consumer_offsets-0")));
      } finally {
        disk.heal();
      }
    }
  }

  /**
   * Expects a quick error for a partition on the stalled disk. A new connection is needed, because
   * responses on the old one wait behind the blocked request.
   */
  private static void assertRejected(ThreeBrokerTestCluster cluster, String topic) {
    try (KafkaProducer<Integer, Integer> producer = producerWithoutRetries(cluster)) {
      ExecutionException failure =
          assertThrows(ExecutionException.class, () -> offsetOf(send(producer, topic)));
      assertInstanceOf(KafkaStorageException.class, failure.getCause());
    }
  }

  private static void createTopicIn(
      ThreeBrokerTestCluster cluster, Admin admin, String topic, int leader, Path directory)
      throws Exception {
    ThreeBrokerTestCluster.createTopic(admin, topic, leader);
    cluster.awaitFullIsr(topic);
    move(admin, topic, directory);
  }

  private static void move(Admin admin, String topic, Path directory) throws Exception {
    TopicPartitionReplica replica = new TopicPartitionReplica(topic, 0, BROKER);
    Await.strictly(() -> currentDirectory(admin, replica) != null);
    admin.alterReplicaLogDirs(Map.of(replica, directory.toString())).all().get();
    Await.strictly(() -> directory.toString().equals(currentDirectory(admin, replica)));
  }

  private static @Nullable String currentDirectory(Admin admin, TopicPartitionReplica replica)
      throws Exception {
    return Objects.requireNonNull(
            admin.describeReplicaLogDirs(List.of(replica)).all().get().get(replica))
        .getCurrentReplicaLogDir();
  }

  private static KafkaProducer<Integer, Integer> producerWithoutRetries(
      ThreeBrokerTestCluster cluster) {
    return new KafkaProducer<>(
        Map.of(
            "bootstrap.servers",
            cluster.bootstrap(),
            "acks",
            "1",
            "retries",
            "0",
            "request.timeout.ms",
            "110000"),
        new IntegerSerializer(),
        new IntegerSerializer());
  }

  private static Future<RecordMetadata> send(
      KafkaProducer<Integer, Integer> producer, String topic) {
    return producer.send(new ProducerRecord<>(topic, 0, null, 1));
  }

  private static long offsetOf(Future<RecordMetadata> sent) throws Exception {
    return sent.get(60, TimeUnit.SECONDS).offset();
  }
}
