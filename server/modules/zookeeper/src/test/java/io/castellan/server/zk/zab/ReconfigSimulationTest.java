package io.castellan.server.zk.zab;

import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.simulation.FaultInjector;
import io.castellan.testing.Seeds;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Checks that the Zab invariants also hold while the ensemble is continually reconfigured. */
class ReconfigSimulationTest {
  private static final int SEEDS = Seeds.count(50);
  private static final long FAULT_PHASE_MS = 20_000;

  @ParameterizedTest
  @CsvSource({"3, 0", "3, 2", "5, 0"})
  void losesNoAcknowledgedWriteDuringReconfigs(int voters, int observers) {
    int acknowledged = 0;
    int configurations = 0;
    int handovers = 0;
    for (long seed = 1; seed <= SEEDS; seed++) {
      ZabInvariantChecker checker = run(seed, voters, observers, InjectedZabBug.NONE).checker;
      acknowledged += checker.acknowledgedCount();
      configurations += checker.configurations.size();
      handovers += checker.handovers;
    }
    assertTrue(
        acknowledged > 5 * SEEDS,
        acknowledged + " acknowledged writes: the faults allowed too little progress");
    assertTrue(configurations > 2 * SEEDS, configurations + " configs were activated, too few");
    assertTrue(handovers > SEEDS / 5, handovers + " leader handovers, too few");
  }

  /** Checks that the simulation can detect a config durability bug. */
  @Test
  void simulationDetectsInjectedBugThatSkipsConfigFsync() {
    AssertionError found = null;
    for (long seed = 1; seed <= 1000 && found == null; seed++) {
      try {
        run(seed, 3, 0, InjectedZabBug.SKIPS_CONFIG_FSYNC);
      } catch (AssertionError e) {
        found = e;
      }
    }
    assertNotNull(found, "no seed detected the lost config");
  }

  private static SimulatedEnsemble run(
      long seed, int voters, int observers, InjectedZabBug injectedBug) {
    SimulatedEnsemble cluster = new SimulatedEnsemble(seed, voters, observers, injectedBug, true);
    FaultInjector faultInjector = cluster.faultInjector();
    cluster.startAll();
    faultInjector.start();
    cluster.simulation.runFor(FAULT_PHASE_MS);
    faultInjector.stop();
    cluster.awaitConvergence();
    return cluster;
  }
}
