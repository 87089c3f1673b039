package io.castellan.server.zk;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import io.castellan.testing.Await;
import io.castellan.testing.FreePorts;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Path;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.ZooDefs.Ids;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.admin.ZooKeeperAdmin;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests reconfigurations that change a running server's ports or role. */
// javac warns because ZooKeeper.close() can throw InterruptedException.
@SuppressWarnings("try")
class ReconfigPortsAndRolesTest {
  private static final String LOCALHOST = "127.0.0.1";
  @TempDir Path directory;

  private TestEnsemble reconfigurableEnsemble(int voters, int observers) throws IOException {
    return new TestEnsemble(directory, voters, observers)
        .with("reconfigEnabled", "true")
        .withProperty("zookeeper.skipACL", "yes");
  }

  private static void reconfigure(TestEnsemble ensemble, long serverId, String line)
      throws Exception {
    try (ZooKeeperAdmin admin =
        new ZooKeeperAdmin("127.0.0.1:" + ensemble.port(serverId), 20_000, event -> {})) {
      admin.reconfigure(line, null, null, -1, null);
    }
  }

  private static String serverLine(
      TestEnsemble ensemble, long id, int quorumPort, int electionPort) {
    return "server.%d=127.0.0.1:%d:%d:participant;127.0.0.1:%d"
        .formatted(id, quorumPort, electionPort, ensemble.port(id));
  }

  private static boolean isListening(String host, int port) {
    try (Socket socket = new Socket(host, port)) {
      return socket.isConnected();
    } catch (IOException refused) {
      return false;
    }
  }

  @Test
  void serverVotesAndLeadsOnReconfiguredPorts() throws Exception {
    int quorumPort = FreePorts.free();
    int electionPort = FreePorts.free();
    try (TestEnsemble ensemble = reconfigurableEnsemble(3, 0)) {
      ensemble.start(2);
      ensemble.start(3);
      ensemble.awaitLeader();
      ensemble.start(1);
      assertEquals(3, ensemble.awaitLeader());

      reconfigure(ensemble, 1, serverLine(ensemble, 2, quorumPort, electionPort));
      Await.strictly(
          "the new quorum and election ports to open",
          () -> isListening(LOCALHOST, quorumPort) && isListening(LOCALHOST, electionPort));
      Await.strictly(
          "the old quorum and election ports to close",
          () ->
              !isListening(LOCALHOST, ensemble.quorumPort(2))
                  && !isListening(LOCALHOST, ensemble.electionPort(2)));
      ensemble.stop(3);
      assertEquals(2, ensemble.awaitLeader());
      try (ZooKeeper client = ensemble.client(1)) {
        client.create("/moved", null, Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT);
      }
      assertNull(ensemble.failure.get());
    }
  }

  @Test
  void serverRestartsOnItsPreviousClientPortIfTheReconfiguredOneIsTaken() throws Exception {
    try (TestEnsemble ensemble = reconfigurableEnsemble(3, 0);
        ServerSocket taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      ensemble.startAll();
      ensemble.awaitLeader();
      String line = serverLine(ensemble, 1, ensemble.quorumPort(1), ensemble.electionPort(1));
      reconfigure(ensemble, 1, line);
      reconfigure(ensemble, 1, line.replaceFirst("\\d+$", "" + taken.getLocalPort()));
      // This write follows the reconfig through server 1's log lane, which also writes the files.
      try (ZooKeeper client = ensemble.client(1)) {
        client.create("/before", null, Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT);
      }
      ensemble.stop(1);
      ensemble.start(1);
      ensemble.awaitLeader();
      try (ZooKeeper client = ensemble.client(1)) {
        assertEquals(0, client.exists("/before", false).getVersion());
      }
    }
  }

  @Test
  void serverRestartsWhileItsReconfiguredQuorumPortIsTakenAndBindsItLater() throws Exception {
    try (TestEnsemble ensemble = reconfigurableEnsemble(3, 0)) {
      ensemble.start(2);
      ensemble.start(3);
      ensemble.awaitLeader();
      ensemble.start(1);
      ensemble.awaitLeader();
      int port = FreePorts.free();
      try (ServerSocket taken = new ServerSocket(port, 1, InetAddress.getLoopbackAddress())) {
        reconfigure(
            ensemble, 1, serverLine(ensemble, 1, ensemble.quorumPort(1), ensemble.electionPort(1)));
        reconfigure(
            ensemble, 1, serverLine(ensemble, 1, taken.getLocalPort(), ensemble.electionPort(1)));
        try (ZooKeeper client = ensemble.client(1)) {
          client.create("/before", null, Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT);
        }
        ensemble.stop(1);
        ensemble.start(1);
        ensemble.awaitLeader();
        try (ZooKeeper client = ensemble.client(1)) {
          assertEquals(0, client.exists("/before", false).getVersion());
        }
      }
      Await.strictly("the new quorum port to open", () -> isListening(LOCALHOST, port));
    }
  }

  @Test
  void promotedObserverOpensObserverMasterPort() throws Exception {
    int observerPort = FreePorts.free();
    try (TestEnsemble ensemble =
        reconfigurableEnsemble(2, 1)
            .withDistinctAddresses()
            .with("observerMasterPort", Integer.toString(observerPort))) {
      ensemble.startAll();
      ensemble.awaitLeader();
      String participantLine =
          "server.3=127.0.0.3:%d:%d:participant;127.0.0.1:%d"
              .formatted(ensemble.quorumPort(3), ensemble.electionPort(3), ensemble.port(3));
      reconfigure(ensemble, 1, participantLine);
      Await.strictly(
          "the observer to become a follower", () -> ensemble.mode(3).equals("follower"));
      Await.strictly(
          "the observer master port to open", () -> isListening("127.0.0.3", observerPort));
      assertNull(ensemble.failure.get());
    }
  }
}
