package io.castellan.server.zk;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import io.castellan.server.Ports;
import java.io.IOException;
import java.net.Socket;
import java.nio.file.Path;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.ZooDefs.Ids;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.admin.ZooKeeperAdmin;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests reconfigurations that change a running server's ports or role. */
@SuppressWarnings("try") // ZooKeeper.close() throws InterruptedException
class MovedServersTest {
  private static final String HERE = "127.0.0.1";
  @TempDir Path directory;

  private TestEnsemble changeable(int voters, int observers) throws IOException {
    return new TestEnsemble(directory, voters, observers)
        .with("reconfigEnabled", "true")
        .withProperty("zookeeper.skipACL", "yes");
  }

  private static void reconfigure(TestEnsemble ensemble, long by, String line) throws Exception {
    try (ZooKeeperAdmin admin =
        new ZooKeeperAdmin("127.0.0.1:" + ensemble.port(by), 20_000, event -> {})) {
      admin.reconfigure(line, null, null, -1, null);
    }
  }

  private static String line(TestEnsemble ensemble, long id, int quorumPort, int electionPort) {
    return "server.%d=127.0.0.1:%d:%d:participant;127.0.0.1:%d"
        .formatted(id, quorumPort, electionPort, ensemble.port(id));
  }

  private static boolean listens(String host, int port) {
    try (Socket socket = new Socket(host, port)) {
      return socket.isConnected();
    } catch (IOException refused) {
      return false;
    }
  }

  @Test
  void serverVotesAndLeadsOnReconfiguredPorts() throws Exception {
    int quorumPort = Ports.free();
    int electionPort = Ports.free();
    try (TestEnsemble ensemble = changeable(3, 0)) {
      ensemble.start(2);
      ensemble.start(3);
      ensemble.awaitLeader();
      ensemble.start(1);
      assertEquals(3, ensemble.awaitLeader());

      reconfigure(ensemble, 1, line(ensemble, 2, quorumPort, electionPort));
      ensemble.await(
          "the new quorum and election ports to open",
          () -> listens(HERE, quorumPort) && listens(HERE, electionPort));
      ensemble.await(
          "the old quorum and election ports to close",
          () -> !listens(HERE, ensemble.quorumPort(2)) && !listens(HERE, ensemble.electionPort(2)));
      ensemble.stop(3);
      assertEquals(2, ensemble.awaitLeader());
      try (ZooKeeper client = ensemble.client(1)) {
        client.create("/moved", null, Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT);
      }
      assertNull(ensemble.failure.get());
    }
  }

  @Test
  void promotedObserverOpensObserverMasterPort() throws Exception {
    int observerPort = Ports.free();
    try (TestEnsemble ensemble =
        changeable(2, 1).apart().with("observerMasterPort", Integer.toString(observerPort))) {
      ensemble.startAll();
      ensemble.awaitLeader();
      String own =
          "server.3=127.0.0.3:%d:%d:participant;127.0.0.1:%d"
              .formatted(ensemble.quorumPort(3), ensemble.electionPort(3), ensemble.port(3));
      reconfigure(ensemble, 1, own);
      ensemble.await(
          "the observer to become a follower", () -> ensemble.mode(3).equals("follower"));
      ensemble.await("the observer master port to open", () -> listens("127.0.0.3", observerPort));
      assertNull(ensemble.failure.get());
    }
  }
}
