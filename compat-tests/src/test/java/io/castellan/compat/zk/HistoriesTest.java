package io.castellan.compat.zk;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.compat.harness.LeakCheck;
import io.castellan.compat.harness.Matrix;
import io.castellan.compat.history.Workload;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs clients against an ensemble whose servers are killed, partitioned and paused. Writes must be
 * linearizable, and no session may see its state go backwards.
 */
@ExtendWith(LeakCheck.class)
class HistoriesTest {
  private static final Duration FULL = Duration.ofMinutes(5);
  private static final int SERVERS = 3;
  private static final int CLIENTS = 8;
  private static final int PAUSE_MICROS = 1000;
  private static final int PROGRESS = 100;

  private final Random random = new Random();

  /** The injected faults. Clients keep writing during most of them and after each one. */
  private enum Fault {
    LEADER_CUT_OFF,
    LEADER_HELD_STILL,
    ONE_KILLED,
    ALL_KILLED
  }

  @Test
  void writesAreLinearizableUnderKillsPartitionsAndPauses(@TempDir Path directory) {
    long untilNanos = System.nanoTime() + FULL.toNanos();
    try (PartitionedEnsemble ensemble = new PartitionedEnsemble(directory, SERVERS)) {
      ensemble.startAll();
      try (Workload load = new Workload(ensemble.clientPorts(), CLIENTS, PAUSE_MICROS)) {
        load.awaitProgress(PROGRESS);
        int faults = 0;
        do {
          for (Fault fault : Fault.values()) {
            ensemble.awaitLeader();
            strike(fault, ensemble, load);
            load.awaitProgress(PROGRESS);
            faults++;
          }
        } while (Matrix.isFull() && System.nanoTime() < untilNanos);
        load.end();
        load.check();
        assertTrue(load.acknowledged() >= (long) faults * PROGRESS);
      }
    }
  }

  private void strike(Fault fault, PartitionedEnsemble ensemble, Workload load) {
    int leader = ensemble.leaders().get(0);
    switch (fault) {
      case LEADER_CUT_OFF -> {
        // The isolated leader keeps serving for a while, and its responses must still be correct.
        ensemble.isolate(List.of(leader));
        load.awaitProgress(PROGRESS);
        ensemble.mendAll();
      }
      case LEADER_HELD_STILL -> {
        // Progress resumes only after syncLimit. The old leader then wakes up still believing that
        // it leads, with requests that it has read but not answered.
        ensemble.pause(leader);
        load.awaitProgress(PROGRESS);
        ensemble.resume(leader);
      }
      case ONE_KILLED -> {
        int id = 1 + random.nextInt(SERVERS);
        ensemble.kill(id);
        load.awaitProgress(PROGRESS);
        ensemble.start(id);
      }
      case ALL_KILLED -> {
        for (int id = 1; id <= SERVERS; id++) {
          ensemble.kill(id);
        }
        ensemble.startAll();
      }
    }
  }
}
