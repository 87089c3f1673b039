package io.castellan.server.heap;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.heap.StateBudget.Account;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;

class LoadGuardTest {
  private static final int MIB = 1 << 20;

  private final StateBudget budget = new StateBudget(10 * MIB);

  @Test
  void endsTheLoadOnlyWhenTheHeapIsFullAndNamesAHeapForAllData() {
    AtomicBoolean full = new AtomicBoolean(true);
    LoadGuard guard = new LoadGuard(budget, () -> 30 * MIB, full::get);
    Account groups = budget.open(StateKind.GROUPS);

    groups.set(9 * MIB);
    guard.onRecord(MIB);
    full.set(false);
    groups.set(20 * MIB);
    guard.onRecord(MIB);
    full.set(true);
    groups.set(30 * MIB);

    String message =
        String.valueOf(
            assertThrows(LoadGuard.HeapTooSmall.class, () -> guard.onRecord(MIB)).getMessage());
    assertTrue(
        message.endsWith("groups. Start with -Xmx" + StateBudget.heapMibFor(300 * MIB) + "m"),
        message);
  }

  @Test
  void closedScopeReturnsTheBytesOfItsOpenAccounts() {
    StateBudget.Scope scope = budget.scope();
    Account groups = scope.open(StateKind.GROUPS);
    groups.set(MIB);
    budget.open(StateKind.GROUPS).set(5);
    scope.close();
    groups.close();

    assertEquals(5, budget.used());
  }
}
