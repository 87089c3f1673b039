package io.castellan.server.zk.ensemble;

import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.simulation.Nemesis;
import java.util.EnumMap;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

class ZabSimulationTest {
  private static final int SEEDS = Integer.getInteger("castellan.simulation.seeds", 50);
  private static final long TROUBLE_MS = 20_000;

  @ParameterizedTest
  @CsvSource({"3, 0", "3, 1", "5, 0", "5, 2", "1, 1"})
  void losesNoAcknowledgedWriteUnderRandomFaults(int voters, int observers) {
    int acknowledged = 0;
    int epochs = 0;
    for (long seed = 1; seed <= SEEDS; seed++) {
      ZabWorld world = run(seed, voters, observers, Mutation.NONE);
      acknowledged += world.ledger.acknowledgedCount();
      epochs += world.ledger.epochCount();
    }
    assertTrue(
        acknowledged > 10 * SEEDS,
        acknowledged + " acknowledged writes: the faults allowed too little progress");
    assertTrue(epochs > SEEDS, epochs + " epochs: the faults caused too few elections");
  }

  @Test
  void simulationCoversDiffTruncAndSnapSync() {
    Map<SyncPlan.Kind, Integer> syncs = new EnumMap<>(SyncPlan.Kind.class);
    int fromDisk = 0;
    int ledByFollowers = 0;
    for (long seed = 1; seed <= SEEDS; seed++) {
      ZabLedger ledger = run(seed, 3, 1, Mutation.NONE).ledger;
      ledger.syncs.forEach((kind, count) -> syncs.merge(kind, count, Integer::sum));
      fromDisk += ledger.fromDisk;
      ledByFollowers += ledger.ledByFollowers;
    }
    assertTrue(fromDisk > 0, "no learner was synced from the transaction log");
    assertTrue(ledByFollowers > 0, "no observer connected to an observer master");
    for (SyncPlan.Kind kind : SyncPlan.Kind.values()) {
      assertTrue(syncs.getOrDefault(kind, 0) > 0, () -> kind + " sync never happened: " + syncs);
    }
  }

  /** Checks the simulation itself: for every injected bug, some seed must violate an invariant. */
  @ParameterizedTest
  @EnumSource(
      mode = EnumSource.Mode.EXCLUDE,
      names = {"NONE", "SKIPS_CONFIG_FSYNC"}) // that bug needs reconfigs
  void detectsEveryInjectedBug(Mutation mutation) {
    AssertionError found = null;
    for (long seed = 1; seed <= 5L * SEEDS && found == null; seed++) {
      try {
        run(seed, 3, 1, mutation);
      } catch (AssertionError e) {
        found = e;
      }
    }
    assertNotNull(found, () -> mutation + " was not detected");
  }

  private static ZabWorld run(long seed, int voters, int observers, Mutation mutation) {
    ZabWorld world = new ZabWorld(seed, voters, observers, mutation);
    Nemesis nemesis = world.nemesis();
    world.startAll();
    nemesis.start();
    world.simulation.runFor(TROUBLE_MS);
    nemesis.end();
    world.awaitAgreement();
    return world;
  }
}
