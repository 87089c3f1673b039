package io.castellan.server.zk;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;

import io.castellan.testing.RealTimers;
import java.nio.file.Path;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.ZooDefs.Ids;
import org.apache.zookeeper.ZooKeeper;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests learners that sync over a slow network or hang during sync. */
// javac warns because ZooKeeper.close() can throw InterruptedException.
@SuppressWarnings("try")
class SlowLearnerTest {
  private static final int NODES = 8;
  private static final int NODE_BYTES = 900_000;
  private static final int BYTES_PER_SECOND = 1_000_000;

  @TempDir Path directory;

  /**
   * The sync takes about seven seconds, while initLimit and syncLimit add up to only five. It must
   * still succeed, because those limits apply only while no data arrives.
   */
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  @Tag("slow")
  @RealTimers
  void slowSyncCompletesDespiteExceedingInitAndSyncLimits(boolean forceSnapshotSync)
      throws Exception {
    TestEnsemble unconfigured = new TestEnsemble(directory, 3, 0);
    try (BandwidthLimitingProxy proxy =
            new BandwidthLimitingProxy(unconfigured.quorumPort(2), BYTES_PER_SECOND);
        TestEnsemble ensemble =
            unconfigured
                .with("initLimit", "10")
                .with("syncLimit", "15")
                .withProperty("zookeeper.forceSnapshotSync", Boolean.toString(forceSnapshotSync))) {
      ensemble.start(1);
      ensemble.start(2);
      ensemble.awaitLeader();
      ensemble.start(3);
      assertEquals(2, ensemble.awaitLeader());
      try (ZooKeeper client = ensemble.client(3)) {
        client.create("/first", null, Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT);
      }
      ensemble.stop(3);
      try (ZooKeeper client = ensemble.client(2)) {
        for (int i = 0; i < NODES; i++) {
          client.create("/n" + i, new byte[NODE_BYTES], Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT);
        }
      }
      String syncCountMetric = forceSnapshotSync ? "snap_count" : "diff_count";
      long before = ensemble.metric(2, syncCountMetric);
      ensemble.withQuorumProxy(2, proxy.port()).start(3);
      assertEquals(2, ensemble.awaitLeader());
      assertEquals(before + 1, ensemble.metric(2, syncCountMetric));
      try (ZooKeeper client = ensemble.client(3)) {
        assertNotNull(client.exists("/n" + (NODES - 1), false));
      }
      assertNull(ensemble.failure.get());
    }
  }

  /**
   * The leader must detect the hung learner with a timeout. Socket writes would not fail for many
   * minutes, because the leader's PINGs are small and fit in the socket buffers.
   */
  @Test
  @Tag("slow")
  @RealTimers
  void leaderStopsWaitingForLearnerThatHangsAfterNewLeader() throws Exception {
    try (TestEnsemble ensemble = new TestEnsemble(directory, 2, 0);
        ScriptedZabFollower follower = new ScriptedZabFollower(ensemble, 1, 2)) {
      follower.syncUntilNewLeader();
      follower.awaitNextElection();
      assertNull(ensemble.failure.get());
    }
  }
}
