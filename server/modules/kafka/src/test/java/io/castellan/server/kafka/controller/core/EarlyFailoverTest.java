package io.castellan.server.kafka.controller.core;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.kafka.controller.core.EarlyFailover.Outcome;
import io.castellan.server.kafka.metadata.BrokerImage;
import io.castellan.server.simulation.DiscreteEventSimulation;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class EarlyFailoverTest {
  /** Two of these, one for the controller and one for its partitions, fit a tenth of a session. */
  private static final int VERDICT_MS = 200;

  private final DiscreteEventSimulation sim = new DiscreteEventSimulation(1);
  private final Map<Integer, Outcome> failing = new HashMap<>();
  private final Set<Integer> connected = new HashSet<>();
  private final List<Integer> down = new ArrayList<>();
  private int probes;

  private final EarlyFailover.Network network =
      new EarlyFailover.Network() {
        @Override
        public void probe(BrokerImage broker, Consumer<Outcome> done) {
          probes++;
          Outcome outcome = failing.getOrDefault(broker.id(), Outcome.CONNECTED);
          sim.after(outcome == Outcome.UNKNOWN ? 2000 : 2, () -> done.accept(outcome));
        }

        @Override
        public boolean hasConnectionFrom(int broker) {
          return connected.contains(broker);
        }

        @Override
        public void schedule(long delayMs, Runnable task) {
          sim.after(delayMs, task);
        }
      };

  private EarlyFailover failover = new EarlyFailover(true, network, dead -> down.add(dead.id()));

  private void setPeers(int count, long epoch) {
    failover.setPeers(
        IntStream.rangeClosed(1, count)
            .mapToObj(id -> new BrokerImage(id, epoch, List.of(), null))
            .toList());
  }

  private void refuse(int broker) {
    failing.put(broker, Outcome.REFUSED);
    failover.suspect(broker);
  }

  @ParameterizedTest
  @CsvSource({
    "1, 1, 0, 1",
    "2, 1, 0, 1",
    "2, 2, 0, 0",
    "2, 1, 1, 0",
    "3, 2, 0, 2",
    "4, 2, 0, 2",
    "4, 1, 1, 1",
    "4, 3, 0, 0",
    "4, 2, 1, 0"
  })
  void actsOnlyWhileItReachesHalfOfTheNodes(int peers, int refusing, int silent, int expected) {
    setPeers(peers, 1);
    IntStream.range(0, silent).forEach(i -> failing.put(peers - i, Outcome.UNKNOWN));
    IntStream.rangeClosed(1, refusing).forEach(id -> failing.put(id, Outcome.REFUSED));
    IntStream.rangeClosed(1, refusing).forEach(failover::suspect);
    sim.runFor(VERDICT_MS);
    assertEquals(expected, down.size());
    sim.runFor(60_000);
    assertEquals(expected, down.size());
  }

  @Test
  void aBrokerIsRunningUntilItsOwnConnectionCloses() {
    setPeers(2, 1);
    connected.add(1);
    refuse(1);
    sim.runFor(60_000);
    assertEquals(List.of(), down);
    connected.clear();
    sim.runFor(1000 + VERDICT_MS);
    assertEquals(List.of(1), down);
  }

  /** A proxy in front of all brokers restarts, and the second link returns before the first. */
  @Test
  void noBrokerIsBlamedWheneverThisNodesOwnFaultEnds() {
    setPeers(2, 1);
    for (int faultMs = 0; faultMs < 2500; faultMs++) {
      refuse(1);
      refuse(2);
      sim.runFor(faultMs);
      failing.remove(2);
      sim.runFor(faultMs < VERDICT_MS ? 0 : 900);
      failing.remove(1);
      sim.runFor(5000);
      assertEquals(List.of(), down, "after " + faultMs + " ms");
    }
  }

  @Test
  void aBrokerThatDiedDuringThisNodesFaultIsFoundAfterIt() {
    setPeers(2, 1);
    refuse(1);
    refuse(2);
    sim.runFor(5000);
    failing.remove(2);
    sim.runFor(3000 + VERDICT_MS);
    assertEquals(List.of(1), down);
  }

  @Test
  void brokersThatDieOneAfterTheOtherAreEachReportedOnce() {
    setPeers(2, 1);
    for (int broker : List.of(1, 1, 2, 1)) {
      refuse(broker);
      sim.runFor(VERDICT_MS);
    }
    assertEquals(List.of(1, 2), down);
    assertTrue(failover.clear(1));
    assertFalse(failover.clear(1));
  }

  @Test
  void refusalsOfAnEarlierEpochDoNotCount() {
    setPeers(2, 1);
    refuse(1);
    sim.runFor(VERDICT_MS / 2);
    setPeers(2, 2);
    sim.runFor(60_000);
    assertEquals(List.of(), down);
  }

  @Test
  void aPortThatClosesAfterTheConnectionIsNoticed() {
    setPeers(2, 1);
    failover.suspect(1);
    sim.runFor(VERDICT_MS);
    failing.put(1, Outcome.REFUSED);
    sim.runFor(2 * VERDICT_MS);
    assertEquals(List.of(1), down);
  }

  @Test
  void probesNothingWhenItIsTurnedOff() {
    failover = new EarlyFailover(false, network, dead -> down.add(dead.id()));
    setPeers(2, 1);
    refuse(1);
    sim.runFor(60_000);
    assertEquals(0, probes);
  }
}
