package io.castellan.server.kafka.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.kafka.metrics.PrometheusAddress;
import io.castellan.testing.FreePorts;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the broker's Prometheus endpoint. */
@Tag("both-modes")
class BrokerMetricsTest {
  @TempDir Path dir;

  @Test
  void exportsClientTopicAndControllerMetrics() throws Exception {
    int port = FreePorts.free();
    System.setProperty(PrometheusAddress.PORT_PROPERTY, String.valueOf(port));
    try (SingleBrokerTestCluster broker = new SingleBrokerTestCluster(dir);
        KafkaProducer<byte[], byte[]> producer =
            new KafkaProducer<>(
                Map.of("bootstrap.servers", broker.bootstrap()),
                new ByteArraySerializer(),
                new ByteArraySerializer())) {
      for (int i = 0; i < 3; i++) {
        producer.send(new ProducerRecord<>("t", new byte[1000])).get(10, TimeUnit.SECONDS);
      }
      try (KafkaConsumer<byte[], byte[]> consumer =
          new KafkaConsumer<>(
              Map.of("bootstrap.servers", broker.bootstrap(), "group.id", "g"),
              new ByteArrayDeserializer(),
              new ByteArrayDeserializer())) {
        consumer.commitSync(Map.of(new TopicPartition("t", 0), new OffsetAndMetadata(1)));
      }
      String text = PrometheusScraper.scrape(port);
      for (String line :
          new String[] {
            // The broker-wide totals also count the record written by the offset commit, as in
            // Apache Kafka.
            "kafka_server_brokertopicmetrics_messagesin_total 4.0",
            "kafka_server_brokertopicmetrics_messagesin_total{topic=\"t\",} 3.0",
            "kafka_server_brokertopicmetrics_failedproducerequests_total 0.0",
            "kafka_log_log_logendoffset{topic=\"t\",partition=\"0\",} 3.0",
            "kafka_consumergroup_lag{consumergroup=\"g\",topic=\"t\",partition=\"0\",} 2.0",
            "kafka_controller_kafkacontroller_activecontrollercount "
                + (SingleBrokerTestCluster.KRAFT ? 0.0 : 1.0),
            "kafka_controller_kafkacontroller_offlinepartitionscount 0.0",
            "kafka_controller_controllerstats_uncleanleaderelections_total 0.0",
            "kafka_server_replicamanager_offlinereplicacount 0.0",
            "kafka_server_replicamanager_reassigningpartitions 0.0",
            "kafka_server_brokertopicmetrics_totalproducerequests_total{topic=\"t\",} 3.0",
            "kafka_log_logcleanermanager_uncleanable_partitions_count 0.0"
          }) {
        assertTrue(text.contains(line + "\n"), line + " in\n" + text);
      }
      assertTrue(
          text.matches(
              "(?s).*connections\\{clientSoftwareName=\"apache-kafka-java\","
                  + "clientSoftwareVersion=\"[0-9.]+\",listener=\"PLAINTEXT\",} [1-9].*"),
          text);
      assertEquals(
          SingleBrokerTestCluster.usesZooKeeper(),
          text.contains("kafka_server_sessionexpirelistener_zookeeperexpires_total 0.0\n"),
          text);
      assertTrue(text.contains("requests_total{request=\"Produce\",version="), text);
    } finally {
      System.clearProperty(PrometheusAddress.PORT_PROPERTY);
    }
  }
}
