package io.castellan.server.kafka.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.testing.Await;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.TopicPartitionInfo;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests tiered storage on three brokers whose logs diverge. */
@Tag("slow")
class TieredReplicationTest {
  private static final TopicPartition PARTITION = new TopicPartition("t", 0);

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void followerRejoinsAfterAnUncleanElectionInTheMiddleOfARemoteSegment(
      boolean diverges, @TempDir Path dir) throws Exception {
    Map<String, String> config =
        TieredStorageTest.config(Files.createDirectory(dir.resolve("store")));
    config.put("replica.fetch.backoff.ms", "50");
    try (ThreeBrokerTestCluster cluster = new ThreeBrokerTestCluster(dir, config);
        Admin admin = cluster.admin()) {
      createTopics(admin);
      cluster.awaitFullIsr("t");
      produce(cluster, 5);
      Await.strictly(() -> describe(admin).isr().size() == 2);
      if (diverges) {
        cluster.stop(0);
        produce(cluster, 1);
        cluster.stop(1);
        cluster.start(0);
      } else {
        cluster.stop(1);
      }
      produce(cluster, 5);
      set(admin, "local.retention.ms", "1");
      Await.strictly(() -> offset(admin, OffsetSpec.earliestLocal()) == 10);
      cluster.stop(0);

      // Broker 1 has only the first half of the remote segment. It continues after the whole,
      // unless it has a record of its own.
      int end = diverges ? 6 : 10;
      cluster.start(1);
      Await.strictly(() -> describe(admin).leader() != null && describe(admin).leader().id() == 1);
      Await.strictly(() -> offset(admin, OffsetSpec.earliestLocal()) == end);
      produce(cluster, 1);
      cluster.start(0);

      Await.strictly(() -> describe(admin).isr().size() == 2);
      cluster.stop(1);
      Await.strictly(() -> describe(admin).leader() != null && describe(admin).leader().id() == 0);
      assertEquals(end + 1, offset(admin, OffsetSpec.latest()));
      assertEquals(0, offset(admin, OffsetSpec.forTimestamp(0)));
    }
  }

  /** A restore leaves the leader in this state if the store has later epochs than the backup. */
  @Test
  void followerRejoinsALeaderThatHasNoEpochsForItsRemoteSegments(@TempDir Path dir)
      throws Exception {
    Map<String, String> config =
        TieredStorageTest.config(Files.createDirectory(dir.resolve("store")));
    try (ThreeBrokerTestCluster cluster = new ThreeBrokerTestCluster(dir, config);
        Admin admin = cluster.admin()) {
      createTopics(admin);
      cluster.awaitFullIsr("t");
      cluster.stop(1);
      produce(cluster, 5);
      set(admin, "local.retention.ms", "1");
      Await.strictly(() -> offset(admin, OffsetSpec.earliestLocal()) == 5);
      cluster.stop(0);
      Files.delete(cluster.directory(0).resolve("t-0/leader-epoch-checkpoint"));

      cluster.start(0);
      Await.strictly(() -> offset(admin, OffsetSpec.latest()) == 5);
      cluster.start(1);

      Await.strictly(() -> describe(admin).isr().size() == 2);
      produce(cluster, 1);
      cluster.stop(0);
      assertEquals(6, offset(admin, OffsetSpec.latest()));
      assertEquals(0, offset(admin, OffsetSpec.forTimestamp(0)));
    }
  }

  /** A leader that is cut off from the cluster does not know its successor's uploads. */
  @Test
  void leaderReportsNoUnknownObjectUnlessItCanCommitMetadata(@TempDir Path dir) throws Exception {
    Path store = Files.createDirectory(dir.resolve("store"));
    try (ThreeBrokerTestCluster cluster =
            new ThreeBrokerTestCluster(dir, TieredStorageTest.config(store));
        Admin admin = cluster.admin()) {
      admin
          .createTopics(List.of(new NewTopic("__remote_log_metadata", Map.of(0, List.of(0, 1)))))
          .all()
          .get();
      var created =
          admin.createTopics(
              List.of(
                  new NewTopic("t", Map.of(0, List.of(0)))
                      .configs(Map.of("remote.storage.enable", "true"))));
      Path directory =
          Files.createDirectories(store.resolve("t-" + created.topicId("t").get()).resolve("0"));
      cluster.stop(1);
      Await.strictly(() ->
          cluster.broker(0).logCluster().partitions("__remote_log_metadata").get(0).isr().size()
              == 1);

      Path object =
          Files.createFile(directory.resolve("00000000000000000000-AAAAAAAAAAAAAAAAAAAAAg.log"));

      Await.strictly(
          () -> String.valueOf(cluster.broker(0).tieringProblem()).contains("Cannot write to"));
      assertEquals(0, orphans(cluster));
      cluster.start(1);
      Await.strictly(() -> orphans(cluster) == 1);
      assertTrue(Files.exists(object));
    }
  }

  private static void createTopics(Admin admin) throws Exception {
    admin
        .createTopics(
            List.of(
                new NewTopic("__remote_log_metadata", Map.of(0, List.of(2)))
                    .configs(Map.of("min.insync.replicas", "1")),
                new NewTopic("t", Map.of(0, List.of(0, 1)))
                    .configs(
                        Map.of(
                            "min.insync.replicas",
                            "1",
                            "unclean.leader.election.enable",
                            "true",
                            "remote.storage.enable",
                            "true",
                            "local.retention.bytes",
                            "1"))))
        .all()
        .get();
  }

  private static long orphans(ThreeBrokerTestCluster cluster) throws Exception {
    return cluster.broker(0).metrics().read().get().families().stream()
        .filter(family -> family.descriptor().toString().contains("RemoteOrphanSegments"))
        .mapToLong(family -> ((Number) family.samples().get(0).value()).longValue())
        .findFirst()
        .orElseThrow();
  }

  private static void produce(ThreeBrokerTestCluster cluster, int count) throws Exception {
    try (KafkaProducer<String, String> producer =
        new KafkaProducer<>(
            Map.of("bootstrap.servers", cluster.bootstrap()),
            new StringSerializer(),
            new StringSerializer())) {
      for (int i = 0; i < count; i++) {
        producer.send(new ProducerRecord<>("t", "value")).get();
      }
    }
  }

  private static void set(Admin admin, String key, String value) throws Exception {
    admin
        .incrementalAlterConfigs(
            Map.of(
                new ConfigResource(ConfigResource.Type.TOPIC, "t"),
                List.of(new AlterConfigOp(new ConfigEntry(key, value), AlterConfigOp.OpType.SET))))
        .all()
        .get();
  }

  private static long offset(Admin admin, OffsetSpec spec) throws Exception {
    return admin.listOffsets(Map.of(PARTITION, spec)).partitionResult(PARTITION).get().offset();
  }

  private static TopicPartitionInfo describe(Admin admin) throws Exception {
    return admin
        .describeTopics(List.of("t"))
        .topicNameValues()
        .values()
        .iterator()
        .next()
        .get()
        .partitions()
        .get(0);
  }
}
