package io.castellan.server.kafka.broker;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.kafka.metrics.PrometheusAddress;
import io.castellan.testing.Await;
import io.castellan.testing.FreePorts;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that the metrics a producer pushes (KIP-714) appear on the broker's metrics endpoint. */
@Tag("both-modes")
class ClientTelemetryExportTest {

  @Test
  void exportsMetricsPushedBySubscribedClient(@TempDir Path dir) throws Exception {
    int port = FreePorts.free();
    System.setProperty(PrometheusAddress.PORT_PROPERTY, String.valueOf(port));
    try (SingleBrokerTestCluster broker = new SingleBrokerTestCluster(dir)) {
      Map<String, Object> settings = Map.of("bootstrap.servers", broker.bootstrap());
      subscribe(settings);
      try (KafkaProducer<byte[], byte[]> producer =
          new KafkaProducer<>(settings, new ByteArraySerializer(), new ByteArraySerializer())) {
        Await.strictly(
            "the producer's metrics",
            () -> {
              producer.send(new ProducerRecord<>("t", new byte[10])).get(60, TimeUnit.SECONDS);
              return PrometheusScraper.scrape(port).contains("org_apache_kafka_producer_");
            });
        String scrape = PrometheusScraper.scrape(port);
        assertTrue(scrape.contains("client_instance_id=\""), scrape);
      }
    } finally {
      System.clearProperty(PrometheusAddress.PORT_PROPERTY);
    }
  }

  private static void subscribe(Map<String, Object> settings) throws Exception {
    try (Admin admin = Admin.create(settings)) {
      ConfigResource subscription =
          new ConfigResource(ConfigResource.Type.CLIENT_METRICS, "producers");
      admin
          .incrementalAlterConfigs(
              Map.of(subscription, List.of(set("metrics", "*"), set("interval.ms", "500"))))
          .all()
          .get(60, TimeUnit.SECONDS);
    }
  }

  private static AlterConfigOp set(String name, String value) {
    return new AlterConfigOp(new ConfigEntry(name, value), AlterConfigOp.OpType.SET);
  }
}
