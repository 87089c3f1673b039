package io.castellan.server;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.testing.Await;
import io.castellan.testing.FreePorts;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

class InSyncRouteTest {
  private static final String RATE = "follower.replication.throttled.rate";

  private final HttpClient http = HttpClient.newHttpClient();
  private final String console = "127.0.0.1:" + FreePorts.free();

  @Test
  @Timeout(180)
  @Tag("slow")
  void restartedBrokerIsReadyButNotInSyncUntilItHasCaughtUp(@TempDir Path directory)
      throws Exception {
    try (KraftTestCluster cluster = new KraftTestCluster(directory, 1)) {
      cluster.define(1, KraftTestCluster.COMBINED, Map.of());
      cluster.define(
          2,
          "broker",
          Map.of("castellan.console.listener", console, "replica.fetch.max.bytes", "1000"));
      cluster.start(1, 2);
      cluster.everyBroker().awaitBrokers(2);
      try (Admin admin = cluster.admin();
          KafkaProducer<byte[], byte[]> producer =
              new KafkaProducer<>(
                  Map.of("bootstrap.servers", cluster.bootstrapServers()),
                  new ByteArraySerializer(),
                  new ByteArraySerializer())) {
        NewTopic topic =
            new NewTopic("t", Map.of(0, List.of(1, 2)))
                .configs(Map.of("follower.replication.throttled.replicas", "*"));
        admin.createTopics(List.of(topic)).all().get();
        setRate(admin, 1);
        cluster.stop(2);
        for (int i = 0; i < 100; i++) {
          producer.send(new ProducerRecord<>("t", new byte[20_000])).get();
        }

        cluster.start(2);

        assertEquals("200 ready\n", get("ready"));
        assertEquals("503 not in sync: the broker is not back in the ISR of t-0\n", get("in-sync"));

        setRate(admin, Integer.MAX_VALUE);
        Await.strictly("the broker to be in sync", () -> get("in-sync").equals("200 in sync\n"));
      }
    }
  }

  private static void setRate(Admin admin, int bytesPerSecond) throws Exception {
    AlterConfigOp set =
        new AlterConfigOp(
            new ConfigEntry(RATE, Integer.toString(bytesPerSecond)), AlterConfigOp.OpType.SET);
    admin
        .incrementalAlterConfigs(
            Map.of(new ConfigResource(ConfigResource.Type.BROKER, "2"), List.of(set)))
        .all()
        .get();
  }

  private String get(String check) throws Exception {
    HttpResponse<String> response =
        http.send(
            HttpRequest.newBuilder(URI.create("http://" + console + "/health/" + check)).build(),
            HttpResponse.BodyHandlers.ofString());
    return response.statusCode() + " " + response.body();
  }
}
