package io.castellan.server.console.zookeeper;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.server.config.ConsoleConfig;
import io.castellan.server.config.WebConsoleZkConnectionConfig;
import io.castellan.server.console.ConsoleServer;
import io.castellan.server.console.WebConsoleTestClient;
import io.castellan.server.ops.LocalServerStatusProvider;
import io.castellan.server.zk.TestEnsemble;
import io.castellan.testing.Await;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the console pages that show the output of ZooKeeper's four-letter words. The console runs
 * without Kafka.
 */
@Timeout(120)
class FourLetterWordWebPagesTest {
  @Test
  void consoleListsZooKeeperSessionsAndReportsStoppedServer(@TempDir Path directory)
      throws Exception {
    try (TestEnsemble ensemble =
        new TestEnsemble(directory, 3, 0).with("4lw.commands.whitelist", "*")) {
      ensemble.startAll();
      long leader = ensemble.awaitLeader();
      long follower = leader % 3 + 1;
      ConsoleConfig config =
          ConsoleConfig.standalone(
              Map.of(ConsoleConfig.LISTENER, "127.0.0.1:0"),
              List.of(),
              WebConsoleZkConnectionConfig.parse(ensemble.connectString()));
      ZooKeeper client = ensemble.client(leader);
      try (ConsoleServer server = ConsoleServer.start(config, LocalServerStatusProvider.NONE)) {
        WebConsoleTestClient console = new WebConsoleTestClient(server.address().getPort());
        client.create("/lock", null, ZooDefs.Ids.OPEN_ACL_UNSAFE, CreateMode.EPHEMERAL);
        client.exists("/lock", true);
        String session = "0x" + Long.toHexString(client.getSessionId());

        assertEquals(List.of("FOLLOWER", "FOLLOWER", "LEADER"), roles(console));
        assertEquals(
            List.of("127.0.0.1:" + ensemble.port(leader)),
            console.api("/zookeeper/sessions?search=" + session).findValuesAsText("server"));
        assertEquals(
            List.of(session),
            console.api("/zookeeper/watches?search=/lock").findValuesAsText("session"));
        Await.strictly(() ->
            console.api("/zookeeper/ephemerals").findValuesAsText("path").equals(List.of("/lock")));
        for (String page : List.of("sessions", "watches", "ephemerals")) {
          console.get("/zookeeper/" + page).expect(200).expectText(session);
        }

        ensemble.stop(follower);

        assertEquals(List.of("FOLLOWER", "LEADER", "UNKNOWN"), roles(console));
        console.get("/zookeeper/ensemble").expectText("Degraded").expectText("connection refused");
        console
            .get("/zookeeper/sessions")
            .expectText(session)
            .expectText(ensemble.port(follower) + " is left out");
      } finally {
        client.close();
      }
    }
  }

  private static List<String> roles(WebConsoleTestClient console) {
    return console.api("/zookeeper/ensemble").findValuesAsText("role").stream().sorted().toList();
  }
}
