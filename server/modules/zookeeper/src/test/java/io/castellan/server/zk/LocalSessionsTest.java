package io.castellan.server.zk;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.nio.file.Path;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException.EphemeralOnLocalSessionException;
import org.apache.zookeeper.ZooDefs.Ids;
import org.apache.zookeeper.ZooKeeper;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests local sessions, which are known only to the server that the client is connected to. */
// javac warns because ZooKeeper.close() can throw InterruptedException.
@SuppressWarnings("try")
class LocalSessionsTest {
  @TempDir Path directory;

  private TestEnsemble start(boolean upgrading) throws Exception {
    TestEnsemble ensemble =
        new TestEnsemble(directory, 3, 0)
            .with("localSessionsEnabled", "true")
            .with("localSessionsUpgradingEnabled", Boolean.toString(upgrading));
    ensemble.startAll();
    ensemble.awaitLeader();
    return ensemble;
  }

  private static long sessions(TestEnsemble ensemble, long id, String sessionType) {
    return ensemble.metric(id, sessionType + "_sessions");
  }

  @Test
  void localSessionIsNotGlobalAndCannotCreateEphemerals() throws Exception {
    try (TestEnsemble ensemble = start(false)) {
      for (long id = 1; id <= 3; id++) {
        try (ZooKeeper client = ensemble.client(id)) {
          client.create("/of-" + id, null, Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT);
          assertThrows(
              EphemeralOnLocalSessionException.class,
              () -> client.create("/e", null, Ids.OPEN_ACL_UNSAFE, CreateMode.EPHEMERAL));
          assertNotNull(client.exists("/of-" + id, false));
          assertEquals(1, sessions(ensemble, id, "local"));
          assertEquals(0, sessions(ensemble, id, "global"));
        }
        assertEquals(0, sessions(ensemble, id, "local"));
      }
      assertNull(ensemble.failure.get());
    }
  }

  @Test
  void localSessionUpgradesToGlobalOnEphemeralCreate() throws Exception {
    try (TestEnsemble ensemble = start(true)) {
      for (long id = 1; id <= 3; id++) {
        String path = "/mine-" + id;
        long other = id % 3 + 1;
        try (ZooKeeper client = ensemble.client(id);
            ZooKeeper otherClient = ensemble.client(other)) {
          client.create(path, null, Ids.OPEN_ACL_UNSAFE, CreateMode.EPHEMERAL);
          otherClient.sync("/", (code, synced, context) -> {}, null);
          assertEquals(client.getSessionId(), otherClient.exists(path, false).getEphemeralOwner());
          assertEquals(1, sessions(ensemble, id, "global"));
          assertEquals(0, sessions(ensemble, id, "local"));
          client.close();
          otherClient.sync("/", (code, synced, context) -> {}, null);
          assertNull(otherClient.exists(path, false));
        }
      }
      assertNull(ensemble.failure.get());
    }
  }

  @Test
  void localSessionExpiresWithoutHeartbeats() throws Exception {
    try (TestEnsemble ensemble = start(false)) {
      for (long id = 1; id <= 3; id++) {
        try (RawZkClient silent = new RawZkClient(ensemble.port(id))) {
          silent.connect(0, new byte[16], TestEnsemble.TICK_MS * 2);
          assertEquals(1, sessions(ensemble, id, "local"));
          silent.awaitClose();
          assertEquals(0, sessions(ensemble, id, "local"));
        }
      }
    }
  }
}
