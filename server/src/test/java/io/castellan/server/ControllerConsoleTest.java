package io.castellan.server;

import static org.junit.jupiter.api.Assertions.assertFalse;

import io.castellan.server.console.WebConsoleTestClient;
import io.castellan.testing.Await;
import io.castellan.testing.FreePorts;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests the console's pages for the ZooKeeper server inside a node with a KRaft-style config. */
@Timeout(120)
class ControllerConsoleTest {
  @TempDir Path directory;

  private final int port = FreePorts.free();
  private final WebConsoleTestClient console = new WebConsoleTestClient(port);

  @Test
  void showsSessionsWatchesAndEphemeralsButNoZnodes() throws Exception {
    try (KraftTestCluster cluster = new KraftTestCluster(directory, 1)) {
      start(cluster, Map.of());

      console.get("/").expectText("href=\"/zookeeper/sessions\"");
      String session =
          console.api("/zookeeper/ephemerals?search=/brokers/ids/1").findValue("session").asText();
      assertFalse(console.get("/zookeeper/sessions").expectText(session).body().contains("Znodes"));
      Await.strictly(() -> console.get("/zookeeper/watches").body().contains("/controller"));
      console.get("/api/v1/zookeeper/znodes").expect(404);
    }
  }

  @Test
  void needsAlterOnTheCluster() throws Exception {
    try (KraftTestCluster cluster = new KraftTestCluster(directory, 1)) {
      String login = "org.apache.kafka.common.security.plain.PlainLoginModule required";
      start(
          cluster,
          Map.of(
              "listener.security.protocol.map", "PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT",
              "inter.broker.listener.name", "PLAINTEXT",
              "sasl.enabled.mechanisms", "PLAIN",
              "sasl.mechanism.inter.broker.protocol", "PLAIN",
              "listener.name.plaintext.plain.sasl.jaas.config",
                  login + " username=admin password=a user_admin=a user_bob=b;",
              "authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
              "super.users", "User:admin;User:ANONYMOUS"));

      for (String tab : List.of("sessions", "watches", "ephemerals")) {
        console.withBasicAuth("bob", "b").get("/api/v1/zookeeper/" + tab).expect(403);
        console.withBasicAuth("admin", "a").get("/api/v1/zookeeper/" + tab).expect(200);
      }
    }
  }

  private void start(KraftTestCluster cluster, Map<String, String> config) throws Exception {
    cluster
        .define(1, KraftTestCluster.COMBINED, config)
        .put("castellan.console.listener", "127.0.0.1:" + port);
    cluster.start(1);
  }
}
