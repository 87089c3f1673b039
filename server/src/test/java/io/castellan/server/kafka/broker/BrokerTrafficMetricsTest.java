package io.castellan.server.kafka.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.metrics.prometheus.PrometheusSample;
import io.castellan.testing.Await;
import io.castellan.testing.JmxExport;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import javax.management.MBeanServer;
import javax.management.ObjectName;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetOutOfRangeException;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** Tests what the broker's traffic, error and storage metrics count. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@ExtendWith(JmxExport.class)
class BrokerTrafficMetricsTest {
  private static final String TOPICS = "kafka_server_brokertopicmetrics_";
  private static final String ERRORS = "kafka_network_requestmetrics_errors_total";
  private static final String SOCKETS = "kafka_server_socket_server_metrics_";

  private final MBeanServer mbeans = ManagementFactory.getPlatformMBeanServer();
  private SingleBrokerTestCluster cluster;
  private Admin admin;
  private KafkaProducer<byte[], byte[]> producer;

  @BeforeAll
  void startCluster(@TempDir Path dir) throws Exception {
    cluster =
        new SingleBrokerTestCluster(
            dir,
            Map.of(
                "log.cleaner.backoff.ms",
                "50",
                "transaction.state.log.num.partitions",
                "1",
                "transaction.state.log.replication.factor",
                "1",
                "transaction.state.log.min.isr",
                "1"));
    Map<String, Object> config =
        Map.of("bootstrap.servers", cluster.bootstrap(), "enable.idempotence", "false");
    admin = Admin.create(Map.of("bootstrap.servers", cluster.bootstrap()));
    producer = new KafkaProducer<>(config, new ByteArraySerializer(), new ByteArraySerializer());
  }

  @AfterAll
  void stopCluster() {
    producer.close();
    admin.close();
    cluster.close();
  }

  @Test
  void countsBytesAndRecordsPerTopic() throws Exception {
    createTopic("traffic", Map.of());
    send("traffic", null, 1000);
    send("traffic", null, 500);
    try (KafkaConsumer<byte[], byte[]> consumer = consumerAt("traffic", 0)) {
      assertEquals(2, consumer.poll(Duration.ofSeconds(60)).count());
    }
    double logBytes = sum("kafka_log_log_size", "topic", "traffic");
    assertTrue(logBytes > 1500);
    assertEquals(logBytes, sum(TOPICS + "bytesin_total", "topic", "traffic"));
    assertEquals(logBytes, sum(TOPICS + "bytesout_total", "topic", "traffic"));
    assertEquals(2, sum(TOPICS + "messagesin_total", "topic", "traffic"));
    assertTrue(sum(TOPICS + "totalfetchrequests_total", "topic", "traffic") >= 1);
    assertTrue(sum(SOCKETS + "incoming_byte_total", "listener", "PLAINTEXT") > logBytes);
    assertTrue(sum(SOCKETS + "outgoing_byte_total", "listener", "PLAINTEXT") > logBytes);
  }

  @Test
  void oversizedBatchCountsAsRejectedBytesButNotAsFailedRequest() throws Exception {
    createTopic("small", Map.of("max.message.bytes", "200"));
    assertThrows(ExecutionException.class, () -> send("small", null, 1000));
    assertTrue(sum(TOPICS + "bytesrejected_total", "topic", "small") > 1000);
    assertEquals(0, sum(TOPICS + "failedproducerequests_total", "topic", "small"));
    assertEquals(1, sum(ERRORS, "request", "Produce", "error", "MESSAGE_TOO_LARGE"));
  }

  @Test
  void invalidRecordCountsAsFailedRequestButNotAsRejectedBytes() throws Exception {
    createTopic("keyed", Map.of("cleanup.policy", "compact"));
    assertThrows(ExecutionException.class, () -> send("keyed", null, 10));
    assertEquals(1, sum(TOPICS + "failedproducerequests_total", "topic", "keyed"));
    assertEquals(0, sum(TOPICS + "bytesrejected_total", "topic", "keyed"));
    assertEquals(1, sum(ERRORS, "request", "Produce", "error", "INVALID_RECORD"));
  }

  @Test
  void transactionVerificationDoesNotCountAsFailedRequest() throws Exception {
    createTopic("txn", Map.of());
    try (KafkaProducer<byte[], byte[]> transactional =
        new KafkaProducer<>(
            Map.of("bootstrap.servers", cluster.bootstrap(), "transactional.id", "id"),
            new ByteArraySerializer(),
            new ByteArraySerializer())) {
      transactional.initTransactions();
      transactional.beginTransaction();
      transactional.send(new ProducerRecord<>("txn", new byte[1])).get();
      assertEquals(1, sum(TOPICS + "totalproducerequests_total", "topic", "txn"));
      assertEquals(0, sum(TOPICS + "failedproducerequests_total", "topic", "txn"));
      transactional.commitTransaction();
    }
    // The commit marker counts as a record, as in Apache Kafka.
    Await.strictly(() -> sum(TOPICS + "messagesin_total", "topic", "txn") == 2);
  }

  @Test
  void offsetOutOfRangeCountsAsErrorButNotAsFailedFetch() throws Exception {
    createTopic("empty", Map.of());
    try (KafkaConsumer<byte[], byte[]> consumer = consumerAt("empty", 7)) {
      assertThrows(OffsetOutOfRangeException.class, () -> consumer.poll(Duration.ofSeconds(60)));
    }
    assertTrue(sum(ERRORS, "request", "Fetch", "error", "OFFSET_OUT_OF_RANGE") >= 1);
    assertEquals(0, sum(TOPICS + "failedfetchrequests_total", "topic", "empty"));
  }

  @Test
  void metadataRequestForUnknownTopicCreatesNoPerTopicMetrics() {
    assertThrows(
        ExecutionException.class,
        () -> admin.describeTopics(List.of("absent")).allTopicNames().get());
    assertTrue(sum(ERRORS, "error", "UNKNOWN_TOPIC_OR_PARTITION") >= 1);
    assertFalse(hasSeries("absent"));
  }

  @Test
  void delayedFetchIsInThePurgatoryUntilItsConnectionCloses() throws Exception {
    createTopic("idle", Map.of());
    String purgatory = "kafka_server_delayedoperationpurgatory_purgatorysize";
    try (KafkaConsumer<byte[], byte[]> consumer = consumerAt("idle", 0)) {
      Await.strictly(() ->
          consumer.poll(Duration.ofMillis(20)).isEmpty()
              && sum(purgatory, "delayedOperation", "Fetch") == 1);
    }
    Await.strictly(() -> sum(purgatory, "delayedOperation", "Fetch") == 0);
  }

  @Test
  void reportsFlushesCompactionsAndZooKeeperRequests() throws Exception {
    String flushes = "kafka_log_logflushstats_logflushrateandtimems_count";
    double flushesBefore = sum(flushes);
    createTopic(
        "compacted",
        Map.of("cleanup.policy", "compact", "flush.messages", "1", "segment.bytes", "1048576"));
    for (int i = 0; i < 5; i++) {
      send("compacted", new byte[1], 400_000);
    }
    assertTrue(sum(flushes) >= flushesBefore + 5);
    Await.strictly(() -> {
      double retainedPercent = sum("kafka_log_logcleaner_cleaner_recopy_percent");
      return retainedPercent > 0 && retainedPercent < 100;
    });
    if (SingleBrokerTestCluster.usesZooKeeper()) {
      assertTrue(
          sum("kafka_server_zookeeperclientmetrics_zookeeperrequestlatencyms", "quantile", "0.99")
              > 0);
    }
  }

  @Test
  void deletingTopicRemovesItsMetricsButKeepsBrokerTotals() throws Exception {
    createTopic("doomed", Map.of());
    send("doomed", null, 10);
    ObjectName topicMBeans = new ObjectName("kafka.*:name=*,topic=doomed,*");
    Await.strictly(() -> !mbeans.queryNames(topicMBeans, null).isEmpty());
    assertTrue(hasSeries("doomed"));
    ObjectName total = new ObjectName("kafka.server:type=BrokerTopicMetrics,name=MessagesInPerSec");
    Object totalBefore = mbeans.getAttribute(total, "Count");

    admin.deleteTopics(List.of("doomed")).all().get();
    Await.strictly(() -> !hasSeries("doomed") && mbeans.queryNames(topicMBeans, null).isEmpty());
    assertEquals(totalBefore, mbeans.getAttribute(total, "Count"));
  }

  private void createTopic(String name, Map<String, String> configs) throws Exception {
    admin.createTopics(List.of(new NewTopic(name, 1, (short) 1).configs(configs))).all().get();
  }

  private void send(String topic, byte @Nullable [] key, int valueBytes) throws Exception {
    producer.send(new ProducerRecord<>(topic, key, new byte[valueBytes])).get();
  }

  private KafkaConsumer<byte[], byte[]> consumerAt(String topic, long offset) {
    KafkaConsumer<byte[], byte[]> consumer =
        new KafkaConsumer<>(
            Map.of("bootstrap.servers", cluster.bootstrap(), "auto.offset.reset", "none"),
            new ByteArrayDeserializer(),
            new ByteArrayDeserializer());
    TopicPartition partition = new TopicPartition(topic, 0);
    consumer.assign(List.of(partition));
    consumer.seek(partition, offset);
    return consumer;
  }

  private boolean hasSeries(String topic) {
    return samples().stream().anyMatch(sample -> topic.equals(sample.labels().get("topic")));
  }

  /** Returns the sum of a metric's series that have the given labels. Fails if there is none. */
  private double sum(String name, String... labels) {
    return samples().stream()
        .filter(sample -> sample.name().equals(name))
        .filter(sample ->
            Collections.indexOfSubList(sample.labels().namesAndValues(), List.of(labels)) >= 0)
        .map(PrometheusSample::value)
        .reduce(Double::sum)
        .orElseThrow(() -> new AssertionError("no series " + name + List.of(labels)));
  }

  private List<PrometheusSample> samples() {
    return PrometheusSample.scrape(List.of(cluster.brokerMetrics()));
  }
}
