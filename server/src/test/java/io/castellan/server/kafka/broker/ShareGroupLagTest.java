package io.castellan.server.kafka.broker;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.cli.Terminal;
import io.castellan.server.kafka.metrics.PrometheusAddress;
import io.castellan.server.tool.commandtree.CommandTree;
import io.castellan.testing.Await;
import io.castellan.testing.FreePorts;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that share group lag is reported in the same places as consumer group lag. */
class ShareGroupLagTest {
  private static final Map<String, String> BROKER_CONFIG =
      Map.of(
          "share.coordinator.state.topic.replication.factor", "1",
          "share.coordinator.state.topic.min.isr", "1",
          "share.coordinator.state.topic.num.partitions", "1");

  @Test
  void lagToolAndPrometheusReportShareGroupLag(@TempDir Path dir) throws Exception {
    int metricsPort = FreePorts.free();
    System.setProperty(PrometheusAddress.PORT_PROPERTY, String.valueOf(metricsPort));
    try (SingleBrokerTestCluster broker = new SingleBrokerTestCluster(dir, BROKER_CONFIG)) {
      Properties settings = new Properties();
      settings.put("bootstrap.servers", broker.bootstrap());
      settings.put("group.id", "sharing");
      try (KafkaProducer<byte[], byte[]> producer =
          new KafkaProducer<>(settings, new ByteArraySerializer(), new ByteArraySerializer())) {
        producer.send(new ProducerRecord<>("t", new byte[] {1})).get();
        try (KafkaShareConsumer<byte[], byte[]> member =
            new KafkaShareConsumer<>(
                settings, new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
          member.subscribe(List.of("t"));
          Await.strictly(
              "the share group to start at the log end offset",
              () -> {
                member.poll(Duration.ofMillis(100));
                return lag(broker).contains("sharing t 0");
              });
        }
        for (int i = 0; i < 5; i++) {
          producer.send(new ProducerRecord<>("t", new byte[] {1})).get();
        }
      }

      assertTrue(lag(broker).contains("sharing t 5"), () -> lag(broker));
      String metrics = PrometheusScraper.scrape(metricsPort);
      String line =
          "kafka_consumergroup_lag{consumergroup=\"sharing\",topic=\"t\",partition=\"0\",}";
      assertTrue(metrics.contains(line + " 5.0"), metrics);
    } finally {
      System.clearProperty(PrometheusAddress.PORT_PROPERTY);
    }
  }

  private static String lag(SingleBrokerTestCluster broker) {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    PrintStream out = new PrintStream(bytes, true, StandardCharsets.UTF_8);
    try {
      CommandTree.run(
          List.of("lag", "--bootstrap-server", broker.bootstrap()),
          new Terminal(InputStream.nullInputStream(), out, out, false, false),
          Map.of());
    } catch (InterruptedException e) {
      throw new IllegalStateException(e);
    }
    return bytes.toString(StandardCharsets.UTF_8).replaceAll(" +", " ");
  }
}
