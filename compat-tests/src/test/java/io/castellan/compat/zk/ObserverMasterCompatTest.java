package io.castellan.compat.zk;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.compat.harness.ApacheRelease;
import io.castellan.compat.harness.ProcessLeakCheck;
import io.castellan.compat.history.ZkConsistencyWorkload;
import io.castellan.testing.Await;
import io.castellan.testing.FreePorts;
import io.castellan.testing.FullMatrix;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests a Castellan observer with an Apache ZooKeeper observer master, and the reverse. */
@ExtendWith(ProcessLeakCheck.class)
@FullMatrix
class ObserverMasterCompatTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final int MASTER = 1;
  private static final int OBSERVER = 4;
  private static final int CLIENTS = 4;
  private static final int PROGRESS = 1000;

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void observerSyncsFromObserverMasterWhenOneIsCastellanAndOtherIsApache(
      boolean castellanObserves, @TempDir Path directory) throws IOException {
    try (ZkEnsemble ensemble = new ZkEnsemble(directory, 3, 1)) {
      ensemble.startCastellan(2, 3);
      ensemble.awaitLeader(3);
      // Set observerMasterPort only for the servers started from here on. All servers share one IP
      // address, so only one follower can bind that port.
      ensemble.configure(List.of("observerMasterPort=" + FreePorts.free()));
      ensemble.start(MASTER, castellanObserves ? ApacheRelease.ZOOKEEPER_3_9_6 : null);
      ensemble.awaitLeader(3);
      ensemble.start(OBSERVER, castellanObserves ? null : ApacheRelease.ZOOKEEPER_3_9_6);
      Await.until(
          "the observer to sync",
          TIMEOUT,
          () -> ensemble.metric(MASTER, "zk_synced_observers") == 1);
      assertEquals(0, ensemble.metric(3, "zk_synced_observers"));
      List<Integer> port = List.of(ensemble.port(OBSERVER));
      try (ZkConsistencyWorkload load = new ZkConsistencyWorkload(port, CLIENTS, 0)) {
        load.awaitProgress(PROGRESS);
        ensemble.kill(OBSERVER);
        ensemble.write(2, "/missed-", PROGRESS);
        ensemble.start(OBSERVER, castellanObserves ? null : ApacheRelease.ZOOKEEPER_3_9_6);
        load.awaitProgress(PROGRESS);
        load.stop();
        // Do not check for session expirations. The clients connect only to the observer, and it
        // was down for a while.
        load.check();
      }
      Await.until(
          "a digest at a zxid common to all servers",
          TIMEOUT,
          () -> DataTreeDigestComparer.agree(ensemble.ports()));
      assertTrue(ensemble.tree(OBSERVER).contains("missed-" + (PROGRESS - 1)));
    }
  }
}
