package io.castellan.server.console.health;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.castellan.server.config.ConsoleConfig;
import io.castellan.server.config.WebConsoleZkConnectionConfig;
import io.castellan.server.console.ConsoleServer;
import io.castellan.server.console.WebConsoleTestClient;
import io.castellan.server.ops.LocalServerStatusProvider;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests what a standalone console makes of a ZooKeeper server's response to {@code mntr}. */
@Timeout(60)
class StateUsageProbeTest {
  private static final String SRVR =
      "Zookeeper version: 3.9.4\nLatency min/avg/max: 0/0/0\nConnections: 1\nOutstanding: 0\nZxid: 0x1\nMode: standalone\nNode count: 5\n";

  @Test
  void fillingMemberIsAProblem() throws Exception {
    JsonNode problem =
        overview(
                "zk_state_bytes\t80\nzk_state_limit_bytes\t100\nzk_znodes_state_bytes_per_kind\t10\nzk_watches_state_bytes_per_kind\t70\n")
            .at("/problems/0");

    assertTrue(
        problem
            .get("summary")
            .asText()
            .contains("80% of the state budget of ZooKeeper server 127.0.0.1:"));
    assertTrue(problem.get("impact").asText().contains("the largest kind is watches"));
  }

  @Test
  void serverWithoutABudgetIsHealthy() throws Exception {
    JsonNode overview = overview("zk_znode_count\t5\n");

    assertEquals("HEALTHY", overview.get("status").asText());
    assertEquals(0, overview.get("notChecked").size());
  }

  @Test
  void refusedCommandIsListedAsNotChecked() throws Exception {
    JsonNode overview = overview("mntr is not executed because it is not in the whitelist.\n");

    assertEquals("HEALTHY", overview.get("status").asText());
    assertTrue(overview.at("/notChecked/0/reason").asText().contains("4lw.commands.whitelist"));
  }

  private static JsonNode overview(String mntr) throws IOException {
    try (ServerSocket zooKeeper = new ServerSocket(0, 5, InetAddress.getLoopbackAddress())) {
      new Thread(() -> serve(zooKeeper, mntr), "four-letter-words").start();
      ConsoleConfig config =
          ConsoleConfig.standalone(
              Map.of(ConsoleConfig.LISTENER, "127.0.0.1:0"),
              List.of(),
              WebConsoleZkConnectionConfig.parse("127.0.0.1:" + zooKeeper.getLocalPort()));
      try (var console = ConsoleServer.start(config, LocalServerStatusProvider.NONE)) {
        return new WebConsoleTestClient(console.address().getPort()).api("/overview");
      }
    }
  }

  private static void serve(ServerSocket server, String mntr) {
    while (!server.isClosed()) {
      try (Socket socket = server.accept()) {
        String word = new String(socket.getInputStream().readNBytes(4), StandardCharsets.UTF_8);
        socket
            .getOutputStream()
            .write((word.equals("srvr") ? SRVR : mntr).getBytes(StandardCharsets.UTF_8));
      } catch (IOException closed) {
        // The loop ends if it was the server socket.
      }
    }
  }
}
