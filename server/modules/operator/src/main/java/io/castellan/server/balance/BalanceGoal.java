package io.castellan.server.balance;

import static io.castellan.server.text.NumberAndTimeFormatter.list;

import java.util.Collection;
import java.util.Collections;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * What a run is for.
 *
 * @param brokers those to drain, or those that the automatic balancer fills or relieves
 */
public record BalanceGoal(Kind kind, SortedSet<Integer> brokers) {
  public static final BalanceGoal REBALANCE =
      new BalanceGoal(Kind.REBALANCE, Collections.emptySortedSet());

  /** The names are stored in the cluster. */
  public enum Kind {
    REBALANCE,
    DRAIN,
    AUTO
  }

  public static BalanceGoal drain(Collection<Integer> brokers) {
    return new BalanceGoal(Kind.DRAIN, new TreeSet<>(brokers));
  }

  /** Returns the command that resumes or cancels such a run, without its options. */
  public String command() {
    return kind == Kind.DRAIN
        ? "castellan drain " + list(brokers).replace(",", "")
        : "castellan rebalance";
  }

  @Override
  public String toString() {
    return switch (kind) {
      case REBALANCE -> "rebalance";
      case DRAIN -> "drain of broker " + list(brokers);
      case AUTO -> "automatic balancing of broker " + list(brokers);
    };
  }
}
