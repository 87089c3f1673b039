package io.castellan.server.kafka.broker;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.heap.StateBudget;
import io.castellan.server.heap.StateKind;
import io.castellan.server.kafka.admin.TopicNames;
import org.junit.jupiter.api.Test;

class StatePressureTest {
  private final StateBudget budget = new StateBudget(1000);
  private final StateBudget.Account groups = budget.open(StateKind.GROUPS);
  private final StatePressure pressure = new StatePressure(budget);

  @Test
  void movesOnlyWhatWasRefusedAndOnlyToWhereAllOfItFits() {
    groups.set(950);
    assertTrue(pressure.update(0));
    assertFalse(pressure.affects(TopicNames.CONSUMER_OFFSETS));

    assertFalse(groups.admitsNew(10));
    pressure.onRoom(1, new StateBudget(1000).room());
    pressure.onRoom(2, new StateBudget(2000).room());
    assertTrue(pressure.affects(TopicNames.CONSUMER_OFFSETS));
    assertFalse(pressure.affects(TopicNames.TRANSACTION_STATE));
    assertFalse(pressure.affects("orders"));
    assertFalse(pressure.hasRoom(1));
    assertTrue(pressure.hasRoom(2));
  }

  @Test
  void roomThatTheHandoverItselfHasMadeDoesNotEndIt() {
    groups.set(950);
    pressure.update(0);
    groups.set(0);
    assertTrue(pressure.update(1));
    assertFalse(pressure.update(StatePressure.RETRY_MS));
  }

  @Test
  void endsOnceTheStateWouldFitAgain() {
    try (StateBudget.Account znodes = budget.open(StateKind.ZNODES)) {
      znodes.set(800);
      groups.set(150);
      pressure.update(0);
      groups.set(0);
      assertTrue(pressure.update(1));
    }
    assertFalse(pressure.update(2));
  }
}
