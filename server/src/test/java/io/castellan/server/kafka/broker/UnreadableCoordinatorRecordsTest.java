package io.castellan.server.kafka.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.server.kafka.metrics.PrometheusAddress;
import io.castellan.testing.Await;
import io.castellan.testing.FreePorts;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests records that a privileged client has produced directly to the coordinators' topics. */
class UnreadableCoordinatorRecordsTest {
  private static final Map<TopicPartition, OffsetAndMetadata> OFFSETS =
      Map.of(new TopicPartition("t", 0), new OffsetAndMetadata(42));
  private static final int PARTITIONS = 3;

  /**
   * Invalid record keys: a truncated key, a key of an unknown type, a key with an excessive length,
   * and an empty key.
   */
  private static final List<byte[]> KEYS =
      List.of(new byte[] {1}, new byte[] {0, 99, 0}, new byte[] {0, 1, 127, 1, 'g'}, new byte[0]);

  @TempDir Path dir;

  @Test
  void skipsUnreadableRecordsAndLoadsTheRest() throws Exception {
    int port = FreePorts.free();
    System.setProperty(PrometheusAddress.PORT_PROPERTY, String.valueOf(port));
    try (SingleBrokerTestCluster broker = new SingleBrokerTestCluster(dir)) {
      try (Admin admin = Admin.create(Map.of("bootstrap.servers", broker.bootstrap()))) {
        admin.createTopics(List.of(new NewTopic("t", 1, (short) 1))).all().get();
        admin.alterConsumerGroupOffsets("g", OFFSETS).all().get();
      }
      try (KafkaProducer<byte[], byte[]> producer = producer(broker, Map.of())) {
        for (int partition = 0; partition < PARTITIONS; partition++) {
          for (byte[] key : KEYS) {
            producer
                .send(new ProducerRecord<>("__consumer_offsets", partition, key, new byte[] {0, 9}))
                .get(60, TimeUnit.SECONDS);
          }
        }
      }
      broker.restart();
      try (Admin admin = Admin.create(Map.of("bootstrap.servers", broker.bootstrap()))) {
        assertEquals(
            OFFSETS, admin.listConsumerGroupOffsets("g").partitionsToOffsetAndMetadata().get());
      }
      String line =
          "castellan_unreadable_coordinator_records_total " + PARTITIONS * KEYS.size() + ".0\n";
      // Other partitions of the offsets topic may still be loading.
      Await.strictly(line, () -> PrometheusScraper.scrape(port).contains(line));
    } finally {
      System.clearProperty(PrometheusAddress.PORT_PROPERTY);
    }
  }

  @Test
  void loadsTransactionLogThatContainsTransactionalRecords() throws Exception {
    Map<String, String> onePartition =
        Map.of(
            "transaction.state.log.num.partitions", "1",
            "transaction.state.log.replication.factor", "1",
            "transaction.state.log.min.isr", "1");
    try (SingleBrokerTestCluster broker = new SingleBrokerTestCluster(dir, onePartition)) {
      try (KafkaProducer<byte[], byte[]> producer =
          producer(broker, Map.of("transactional.id", "x"))) {
        producer.initTransactions();
        producer.beginTransaction();
        byte[] unusedId = {0, 0, 0, 1, 'y'};
        producer.send(new ProducerRecord<>("__transaction_state", 0, unusedId, null));
        producer.commitTransaction();
      }
      broker.restart();
      try (KafkaProducer<byte[], byte[]> producer =
          producer(broker, Map.of("transactional.id", "x"))) {
        producer.initTransactions();
      }
    }
  }

  /** Returns a producer with the client ID that is allowed to write to internal topics. */
  private static KafkaProducer<byte[], byte[]> producer(
      SingleBrokerTestCluster broker, Map<String, Object> extraConfig) {
    Map<String, Object> config = new HashMap<>(extraConfig);
    config.put("bootstrap.servers", broker.bootstrap());
    config.put("client.id", "__admin_client");
    return new KafkaProducer<>(config, new ByteArraySerializer(), new ByteArraySerializer());
  }
}
