package io.castellan.server.kafka.txn.core;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.kafka.txn.core.SimulatedTxnProducer.Outcome;
import io.castellan.testing.Seeds;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Randomized simulation of transactions with injected faults. The coordinator may fail over between
 * any two log appends. An append may fail, or succeed but time out. Requests and responses may be
 * lost, repeated or delayed. Producers are fenced or exhaust their epochs, and transactions time
 * out. Successive producers of a transactional id may use different transaction protocol versions
 * (V1 or V2).
 */
class TxnCoordinatorSimulationTest {
  private static final int SEEDS = Seeds.count(100);
  private static final int STEPS = 2_000;
  private static final int IDS = 3;

  static LongStream seeds() {
    return LongStream.range(0, SEEDS);
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void everyTransactionIsAtomic(long seed) {
    runSimulation(seed, InjectedTxnCoordinatorBug.NONE);
  }

  @ParameterizedTest
  @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "NONE")
  void simulationDetectsInjectedBug(InjectedTxnCoordinatorBug injectedBug) {
    assertThrows(
        AssertionError.class,
        () -> {
          for (long seed = 0; seed < 100; seed++) {
            runSimulation(seed, injectedBug);
          }
        });
  }

  private static void runSimulation(long seed, InjectedTxnCoordinatorBug injectedBug) {
    List<String> ids = IntStream.range(0, IDS).mapToObj(number -> "id-" + number).toList();
    TxnCoordinatorSimulator simulator = new TxnCoordinatorSimulator(seed, 4, ids, injectedBug);
    List<SimulatedTxnProducer> all = new ArrayList<>();
    List<SimulatedTxnProducer> live = new ArrayList<>();
    for (int step = 0; step < STEPS; step++) {
      if (live.size() < IDS || simulator.random.nextInt(200) == 0) {
        // Start a new producer. Any earlier producer with the same transactional id keeps running
        // until it learns that it is fenced.
        int number = all.size();
        SimulatedTxnProducer next =
            new SimulatedTxnProducer(
                simulator,
                ids.get(number % IDS),
                "producer-" + number,
                simulator.random.nextInt(3) > 0);
        all.add(next);
        live.add(next);
      }
      live.get(simulator.random.nextInt(live.size())).step();
      live.removeIf(SimulatedTxnProducer::isFenced);
      simulator.step();
    }
    simulator.faultsDisabled = true;
    for (int step = 0; step < 10 * STEPS && !isFinished(simulator, live); step++) {
      live.forEach(SimulatedTxnProducer::step);
      simulator.step();
    }
    assertTrue(
        isFinished(simulator, live), () -> "transactions did not complete: " + simulator + live);
    simulator.partitions.forEach(
        (name, partition) -> assertFalse(partition.hasOpenTransaction(), name::toString));
    simulator.checkOffsets();
    int committed = 0;
    for (SimulatedTxnProducer producer : all) {
      for (String value : producer.written.keySet()) {
        committed += checkAtomicity(simulator, producer, value);
      }
    }
    assertTrue(committed > 0, "no transaction was committed");
  }

  private static boolean isFinished(
      TxnCoordinatorSimulator simulator, List<SimulatedTxnProducer> live) {
    return simulator.isIdle()
        && live.stream().allMatch(SimulatedTxnProducer::isBetweenTransactions);
  }

  /** Checks that a transaction is atomic; returns 1 if it is visible to consumers, otherwise 0. */
  private static int checkAtomicity(
      TxnCoordinatorSimulator simulator, SimulatedTxnProducer producer, String value) {
    var written = producer.written.get(value);
    var visible =
        simulator.partitions.entrySet().stream()
            .flatMap(
                e -> e.getValue().committed().stream().filter(value::equals).map(v -> e.getKey()))
            .toList();
    Outcome outcome = producer.outcomes.get(value);
    if (outcome == Outcome.COMMITTED || !visible.isEmpty()) {
      assertEquals(written, visible, value);
    }
    if (outcome == Outcome.ABORTED) {
      assertEquals(List.of(), visible, value);
    }
    return visible.isEmpty() ? 0 : 1;
  }
}
