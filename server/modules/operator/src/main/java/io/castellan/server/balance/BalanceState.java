package io.castellan.server.balance;

import io.castellan.server.balance.core.PlanException;
import io.castellan.server.config.BalanceKeys;
import io.castellan.server.kafkaclient.ClusterClient;
import java.util.Comparator;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ThreadLocalRandom;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * What the cluster has recorded in the {@link BalanceKeys}.
 *
 * <p>As with transactional ids, a run with a higher epoch fences the earlier one, which checks
 * before each change. So a killed run leaves no lock to wait for.
 */
public final class BalanceState {
  /** For a user who may not read the state. */
  public static final BalanceState UNKNOWN = new BalanceState(Set.of());

  private static final Pattern RUN =
      Pattern.compile(
          Pattern.quote(BalanceKeys.RUN)
              + "(\\d{1,18})\\.(rebalance|drain|auto)((?:\\.\\d{1,10})*+)(\\.cancel)?");

  private static final int MAX_STEP = 1_000_000;

  /** The entry of a run, or of the command that cancels it. */
  record Claim(long epoch, BalanceGoal goal, boolean cancels) {
    String key() {
      return BalanceKeys.RUN
          + epoch
          + "."
          + goal.kind().name().toLowerCase(Locale.ROOT)
          + goal.brokers().stream().map(id -> "." + id).collect(Collectors.joining())
          + (cancels ? ".cancel" : "");
    }
  }

  private final Set<String> keys;

  private BalanceState(Set<String> keys) {
    this.keys = keys;
  }

  public static BalanceState fetch(ClusterClient client) {
    return new BalanceState(new ConfigAdmin(client).defaultKeys());
  }

  /** Returns the brokers that get no replicas, because a drain has emptied them. */
  public Set<Integer> drained() {
    return BalanceKeys.drained(keys);
  }

  /** Returns the goal of the run that is in progress or was interrupted, if there is one. */
  public @Nullable BalanceGoal unfinished() {
    Claim claim = claim();
    return claim == null ? null : claim.goal;
  }

  @Nullable Claim claim() {
    return claims().max(Comparator.comparingLong(Claim::epoch)).orElse(null);
  }

  private Stream<Claim> claims() {
    return keys.stream().map(RUN::matcher).filter(Matcher::matches).map(BalanceState::parse);
  }

  private static Claim parse(Matcher key) {
    SortedSet<Integer> brokers = new TreeSet<>();
    Stream.of(key.group(3).split("\\."))
        .skip(1)
        .forEach(id -> brokers.add((int) Long.parseLong(id)));
    return new Claim(
        Long.parseLong(key.group(1)),
        new BalanceGoal(BalanceGoal.Kind.valueOf(key.group(2).toUpperCase(Locale.ROOT)), brokers),
        key.group(4) != null);
  }

  /** Fails if a run with another goal is unfinished. The automatic balancer gives way. */
  void requireFreeFor(BalanceGoal goal) {
    BalanceGoal other = unfinished();
    if (other != null && !other.equals(goal) && other.kind() != BalanceGoal.Kind.AUTO) {
      throw new PlanException(
          "The %s is running or was interrupted. Finish it with %s --execute, or end it with %2$s --cancel."
              .formatted(other, other.command()));
    }
  }

  /**
   * Fences the present run. The epoch's step is random, so that two at once get different ones, and
   * larger for an operator than for the automatic balancer.
   */
  Claim take(ClusterClient client, BalanceGoal goal, boolean cancels) {
    Claim last = claim();
    int step =
        ThreadLocalRandom.current().nextInt(1, MAX_STEP)
            + (goal.kind() == BalanceGoal.Kind.AUTO ? 0 : MAX_STEP);
    Claim next = new Claim((last == null ? 0 : last.epoch) + step, goal, cancels);
    ConfigAdmin configs = new ConfigAdmin(client);
    configs.alterDefaults(Map.of(next.key(), "true"));
    if (configs.defaultKeys().equals(keys)) {
      configs.alterDefaults(Map.of(next.key(), ""));
      throw new PlanException(
          "The broker that was asked has outdated metadata, as when its disk is full. Connect to another one.");
    }
    return next;
  }

  /** Records that a run and those before it have ended, and spares one that has taken its place. */
  void release(ClusterClient client, Claim own) {
    if (keys.contains(own.key())) {
      new ConfigAdmin(client)
          .alterDefaults(
              claims()
                  .filter(claim -> claim.epoch <= own.epoch)
                  .collect(Collectors.toMap(Claim::key, claim -> "")));
    }
  }

  /** Adds or removes brokers' marks. */
  public static void setDrained(ClusterClient client, Set<Integer> brokers, boolean drained) {
    Map<String, String> marks = new TreeMap<>();
    brokers.forEach(
        id -> marks.put(BalanceKeys.drainedKey(id), drained ? BalanceKeys.DRAINED_VALUE : ""));
    new ConfigAdmin(client).alterDefaults(marks);
  }
}
