package io.castellan.server.zk;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;

import io.castellan.testing.Await;
import io.castellan.testing.FreePorts;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.ZooDefs.Ids;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.admin.ZooKeeperAdmin;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests observers that sync from an observer master, and observers that run with syncEnabled=false.
 */
// javac warns because ZooKeeper.close() can throw InterruptedException.
@SuppressWarnings("try")
class ZkObserverSyncTest {
  private static final long OBSERVER = 4;

  @TempDir Path directory;

  @Test
  void observerSyncsFromFollowerWhenObserverMasterPortIsSet() throws Exception {
    try (TestEnsemble ensemble =
        new TestEnsemble(directory, 3, 1)
            .withDistinctAddresses()
            .with("observerMasterPort", Integer.toString(FreePorts.free()))) {
      ensemble.startAll();
      long leader = ensemble.awaitLeader();
      assertEquals(0, ensemble.metric(leader, "synced_observers"));
      long firstMaster = awaitObserverMaster(ensemble, leader);
      assertEquals(firstMaster, ensemble.metric(OBSERVER, "observer_master_id"));
      try (ZooKeeper client = ensemble.client(OBSERVER);
          ZooKeeper other = ensemble.client(leader)) {
        client.create("/through", null, Ids.OPEN_ACL_UNSAFE, CreateMode.EPHEMERAL);
        other.sync("/", (code, path, context) -> {}, null);
        assertEquals(client.getSessionId(), other.exists("/through", false).getEphemeralOwner());
        other.create("/back", null, Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT);
        client.sync("/", (code, path, context) -> {}, null);
        assertNotNull(client.exists("/back", false));
        ensemble.stop(firstMaster);
        long secondMaster = awaitObserverMaster(ensemble, ensemble.awaitLeader());
        assertEquals(6 - leader - firstMaster, secondMaster);
        Await.strictly("the client to reconnect", () -> client.getState().isConnected());
        Await.strictly(
            "the session's ephemeral znode to be readable", () -> exists(client, "/through"));
      }
      assertNull(ensemble.failure.get());
    }
  }

  private static boolean exists(ZooKeeper client, String path) {
    try {
      return client.exists(path, false) != null;
    } catch (Exception notConnected) {
      return false;
    }
  }

  /** Waits until a follower is the observer's master and returns its id. */
  private static long awaitObserverMaster(TestEnsemble ensemble, long leader)
      throws InterruptedException {
    List<Long> followers = LongStream.of(1, 2, 3).filter(id -> id != leader).boxed().toList();
    Await.strictly(
        "a follower to become observer master",
        () -> followers.stream().anyMatch(id -> ensemble.metric(id, "synced_observers") == 1));
    return followers.stream()
        .filter(id -> ensemble.metric(id, "synced_observers") == 1)
        .findFirst()
        .orElseThrow();
  }

  @Test
  void observerWithSyncDisabledWritesNoLogAndResyncsOnRestart() throws Exception {
    try (TestEnsemble ensemble = new TestEnsemble(directory, 3, 1).with("syncEnabled", "false")) {
      ensemble.startAll();
      ensemble.awaitLeader();
      for (String path : List.of("/one", "/two")) {
        try (ZooKeeper client = ensemble.client(OBSERVER)) {
          client.create(path, null, Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT);
        }
        ensemble.stop(OBSERVER);
        try (Stream<Path> files = Files.list(ensemble.dataDir(OBSERVER).resolve("version-2"))) {
          assertEquals(List.of(), files.filter(file -> file.toString().contains("log.")).toList());
        }
        ensemble.start(OBSERVER);
        ensemble.awaitLeader();
        try (ZooKeeper client = ensemble.client(OBSERVER)) {
          assertNotNull(client.exists(path, false));
        }
      }
      assertNull(ensemble.failure.get());
    }
  }

  /**
   * An observer with syncEnabled=false keeps transactions only in memory. When it becomes a voter
   * it must write them to disk, because its ACKs imply that all earlier transactions are durable.
   */
  @Test
  void observerWithSyncDisabledPersistsStateWhenPromotedToVoter() throws Exception {
    try (TestEnsemble ensemble =
        new TestEnsemble(directory, 3, 1)
            .with("syncEnabled", "false")
            .with("reconfigEnabled", "true")
            .withProperty("zookeeper.skipACL", "yes")) {
      ensemble.startAll();
      ensemble.awaitLeader();
      try (ZooKeeper client = ensemble.client(OBSERVER)) {
        client.create("/before", null, Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT);
      }
      try (ZooKeeperAdmin admin =
          new ZooKeeperAdmin("127.0.0.1:" + ensemble.port(1), 20_000, event -> {})) {
        String addresses =
            ensemble.quorumPort(OBSERVER)
                + ":"
                + ensemble.electionPort(OBSERVER)
                + ":participant;127.0.0.1:"
                + ensemble.port(OBSERVER);
        admin.reconfigure("server.4=127.0.0.1:" + addresses, null, null, -1, null);
        Await.strictly(
            "the observer to become a follower", () -> ensemble.mode(OBSERVER).equals("follower"));
        admin.create("/after", null, Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT);
      }
      ensemble.stop(OBSERVER);
      ensemble.start(OBSERVER);
      ensemble.awaitLeader();
      try (ZooKeeper client = ensemble.client(OBSERVER)) {
        assertNotNull(client.exists("/after", false));
        assertNotNull(client.exists("/before", false));
      }
      assertNull(ensemble.failure.get());
    }
  }
}
