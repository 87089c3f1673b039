package io.castellan.server.zk.zab;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.simulation.FaultInjector;
import io.castellan.server.simulation.SimulatedHost;
import io.castellan.testing.Seeds;
import java.util.EnumMap;
import java.util.Map;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

class ZabSimulationTest {
  private static final int SEEDS = Seeds.count(50);
  private static final long FAULT_PHASE_MS = 20_000;

  @ParameterizedTest
  @CsvSource({"3, 0", "3, 1", "5, 0", "5, 2", "1, 1"})
  void losesNoAcknowledgedWriteUnderRandomFaults(int voters, int observers) {
    int acknowledged = 0;
    int epochs = 0;
    for (long seed = 1; seed <= SEEDS; seed++) {
      SimulatedEnsemble cluster = run(seed, voters, observers, InjectedZabBug.NONE);
      acknowledged += cluster.checker.acknowledgedCount();
      epochs += cluster.checker.epochCount();
    }
    assertTrue(
        acknowledged > 10 * SEEDS,
        acknowledged + " acknowledged writes: the faults allowed too little progress");
    assertTrue(epochs > SEEDS, epochs + " epochs: the faults caused too few elections");
  }

  /** No leader lacks an acknowledged write, however many logs are lost. A minority also heals. */
  @ParameterizedTest
  @CsvSource({"3, true", "5, true", "2, false", "3, false", "5, false"})
  void lostLogsCostNoAcknowledgedWrite(int voters, boolean keepsQuorum) {
    int lostLogs = 0;
    for (long seed = 1; seed <= SEEDS; seed++) {
      SimulatedEnsemble cluster = new SimulatedEnsemble(seed, voters, 0, InjectedZabBug.NONE);
      cluster.startAll();
      cluster.loseLogs(keepsQuorum);
      injectFaults(cluster);
      if (keepsQuorum) {
        cluster.awaitConvergence();
      }
      lostLogs += cluster.checker.lostLogs;
    }
    assertTrue(lostLogs > SEEDS / 2, lostLogs + " lost logs");
  }

  @ParameterizedTest
  @ValueSource(ints = {3, 5})
  void leaderRecoversAllFollowersThatCrashAndLoseTheirLogs(int voters) {
    for (long seed = 1; seed <= SEEDS; seed++) {
      SimulatedEnsemble cluster = new SimulatedEnsemble(seed, voters, 0, InjectedZabBug.NONE);
      cluster.startAll();
      cluster.loseFollowersLogs();
      cluster.awaitConvergence();
    }
  }

  /** The followers may have committed what the leader had not logged, so they must not elect it. */
  @Test
  void leaderThatCrashesTooIsNotTrusted() {
    long[] critical =
        LongStream.rangeClosed(1, 250)
            .filter(seed -> losesWriteAfterCrash(seed, InjectedZabBug.CLAIMS_EPOCH_AFTER_CRASH))
            .limit(3)
            .toArray();
    assertTrue(critical.length > 0, "no leader lacked a committed write");
    for (long seed : critical) {
      assertFalse(losesWriteAfterCrash(seed, InjectedZabBug.NONE), "seed " + seed);
    }
  }

  private static boolean losesWriteAfterCrash(long seed, InjectedZabBug injectedBug) {
    SimulatedEnsemble cluster = new SimulatedEnsemble(seed, 3, 0, injectedBug);
    cluster.startAll();
    SimulatedHost leader = cluster.loseFollowersLogs().host;
    leader.crash();
    leader.start();
    try {
      cluster.simulation.runFor(10_000);
      return false;
    } catch (AssertionError e) {
      return true;
    }
  }

  @ParameterizedTest
  @CsvSource({"3, 1", "5, 0"})
  void restoreReachesAllServersOrNone(int voters, int observers) {
    int restores = 0;
    // Too few histories may have hardly any restore that succeeds.
    for (long seed = 1; seed <= Math.max(SEEDS, 20); seed++) {
      SimulatedEnsemble cluster =
          new SimulatedEnsemble(seed, voters, observers, InjectedZabBug.NONE);
      cluster.startWithRestores();
      if (seed % 2 == 0) {
        cluster.loseLogs(true);
      }
      injectFaults(cluster);
      cluster.awaitConvergence();
      restores += cluster.checker.restores;
    }
    assertTrue(restores > SEEDS / 2, restores + " restores");
  }

  @Test
  void simulationCoversDiffTruncAndSnapSync() {
    Map<LearnerSyncPlan.Kind, Integer> syncs = new EnumMap<>(LearnerSyncPlan.Kind.class);
    int txnLogSyncs = 0;
    int observerMasterConnections = 0;
    for (long seed = 1; seed <= SEEDS; seed++) {
      ZabInvariantChecker checker = run(seed, 3, 1, InjectedZabBug.NONE).checker;
      checker.syncs.forEach((kind, count) -> syncs.merge(kind, count, Integer::sum));
      txnLogSyncs += checker.txnLogSyncs;
      observerMasterConnections += checker.observerMasterConnections;
    }
    assertTrue(txnLogSyncs > 0, "no learner was synced from the transaction log");
    assertTrue(observerMasterConnections > 0, "no observer connected to an observer master");
    for (LearnerSyncPlan.Kind kind : LearnerSyncPlan.Kind.values()) {
      assertTrue(syncs.getOrDefault(kind, 0) > 0, () -> kind + " sync never happened: " + syncs);
    }
  }

  /** Checks the simulation itself: for every injected bug, some seed must violate an invariant. */
  @ParameterizedTest
  @EnumSource(
      mode = EnumSource.Mode.EXCLUDE,
      // SKIPS_CONFIG_FSYNC shows only during a reconfig, so ReconfigSimulationTest tests it
      // instead.
      // The last one needs the accident of leaderThatCrashesTooIsNotTrusted.
      names = {"NONE", "SKIPS_CONFIG_FSYNC", "CLAIMS_EPOCH_AFTER_CRASH"})
  void detectsEveryInjectedBug(InjectedZabBug injectedBug) {
    AssertionError found = null;
    for (long seed = 1; seed <= 250 && found == null; seed++) {
      try {
        run(seed, 3, 1, injectedBug);
      } catch (AssertionError e) {
        found = e;
      }
    }
    assertNotNull(found, () -> injectedBug + " was not detected");
  }

  private static SimulatedEnsemble run(
      long seed, int voters, int observers, InjectedZabBug injectedBug) {
    SimulatedEnsemble cluster = new SimulatedEnsemble(seed, voters, observers, injectedBug);
    cluster.startAll();
    if (injectedBug == InjectedZabBug.VOTES_WITHOUT_ITS_LOG) {
      cluster.loseLogs(true);
    }
    injectFaults(cluster);
    cluster.awaitConvergence();
    return cluster;
  }

  private static void injectFaults(SimulatedEnsemble cluster) {
    FaultInjector faultInjector = cluster.faultInjector();
    faultInjector.start();
    cluster.simulation.runFor(FAULT_PHASE_MS);
    faultInjector.stop();
  }
}
