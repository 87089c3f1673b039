package io.castellan.compat.zk;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.compat.harness.ProcessLeakCheck;
import io.castellan.compat.harness.RealProcesses;
import io.castellan.compat.history.ZkConsistencyWorkload;
import io.castellan.testing.Await;
import io.castellan.testing.CompatibilityMatrix;
import io.castellan.testing.RealTimers;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs clients against an ensemble whose servers are killed, partitioned and paused. Writes must be
 * linearizable, and no session may see its state go backwards.
 */
@ExtendWith(ProcessLeakCheck.class)
@RealTimers
@RealProcesses("SIGKILL and SIGSTOP")
class ZkLinearizabilityTest {
  private static final Duration FULL_RUN_DURATION = Duration.ofMinutes(5);
  private static final int SERVERS = 3;
  private static final int CLIENTS = 8;
  private static final int PAUSE_MICROS = 1000;
  private static final int PROGRESS = 100;

  private final Random random = new Random();

  /** The injected faults. Clients keep writing during most of them and after each one. */
  private enum Fault {
    LEADER_PARTITIONED,
    LEADER_PAUSED,
    ONE_KILLED,
    ALL_KILLED
  }

  @Test
  void writesAreLinearizableUnderKillsPartitionsAndPauses(@TempDir Path directory) {
    long untilNanos = System.nanoTime() + FULL_RUN_DURATION.toNanos();
    try (ZkEnsemble ensemble =
        new ZkEnsemble(directory, SERVERS, 0, "tickTime=500", "syncLimit=4")) {
      ZkLinks links = ensemble.proxyEveryLink();
      ensemble.start(ensemble.ids(), null);
      try (ZkConsistencyWorkload load =
          new ZkConsistencyWorkload(ensemble.ports(), CLIENTS, PAUSE_MICROS)) {
        load.awaitProgress(PROGRESS);
        int faults = 0;
        do {
          for (Fault fault : Fault.values()) {
            inject(fault, ensemble, links, load);
            load.awaitProgress(PROGRESS);
            faults++;
          }
        } while (CompatibilityMatrix.isFull() && System.nanoTime() < untilNanos);
        load.stop();
        load.check();
        assertTrue(load.acknowledged() >= (long) faults * PROGRESS);
      }
    }
  }

  private void inject(Fault fault, ZkEnsemble ensemble, ZkLinks links, ZkConsistencyWorkload load) {
    int leader = awaitOnlyLeader(ensemble);
    switch (fault) {
      case LEADER_PARTITIONED -> {
        // The isolated leader keeps serving for a while, and its responses must still be correct.
        links.isolate(List.of(leader));
        load.awaitProgress(PROGRESS);
        links.restore();
      }
      case LEADER_PAUSED -> {
        // While the leader is paused, writes stall until syncLimit passes and the followers elect a
        // new leader. The old leader is then resumed. It still believes that it is the leader, and
        // it has unanswered requests.
        ensemble.server(leader).pause();
        load.awaitProgress(PROGRESS);
        ensemble.server(leader).resume();
      }
      case ONE_KILLED -> {
        int id = 1 + random.nextInt(SERVERS);
        ensemble.kill(id);
        load.awaitProgress(PROGRESS);
        ensemble.startCastellan(id);
      }
      case ALL_KILLED -> {
        ensemble.ids().forEach(ensemble::kill);
        ensemble.start(ensemble.ids(), null);
      }
    }
  }

  private static int awaitOnlyLeader(ZkEnsemble ensemble) {
    List<Integer> leaders = new ArrayList<>();
    Await.until(
        "exactly one leader",
        Duration.ofSeconds(60),
        () -> {
          leaders.clear();
          leaders.addAll(ensemble.leaders());
          return leaders.size() == 1;
        });
    return leaders.get(0);
  }
}
