package io.castellan.compat.zk;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.compat.harness.LeakCheck;
import io.castellan.compat.harness.Matrix;
import io.castellan.compat.harness.Ports;
import io.castellan.compat.harness.StockRelease;
import io.castellan.compat.harness.Waiting;
import io.castellan.compat.history.Workload;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.condition.EnabledIf;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests a Castellan observer with an Apache ZooKeeper observer master, and the reverse. */
@ExtendWith(LeakCheck.class)
@EnabledIf("isFullMatrix")
class ObserverMastersTest {
  private static final Duration LIMIT = Duration.ofSeconds(60);
  private static final int MASTER = 1;
  private static final int OBSERVER = 4;
  private static final int CLIENTS = 4;
  private static final int PROGRESS = 1000;

  static boolean isAsked() {
    return Matrix.isFull();
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void observerSyncsThroughObserverMasterOfOtherImplementation(
      boolean oursObserves, @TempDir Path directory) throws IOException {
    try (Members members = new Members(directory, 3, 1)) {
      members.startOurs(2, 3);
      members.awaitLeader(3);
      // All servers share one address, so only one can bind the observer master port.
      members.configure(List.of("observerMasterPort=" + Ports.free()));
      members.start(MASTER, oursObserves ? StockRelease.ZOOKEEPER_3_9_6 : null);
      members.awaitLeader(3);
      members.start(OBSERVER, oursObserves ? null : StockRelease.ZOOKEEPER_3_9_6);
      Waiting.until(
          "the observer to sync", LIMIT, () -> members.metric(MASTER, "zk_synced_observers") == 1);
      assertEquals(0, members.metric(3, "zk_synced_observers"));
      List<Integer> port = List.of(members.port(OBSERVER));
      try (Workload load = new Workload(port, CLIENTS, 0)) {
        load.awaitProgress(PROGRESS);
        members.kill(OBSERVER);
        members.write(2, "/missed-", PROGRESS);
        members.start(OBSERVER, oursObserves ? null : StockRelease.ZOOKEEPER_3_9_6);
        load.awaitProgress(PROGRESS);
        load.end();
        load.check(); // sessions may have expired while their only server was down
      }
      Waiting.until(
          "a digest at a zxid common to all servers", LIMIT, () -> Digests.agree(members.ports()));
      assertTrue(members.tree(OBSERVER).contains("missed-" + (PROGRESS - 1)));
    }
  }
}
