package io.castellan.server.console.topics;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.castellan.server.console.WebConsoleTestClient;
import io.castellan.server.console.WebConsoleTestNode;
import io.castellan.testing.Await;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests the console on a broker that tiers to a directory. */
@Tag("slow")
@Timeout(120)
class TieredTopicPagesTest {
  private static final String PLUGIN = "io.aiven.kafka.tieredstorage.";
  private static final String QUOTA = "remote.log.manager.fetch.max.bytes.per.second";
  private static final String FIRST = "/topics/t/messages?from=oldest&limit=1&partition=";

  /** Two records do not fit into one segment. */
  private static final String VALUE = "x".repeat(600_000);

  @Test
  void showsReadsAndWatchesBothTiers(@TempDir Path dir) throws Exception {
    Path store = Files.createDirectory(dir.resolve("store"));
    try (WebConsoleTestNode node = WebConsoleTestNode.open(dir, config(store));
        var producer =
            new KafkaProducer<>(
                node.clientConfig(), new StringSerializer(), new StringSerializer())) {
      WebConsoleTestClient console = node.client();
      String configs =
          "remote.storage.enable=true\nsegment.bytes=1 MiB\nretention.ms=-1\nlocal.retention.bytes=1 MiB";
      console.submit(
          "/new-topic", "/topics", Map.of("name", "t", "partitions", "2", "configs", configs));
      console.get("/topics/t").expectText("Last uploaded offset");
      console
          .submit("/topics/t", "/topics/t", Map.of("_method", "DELETE"))
          .expectText("the records in remote storage");
      for (int n = 0; n < 8; n++) {
        producer.send(new ProducerRecord<>("t", n % 2, 1_000L * n, "k", VALUE)).get();
      }

      // Of each partition's four segments, three are uploaded and two stay.
      Await.strictly(() -> {
        JsonNode topic = console.api("/topics/t");
        return topic.findValuesAsText("localStartOffset").equals(List.of("2", "2"))
            && topic.findValuesAsText("lastUploadedOffset").equals(List.of("2", "2"));
      });
      JsonNode topic = console.api("/topics/t");
      assertEquals(2, topic.get("uploadLag").asInt());
      assertEquals(4, topic.get("sizeBytes").asInt() / VALUE.length());
      assertEquals(6, topic.get("remoteSizeBytes").asInt() / VALUE.length());
      assertFalse(console.api("/topics/__remote_log_metadata").get("tiered").asBoolean());
      console.api("DELETE", "/topics/__remote_log_metadata", Map.of()).expect(400);

      // The first read uses up the quota, so the broker answers the next ones without records.
      Await.strictly(() -> offsets(console, FIRST + 0).equals(List.of("0")));
      JsonNode throttled = console.api(FIRST + 1);
      assertEquals(0, throttled.get("messages").size());
      assertTrue(
          throttled.get("warnings").toString().contains("Remote storage"), throttled::toString);
      console
          .api("PUT", "/brokers/1/configs/" + QUOTA, Map.of("value", "" + Long.MAX_VALUE))
          .expect(200);
      Await.strictly(() -> offsets(console, FIRST + 1).equals(List.of("0")));
      Await.strictly(() ->
          offsets(console, "/topics/t/messages?time=2500&limit=1&partition=1")
              .equals(List.of("1")));

      Path moved = Files.move(store, dir.resolve("moved"));
      Files.createFile(store);
      producer.send(new ProducerRecord<>("t", 0, "k", VALUE)).get();
      Await.strictly(() -> isFailing(console));
      console
          .get("/")
          .expectText("Tiered storage is failing on broker 1")
          .expectText(store.toString());
      Files.delete(store);
      Files.move(moved, store);
      Await.strictly(() -> !isFailing(console));
    }
  }

  private static List<String> offsets(WebConsoleTestClient console, String path) {
    return console.api(path).get("messages").findValuesAsText("offset");
  }

  private static boolean isFailing(WebConsoleTestClient console) {
    return console.api("/overview").get("problems").toString().contains("Tiered storage");
  }

  private static Map<String, String> config(Path store) {
    Map<String, String> config = new HashMap<>();
    config.put("remote.log.storage.system.enable", "true");
    config.put("remote.log.storage.manager.class.name", PLUGIN + "RemoteStorageManager");
    config.put("rsm.config.storage.backend.class", PLUGIN + "storage.filesystem.FileSystemStorage");
    config.put("rsm.config.storage.root", store.toString());
    config.put("rlmm.config.remote.log.metadata.topic.num.partitions", "1");
    config.put("rlmm.config.remote.log.metadata.topic.replication.factor", "1");
    config.put("remote.log.manager.task.interval.ms", "20");
    config.put("log.retention.check.interval.ms", "20");
    config.put("log.initial.task.delay.ms", "0");
    config.put("remote.fetch.max.wait.ms", "20");
    config.put(QUOTA, "1");
    config.put("remote.log.manager.fetch.quota.window.size.seconds", "60");
    return config;
  }
}
