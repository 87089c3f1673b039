package io.castellan.server.zk;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.tls.TestKeyStoreGenerator;
import io.castellan.testing.Await;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.ZooDefs.Ids;
import org.apache.zookeeper.ZooKeeper;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the ensemble options for hierarchical quorums, leaderServes and quorum TLS certificate
 * reloading.
 */
// javac warns because ZooKeeper.close() can throw InterruptedException.
@SuppressWarnings("try")
class ZkQuorumConfigOptionsTest {
  @TempDir Path directory;

  private static void write(TestEnsemble ensemble, long serverId, String path) throws Exception {
    try (ZooKeeper client = ensemble.client(serverId)) {
      client.create(path, null, Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT);
    }
  }

  /**
   * With hierarchical quorums, two of five servers form a quorum if each of them holds the majority
   * of the weight in its group.
   */
  @Test
  void hierarchicalQuorumUsesGroupsAndWeights() throws Exception {
    try (TestEnsemble ensemble =
        new TestEnsemble(directory, 5, 0)
            .with("group.1", "1:2:3")
            .with("group.2", "4:5")
            .with("weight.1", "3")
            .with("weight.4", "0")
            .with("weight.5", "1")) {
      ensemble.start(1);
      ensemble.start(5);
      assertEquals(5, ensemble.awaitLeader());
      write(ensemble, 1, "/two-of-five");

      ensemble.start(2);
      ensemble.start(3);
      ensemble.start(4);
      ensemble.awaitLeader();
      ensemble.stop(5);
      Await.strictly("the remaining servers to have no leader", () -> ensemble.leader() == 0);
      ensemble.start(5);
      ensemble.awaitLeader();
      write(ensemble, 4, "/again");
      assertNull(ensemble.failure.get());
    }
  }

  @Test
  void leaderWithLeaderServesOffRespondsOnlyToAdminCommands() throws Exception {
    try (TestEnsemble ensemble =
        new TestEnsemble(directory, 2, 0)
            .with("leaderServes", "no")
            .with("admin.enableServer", "true")
            .with("admin.serverAddress", "127.0.0.1")
            .with("admin.serverPort", "0")) {
      ensemble.startAll();
      Await.strictly("server 1 to become a follower", () -> ensemble.mode(1).equals("follower"));
      write(ensemble, 1, "/through-the-follower");

      assertTrue(ensemble.fourLetterWord(2, "srvr").contains("not currently serving requests"));
      String leader = ensemble.adminCommand(2, "leader");
      assertTrue(leader.contains("\"is_leader\" : true"), leader);
      String view = ensemble.adminCommand(2, "voting_view");
      assertTrue(view.contains("\"current_config\""), view);
      assertNull(ensemble.failure.get());
    }
  }

  /** Replaced key store files take effect without a restart. */
  @Test
  void reloadsQuorumCertificatesWithoutRestart() throws Exception {
    Path keys = directory.resolve("keys.p12");
    TestKeyStoreGenerator.make(keys, "CN=first", "ip:127.0.0.1");
    try (TestEnsemble ensemble =
        new TestEnsemble(directory, 3, 0)
            .with("sslQuorum", "true")
            .with("sslQuorumReloadCertFiles", "true")
            .with("ssl.quorum.keyStore.location", keys.toString())
            .with("ssl.quorum.keyStore.password", TestKeyStoreGenerator.PASSWORD)
            .with("ssl.quorum.trustStore.location", keys.toString())
            .with("ssl.quorum.trustStore.password", TestKeyStoreGenerator.PASSWORD)) {
      ensemble.start(1);
      ensemble.start(2);
      assertEquals(2, ensemble.awaitLeader());

      Path next =
          TestKeyStoreGenerator.make(directory.resolve("next.p12"), "CN=second", "ip:127.0.0.1");
      Files.move(next, keys, StandardCopyOption.REPLACE_EXISTING);
      ensemble.start(3);
      ensemble.awaitLeader();
      write(ensemble, 3, "/with-the-second");
      assertNull(ensemble.failure.get());
    }
  }
}
