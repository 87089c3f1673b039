package io.castellan.server.console;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.castellan.server.Node;
import io.castellan.server.config.ZooCfg;
import io.castellan.server.ops.LocalServerStatusProvider;
import io.castellan.testing.FreePorts;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the HTTP endpoints that the web console serves under different configs, such as read-only
 * and standalone.
 */
@SuppressWarnings("try") // Some tests declare a server only to keep it running.
@Timeout(120)
class WebConsoleHttpEndpointsTest {
  @TempDir Path directory;

  @Test
  void oneListenerServesPagesApiMetricsAndHealth() throws Exception {
    try (WebConsoleTestNode node = WebConsoleTestNode.open(directory, Map.of())) {
      WebConsoleTestClient console = node.client();

      console.get("/health/live").expect(200);
      console.get("/health/ready").expect(200);
      console.get("/metrics").expect(200).expectText("kafka_").expectText("znode_count");
      console.get("/topics").expect(200).expectText("No topics yet");
      for (String file : List.of("console.css", "console.js", "htmx.min.js", "uPlot.iife.min.js")) {
        String etag = console.get("/static/" + file).expect(200).header("ETag");
        node.client().withHeader("If-None-Match", etag).get("/static/" + file).expect(304);
      }
      console.get("/static/..%2F..%2Fconfig%2Fbroker.keys").expect(404);
      console.get("/api/v1/nothing").expect(404).expectText("openapi.json");
      console.api("PUT", "/topics", "{}").expect(405);

      JsonNode createTopic = console.api("/openapi.json").at("/paths/~1topics/post");
      assertEquals(
          "[\"name\"]",
          createTopic.at("/requestBody/content/application~1json/schema/required").toString());
    }
  }

  @Test
  void readOnlyConsoleRejectsChangesAndHidesTheirForms() throws Exception {
    try (WebConsoleTestNode node =
        WebConsoleTestNode.open(directory, Map.of("castellan.console.read.only", "true"))) {
      node.client().api("POST", "/topics", Map.of("name", "a")).expect(403).expectText("read-only");

      assertEquals(0, node.client().api("/topics").at("/topics/total").asInt());
      assertFalse(node.client().get("/topics").body().contains("Create topic"));
    }
  }

  @Test
  void ensembleMemberWithoutQuorumIsLiveButNotReady() throws Exception {
    int port = FreePorts.free();
    Files.writeString(directory.resolve("myid"), "1");
    Map<String, String> zooCfg = new HashMap<>();
    for (int id = 1; id <= 3; id++) {
      zooCfg.put("server." + id, "127.0.0.1:" + FreePorts.free() + ":" + FreePorts.free());
    }
    zooCfg.putAll(
        Map.of(
            "dataDir", directory.toString(),
            "clientPort", Integer.toString(FreePorts.free()),
            "initLimit", "5",
            "syncLimit", "2",
            "admin.enableServer", "false",
            "castellan.console.listener", "127.0.0.1:" + port,
            "castellan.console.ui.enabled", "false"));

    try (Node member = Node.start(ZooCfg.of(zooCfg, Map.of()), null)) {
      WebConsoleTestClient console = new WebConsoleTestClient(port);
      console.get("/health/live").expect(200);
      console.get("/health/ready").expect(503).expectText("no quorum");
      console.get("/metrics").expect(200);
      console.get("/").expect(404);
    }
  }

  @Test
  void standaloneConsoleReportsUnreachableBrokerByAddress() throws Exception {
    String broker = "127.0.0.1:" + FreePorts.free();
    try (ConsoleServer server =
        ConsoleServer.start(
            ConsoleOptions.parse(List.of("--bootstrap-server", broker, "--listener=127.0.0.1:0")),
            LocalServerStatusProvider.NONE)) {
      String page =
          new WebConsoleTestClient(server.address().getPort()).get("/topics").expect(503).body();

      assertTrue(page.contains(broker), page);
    }
  }

  @Test
  void zooKeeperSectionExplainsWhyItNeedsAReachableBroker() throws Exception {
    try (ConsoleServer server =
        ConsoleServer.start(
            ConsoleOptions.parse(
                List.of(
                    "--bootstrap-server=127.0.0.1:" + FreePorts.free(),
                    "--zookeeper=127.0.0.1:" + FreePorts.free(),
                    "--listener=127.0.0.1:0")),
            LocalServerStatusProvider.NONE)) {
      new WebConsoleTestClient(server.address().getPort())
          .get("/zookeeper")
          .expect(503)
          .expectText("castellan console --zookeeper");
    }
  }
}
