package io.castellan.server.balance;

import io.castellan.server.balance.core.PlanException;
import io.castellan.server.config.BalanceKeys;
import io.castellan.server.config.LegacyBalanceKeys;
import io.castellan.server.kafkaclient.ClusterClient;
import io.castellan.server.kafkaclient.admin.ConfigAdmin;
import java.util.Collections;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * What the cluster has recorded in the {@link BalanceKeys}.
 *
 * <p>As with transactional ids, a run with a higher epoch fences the earlier one, which checks
 * before each change. So a killed run leaves no lock to wait for. Configs have no compare-and-set,
 * so each run writes a key of its own, and all readers rank the keys alike.
 */
public final class BalanceState {
  /** For a user who may not read the state. */
  public static final BalanceState UNKNOWN = new BalanceState(Set.of());

  private static final Pattern RUN =
      Pattern.compile(
          Pattern.quote(BalanceKeys.RUN)
              + "(rebalance|drain|auto)(?:\\.brokers)?((?:\\.\\d{1,10})*+)\\.epoch\\.(\\d{1,18})\\.owner\\.(\\w+)(\\.cancelling)?");

  /** Of two that start at once, an operator wins against the automatic balancer. */
  private static final Comparator<Claim> RANK =
      Comparator.comparingLong(Claim::epoch)
          .thenComparing(claim -> claim.cancels || claim.goal.kind() != BalanceGoal.Kind.AUTO)
          .thenComparing(Claim::owner);

  /**
   * The entry of a run, or of the command that cancels it.
   *
   * @param owner a random id
   */
  record Claim(long epoch, String owner, BalanceGoal goal, boolean cancels) {
    String key() {
      return BalanceKeys.RUN
          + kind()
          + MoveRecord.formatBrokers(goal.brokers())
          + ".epoch."
          + epoch
          + ".owner."
          + owner
          + (cancels ? ".cancelling" : "");
    }

    private String kind() {
      return goal.kind().name().toLowerCase(Locale.ROOT);
    }
  }

  private final Set<String> keys;

  BalanceState(Set<String> keys) {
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
    return claims().max(RANK).orElse(null);
  }

  private Stream<Claim> claims() {
    return keys.stream().flatMap(BalanceState::parse);
  }

  private static Stream<Claim> parse(String stored) {
    return Stream.of(RUN.matcher(LegacyBalanceKeys.upgrade(stored)))
        .filter(Matcher::matches)
        .map(key ->
            new Claim(
                Long.parseLong(key.group(3)),
                key.group(4),
                new BalanceGoal(
                    BalanceGoal.Kind.valueOf(key.group(1).toUpperCase(Locale.ROOT)),
                    MoveRecord.parseBrokers(key.group(2))),
                key.group(5) != null));
  }

  Set<MoveRecord> records() {
    return keys.stream().flatMap(key -> MoveRecord.parse(key).stream()).collect(Collectors.toSet());
  }

  /** Returns whether release 0.4 has begun the unfinished run, whose moves then have no records. */
  boolean hasLegacyRun() {
    return claims().collect(Collectors.groupingBy(Claim::epoch)).values().stream()
        .anyMatch(
            epoch -> epoch.stream().allMatch(claim -> claim.owner.equals(LegacyBalanceKeys.OWNER)));
  }

  /** Fails if a run with another goal is unfinished. The automatic balancer gives way. */
  void requireFreeFor(BalanceGoal goal) {
    for (String key : keys) {
      if (BalanceKeys.isNewer(key)) {
        throw new PlanException(
            "A later release of Castellan has set "
                + key
                + " in the brokers' default config. Use that release's command.");
      }
    }
    BalanceGoal other = unfinished();
    if (other != null && !other.equals(goal) && other.kind() != BalanceGoal.Kind.AUTO) {
      throw new PlanException(
          "The %s is running or was interrupted. Finish it with %s --execute, or end it with %2$s --cancel."
              .formatted(other, other.command()));
    }
  }

  /** Fences the present run. */
  Claim take(ClusterClient client, BalanceGoal goal, boolean cancels) {
    Claim last = claim();
    String owner = HexFormat.of().toHexDigits(ThreadLocalRandom.current().nextInt());
    Claim next = new Claim(last == null ? 1 : last.epoch + 1, owner, goal, cancels);
    ConfigAdmin configs = new ConfigAdmin(client);
    configs.alterDefaults(Map.of(next.key(), BalanceKeys.VALUE));
    if (configs.defaultKeys().equals(keys)) {
      configs.alterDefaults(Map.of(next.key(), ""));
      throw new PlanException(
          "The broker that was asked has outdated metadata, as when its disk is full. Connect to another one.");
    }
    Readers readers = Readers.of(configs);
    Map<String, String> changes = fetch(client).marks(Set.of(), readers);
    if (readers.legacy) {
      changes.putAll(LegacyBalanceKeys.run(next.epoch, next.kind(), goal.brokers(), cancels));
    }
    configs.alterDefaults(changes);
    return next;
  }

  /** Records that a run and those before it have ended, and spares one that has taken its place. */
  void release(ClusterClient client, Claim own) {
    if (keys.contains(own.key())) {
      new ConfigAdmin(client)
          .alterDefaults(
              deleting(key -> parse(key).anyMatch(claim -> RANK.compare(claim, own) <= 0)));
    }
  }

  /** Marks brokers as drained. Only a run may call this. */
  void markDrained(ClusterClient client, Set<Integer> brokers) {
    ConfigAdmin configs = new ConfigAdmin(client);
    configs.alterDefaults(marks(brokers, Readers.of(configs)));
  }

  void unmarkDrained(ClusterClient client, Set<Integer> brokers) {
    new ConfigAdmin(client).alterDefaults(deletingMarks(brokers));
  }

  /**
   * Returns the changes that mark further brokers, and bring all marks into the needed forms.
   *
   * <p>A mark can stay for ever, and kafka-configs.sh before 4.0 refuses to alter a config that has
   * a hidden value. So Apache's brokers get only the form of 0.4, whose value they show. The
   * drained broker's own config is no alternative, because it cannot be read while that broker is
   * off.
   */
  private Map<String, String> marks(Set<Integer> further, Readers readers) {
    Set<Integer> brokers = new TreeSet<>(drained());
    brokers.addAll(further);
    Map<String, String> changes = deletingMarks(brokers);
    for (int id : brokers) {
      if (!readers.hideValues) {
        changes.put(BalanceKeys.DRAINED + id, BalanceKeys.VALUE);
      }
      if (readers.hideValues || readers.legacy) {
        changes.putAll(LegacyBalanceKeys.drained(id));
      }
    }
    changes
        .entrySet()
        .removeIf(change -> !change.getValue().isEmpty() && keys.contains(change.getKey()));
    return changes;
  }

  private Map<String, String> deletingMarks(Set<Integer> brokers) {
    return deleting(key -> !Collections.disjoint(BalanceKeys.drained(List.of(key)), brokers));
  }

  private Map<String, String> deleting(Predicate<String> selected) {
    Map<String, String> changes = new TreeMap<>();
    keys.stream().filter(selected).forEach(key -> changes.put(key, ""));
    return changes;
  }

  /**
   * What the running brokers are, judged by how they describe the key of the present run.
   *
   * @param legacy whether one runs release 0.4
   * @param hideValues whether one hides the values of unknown keys, as Apache Kafka does
   */
  private record Readers(boolean legacy, boolean hideValues) {
    static Readers of(ConfigAdmin configs) {
      var entries = configs.describedByEach(BalanceKeys.RUN).toList();
      return new Readers(
          entries.stream()
              .anyMatch(
                  entry -> LegacyBalanceKeys.isNeededBy(entry.value(), entry.documentation())),
          entries.stream().anyMatch(entry -> entry.value() == null));
    }
  }
}
