package io.castellan.server.zk.heap;

import io.castellan.server.heap.StateBudget;
import io.castellan.server.heap.StateKind;
import java.util.function.Supplier;

/**
 * Decides whether one kind of state may grow. Owned by the ensemble lane.
 *
 * <p>The higher priorities have a small allowance beyond the last size that the budget admitted.
 * They need it when a flood has taken the budget's own margin, or the data was over the budget at
 * startup.
 */
public final class StateGate {
  private static final int EXISTING_ALLOWANCE_DIVISOR = 128;
  private static final int KAFKA_ALLOWANCE_DIVISOR = 32;

  private final StateBudget budget;
  private final StateKind kind;
  private long admittedSize = Long.MAX_VALUE;

  public StateGate(StateBudget budget, StateKind kind) {
    this.budget = budget;
    this.kind = kind;
  }

  /**
   * Returns whether the state may grow.
   *
   * @param counted the size that the budget knows of
   * @param wanted the size with this request and those in flight
   * @param priority evaluated only when room is short
   */
  public boolean admits(long counted, long wanted, Supplier<Priority> priority) {
    admittedSize = Math.min(admittedSize, counted);
    long bytes = wanted - counted;
    if (budget.used() + bytes >= budget.limit() * StateBudget.WARNING_SHARE) {
      Priority level = priority.get();
      if (level != Priority.NEW && wanted - admittedSize <= allowance(level)) {
        return true;
      }
      if (!(level == Priority.NEW
          ? budget.admitsNew(kind, bytes)
          : budget.admitsGrowth(kind, bytes))) {
        return false;
      }
    }
    if (bytes > 0) {
      admittedSize = wanted;
    }
    return true;
  }

  private long allowance(Priority level) {
    return budget.limit()
        / (level == Priority.KAFKA ? KAFKA_ALLOWANCE_DIVISOR : EXISTING_ALLOWANCE_DIVISOR);
  }
}
