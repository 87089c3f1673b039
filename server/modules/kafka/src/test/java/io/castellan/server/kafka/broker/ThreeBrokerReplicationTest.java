package io.castellan.server.kafka.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.kafka.metrics.PrometheusAddress;
import io.castellan.testing.Await;
import io.castellan.testing.FreePorts;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.ExecutionException;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.TopicExistsException;
import org.apache.kafka.common.serialization.IntegerDeserializer;
import org.apache.kafka.common.serialization.IntegerSerializer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests replication on three in-process brokers with Apache ZooKeeper and Apache Kafka's clients.
 */
@Tag("slow")
class ThreeBrokerReplicationTest {
  @TempDir Path dir;
  private ThreeBrokerTestCluster cluster;

  @BeforeEach
  void start() throws Exception {
    cluster =
        new ThreeBrokerTestCluster(
            dir,
            Map.of(
                "replica.selector.class",
                "org.apache.kafka.common.replica.RackAwareReplicaSelector",
                "replica.lag.time.max.ms",
                "10000"));
  }

  @AfterEach
  void stop() throws IOException {
    cluster.close();
  }

  @Test
  void keepsAckedRecordsDuringRollingRestart() throws Exception {
    try (Admin admin = cluster.admin();
        KafkaProducer<Integer, Integer> producer = cluster.producer()) {
      admin
          .createTopics(List.of(new NewTopic("t", ThreeBrokerTestCluster.PARTITIONS, (short) 3)))
          .all()
          .get();
      int sent = 0;
      Set<Integer> acked = new ConcurrentSkipListSet<>();
      for (int id : List.of(1, 2, 0)) {
        sent = ThreeBrokerTestCluster.produce(producer, sent, acked);
        cluster.stop(id);
        sent = ThreeBrokerTestCluster.produce(producer, sent, acked);
        cluster.start(id);
        cluster.awaitIsrSize(3);
      }
      sent = ThreeBrokerTestCluster.produce(producer, sent, acked);
      assertEquals(sent, acked.size());
      cluster.assertTopicContains(acked);
    }
  }

  /**
   * Changing the number of fetchers moves partitions between fetchers while they are being produced
   * to.
   */
  @Test
  void keepsReplicatingWhenNumReplicaFetchersChanges() throws Exception {
    Set<Integer> acked = new TreeSet<>();
    ConfigResource all = new ConfigResource(ConfigResource.Type.BROKER, "");
    try (Admin admin = cluster.admin();
        KafkaProducer<Integer, Integer> producer = cluster.producer()) {
      admin
          .createTopics(List.of(new NewTopic("t", ThreeBrokerTestCluster.PARTITIONS, (short) 3)))
          .all()
          .get();
      int next = 0;
      for (String fetchers : List.of("2", "3", "1", "2")) {
        ConfigEntry entry = new ConfigEntry("num.replica.fetchers", fetchers);
        admin
            .incrementalAlterConfigs(
                Map.of(all, List.of(new AlterConfigOp(entry, AlterConfigOp.OpType.SET))))
            .all()
            .get();
        next = ThreeBrokerTestCluster.produce(producer, next, acked);
      }
      cluster.awaitIsrSize(3);
    }
    cluster.assertTopicContains(acked);
  }

  /**
   * The last ISR member restarts first, with an empty disk. If it became leader, the other replicas
   * would truncate their whole logs.
   */
  @Test
  void keepsAckedRecordsWhenLastIsrMemberLosesItsDisk() throws Exception {
    Set<Integer> acked = new TreeSet<>();
    try (Admin admin = cluster.admin();
        KafkaProducer<Integer, Integer> producer = cluster.producer()) {
      admin
          .createTopics(List.of(new NewTopic("t", ThreeBrokerTestCluster.PARTITIONS, (short) 3)))
          .all()
          .get();
      ThreeBrokerTestCluster.produce(producer, 0, acked);
    }
    List.of(0, 1, 2).forEach(cluster::stop);
    try (Stream<Path> files = Files.walk(cluster.directory(2))) {
      files.sorted(Comparator.reverseOrder()).map(Path::toFile).forEach(File::delete);
    }
    for (int id : List.of(2, 1, 0)) {
      cluster.start(id);
    }
    cluster.awaitIsrSize(3);
    cluster.assertTopicContains(acked);
  }

  @Test
  void deletesTopicWhileOneReplicaIsDown() throws Exception {
    Set<Integer> acked = new TreeSet<>();
    try (Admin admin = cluster.admin()) {
      NewTopic topic = new NewTopic("t", ThreeBrokerTestCluster.PARTITIONS, (short) 3);
      admin.createTopics(List.of(topic)).all().get();
      try (KafkaProducer<Integer, Integer> producer = cluster.producer()) {
        ThreeBrokerTestCluster.produce(producer, 0, new TreeSet<>());
      } // Close the producer first, or it would auto-create the topic again.
      cluster.stop(2);
      admin.deleteTopics(List.of("t")).all().get();
      cluster.everyBroker().awaitNoTopic("t");
      cluster.start(2);
      // Retry the creation until the old topic's last replica is deleted. The new topic must not
      // contain any of the old topic's records.
      Await.strictly(() -> {
        try {
          admin.createTopics(List.of(topic)).all().get();
          return true;
        } catch (ExecutionException e) {
          assertInstanceOf(TopicExistsException.class, e.getCause());
          return false;
        }
      });
      cluster.awaitIsrSize(3);
      try (KafkaProducer<Integer, Integer> producer = cluster.producer()) {
        ThreeBrokerTestCluster.produce(producer, 0, acked);
      }
    }
    cluster.assertTopicContains(acked);
  }

  /** KIP-392: a consumer reads from the replica in its rack, not from the leader. */
  @Test
  void consumerFetchesFromReplicaInItsRack() throws Exception {
    TopicPartition partition = new TopicPartition("near", 0);
    int sent = 500;
    try (Admin admin = cluster.admin();
        KafkaProducer<Integer, Integer> producer = cluster.producer()) {
      admin.createTopics(List.of(new NewTopic("near", Map.of(0, List.of(0, 1, 2))))).all().get();
      cluster.awaitFullIsr("near");
      for (int number = 0; number < sent; number++) {
        var _ = producer.send(new ProducerRecord<>("near", 0, null, number));
      }
      producer.flush();
    }
    try (KafkaConsumer<Integer, Integer> consumer =
        new KafkaConsumer<>(
            Map.of("bootstrap.servers", cluster.bootstrap(), "client.rack", "rack-2"),
            new IntegerDeserializer(),
            new IntegerDeserializer())) {
      consumer.assign(List.of(partition));
      consumer.seekToBeginning(List.of(partition));
      int read = 0;
      long startNanos = System.nanoTime();
      while (read < sent) {
        assertTrue(
            System.nanoTime() - startNanos < ThreeBrokerTestCluster.TIMEOUT_NANOS,
            "timed out consuming the topic");
        read += consumer.poll(Duration.ofMillis(100)).count();
      }
      assertEquals(
          List.of(2),
          consumer.metrics().entrySet().stream()
              .filter(metric -> metric.getKey().name().equals("preferred-read-replica"))
              .map(metric -> metric.getValue().metricValue())
              .toList());
    }
  }

  /**
   * The broker that exports the metrics leads one of the three partitions and has no replica of the
   * other two.
   */
  @Test
  void reportsGroupLagForPartitionsLedByOtherBrokers() throws Exception {
    int metricsPort = FreePorts.free();
    cluster.stop(0);
    System.setProperty(PrometheusAddress.PORT_PROPERTY, String.valueOf(metricsPort));
    try {
      cluster.start(0);
    } finally {
      System.clearProperty(PrometheusAddress.PORT_PROPERTY);
    }
    Map<Integer, List<Integer>> replicas = Map.of(0, List.of(0), 1, List.of(1), 2, List.of(2));
    Map<TopicPartition, OffsetAndMetadata> read = new HashMap<>();
    try (Admin admin = cluster.admin();
        KafkaProducer<Integer, Integer> producer =
            new KafkaProducer<>(
                Map.of("bootstrap.servers", cluster.bootstrap(), "acks", "1"),
                new IntegerSerializer(),
                new IntegerSerializer())) {
      admin
          .createTopics(
              List.of(new NewTopic("single", replicas).configs(Map.of("min.insync.replicas", "1"))))
          .all()
          .get();
      for (int i = 0; i < 5 * ThreeBrokerTestCluster.PARTITIONS; i++) {
        producer
            .send(new ProducerRecord<>("single", i % ThreeBrokerTestCluster.PARTITIONS, null, i))
            .get();
        read.put(
            new TopicPartition("single", i % ThreeBrokerTestCluster.PARTITIONS),
            new OffsetAndMetadata(1));
      }
      for (int i = 0; i < 20; i++) {
        admin.alterConsumerGroupOffsets("g" + i, read).all().get();
      }
    }
    List<String> lags =
        PrometheusScraper.scrape(metricsPort)
            .lines()
            .filter(line -> line.startsWith("kafka_consumergroup_lag"))
            .toList();
    long groups = lags.stream().map(line -> line.split("\"", 3)[1]).distinct().count();
    assertTrue(groups > 0, "the broker coordinates none of the 20 groups");
    assertEquals(groups * ThreeBrokerTestCluster.PARTITIONS, lags.size(), lags::toString);
    assertTrue(lags.stream().allMatch(line -> line.endsWith(" 4.0")), lags::toString);
  }

  @Test
  void reportsReplicationTrafficAndIsrHealth() throws Exception {
    String topics = "kafka_server_brokertopicmetrics_";
    try (Admin admin = cluster.admin();
        KafkaProducer<Integer, Integer> producer = cluster.producer()) {
      admin.createTopics(List.of(new NewTopic("t", Map.of(0, List.of(0, 1, 2))))).all().get();
      producer.send(new ProducerRecord<>("t", 1)).get();
    }
    double replicaBytes = cluster.metricSum("kafka_log_log_size") / 3;
    assertTrue(replicaBytes > 0);
    assertEquals(2 * replicaBytes, cluster.metricSum(topics + "replicationbytesin_total"));
    assertEquals(2 * replicaBytes, cluster.metricSum(topics + "replicationbytesout_total"));
    assertEquals(0, cluster.metricSum(topics + "bytesout_total"));
    assertEquals(0, cluster.metricSum("kafka_cluster_partition_atminisr"));

    cluster.stop(2);
    Await.strictly(() -> cluster.metricSum("kafka_cluster_partition_atminisr") == 1);
    assertEquals(1, cluster.metricSum("kafka_server_replicamanager_underreplicatedpartitions"));
  }
}
