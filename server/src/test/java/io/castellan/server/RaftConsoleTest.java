package io.castellan.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.castellan.server.config.kraft.KraftConfig;
import io.castellan.server.console.WebConsoleTestClient;
import io.castellan.testing.Await;
import io.castellan.testing.FreePorts;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests the console of a node whose metadata is in a Raft quorum. */
@Tag("slow")
@Timeout(120)
class RaftConsoleTest {
  private static final Map<String, String> RAFT =
      Map.of(
          KraftConfig.QUORUM_TYPE,
          "raft",
          "cluster.id",
          "MkU3OEVBNTcwNTJENDM2Qk",
          "controlled.shutdown.enable",
          "true");

  private final int port = FreePorts.free();
  private final WebConsoleTestClient console = new WebConsoleTestClient(port);

  @Test
  void showsTheQuorumAndAFencedBrokerButNoZooKeeper(@TempDir Path directory) throws Exception {
    try (KraftTestCluster cluster = new KraftTestCluster(directory, 1)) {
      cluster
          .define(1, KraftTestCluster.COMBINED, RAFT)
          .put("castellan.console.listener", "127.0.0.1:" + port);
      cluster.define(2, "broker", RAFT);
      cluster.start(1, 2);
      Await.strictly(() -> console.get("/").body().contains("both brokers are up"));

      assertEquals(1, console.api("/overview").at("/kafka/controllerId").asInt());
      JsonNode status = console.api("/brokers/quorum");
      assertEquals(List.of("LEADER"), status.at("/quorum/voters").findValuesAsText("state"));
      assertEquals(List.of("2"), status.at("/quorum/observers").findValuesAsText("id"));
      assertTrue(
          status
              .get("features")
              .findValuesAsText("name")
              .containsAll(List.of("metadata.version", "group.version")));
      for (String page : List.of("/", "/groups", "/brokers", "/brokers/quorum")) {
        assertFalse(
            console.get(page).expect(200).body().toLowerCase(Locale.ROOT).contains("zookeeper"),
            page);
      }

      cluster.stop(2);

      Await.strictly(() -> console.get("/").body().contains("but is fenced"));
      assertEquals(
          List.of("2"), console.api("/brokers/quorum").get("fencedBrokers").findValuesAsText("id"));
    }
  }
}
