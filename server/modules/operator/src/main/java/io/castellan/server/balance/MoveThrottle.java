package io.castellan.server.balance;

import io.castellan.server.balance.core.Move;
import io.castellan.server.balance.core.ThrottledReplicas;
import io.castellan.server.config.BalanceKeys;
import io.castellan.server.kafkaclient.ClusterClient;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * A run's replication throttle (KIP-73). It neither replaces nor removes what others have set: a
 * rate is ours only while the broker also has its {@link #OWNED} key, which the same request sets.
 */
public final class MoveThrottle {
  public static final List<String> RATE_KEYS =
      List.of("leader.replication.throttled.rate", "follower.replication.throttled.rate");
  public static final List<String> REPLICA_KEYS =
      List.of("leader.replication.throttled.replicas", "follower.replication.throttled.replicas");

  /** The rate that stands for no throttle. */
  public static final long NONE = Long.MAX_VALUE;

  private static final String OWNED = BalanceKeys.PREFIX + "owns.";

  private final ClusterClient client;
  private final ConfigAdmin configs;

  /** The topics that may have entries of ours, or null until all have been read once. */
  private @Nullable Set<String> listed;

  public MoveThrottle(ClusterClient client) {
    this.client = client;
    this.configs = new ConfigAdmin(client);
  }

  /** Sets our rate on the live brokers, and returns those that keep another's instead. */
  public Set<Integer> setRate(long bytesPerSecond) {
    Set<Integer> foreign = new TreeSet<>();
    Set<String> defaults = configs.defaultKeys();
    configs
        .brokerKeys()
        .forEach(
            (id, keys) -> {
              Map<String, String> values = new TreeMap<>();
              for (String key : RATE_KEYS) {
                boolean owned = keys.contains(OWNED + key);
                if (!owned && (keys.contains(key) || defaults.contains(key))) {
                  foreign.add(id);
                } else if (owned || bytesPerSecond != NONE) {
                  values.put(key, bytesPerSecond == NONE ? "" : Long.toString(bytesPerSecond));
                  values.put(OWNED + key, bytesPerSecond == NONE ? "" : "true");
                }
              }
              if (!values.isEmpty()) {
                configs.alter(id, values);
              }
            });
    return foreign;
  }

  /** Sets our rate again where it was deleted, as kafka-reassign-partitions.sh --verify does. */
  void restoreRate(long bytesPerSecond) {
    if (configs.brokerKeys().values().stream()
        .anyMatch(
            keys ->
                RATE_KEYS.stream()
                    .anyMatch(key -> keys.contains(OWNED + key) && !keys.contains(key)))) {
      setRate(bytesPerSecond);
    }
  }

  /** Fails unless the user may throttle all these moves. */
  void requireAllowed(List<Move> moves) {
    configs.requireAlterable(copiesByTopic(moves).keySet(), REPLICA_KEYS.get(0));
  }

  /** Returns those of the reassignments in progress that a run has started. */
  List<Move> owned(Collection<Move> ongoing) {
    List<Move> owned = new ArrayList<>();
    Map<String, List<Move>> byTopic = copiesByTopic(ongoing);
    configs
        .topicValues(byTopic.keySet(), REPLICA_KEYS)
        .forEach(
            (topic, lists) -> {
              List<ThrottledReplicas> sides = lists.stream().map(ThrottledReplicas::new).toList();
              byTopic.getOrDefault(topic, List.of()).stream()
                  .filter(
                      move ->
                          sides.stream().allMatch(side -> side.owns(move.partition().partition())))
                  .forEach(owned::add);
            });
    return owned;
  }

  /**
   * Throttles exactly these moves: the old replicas as leaders, and the new ones as followers. A
   * finished move must leave the lists, because its traffic would count against the rate.
   */
  void apply(Collection<Move> moves) {
    Map<String, List<Move>> byTopic = copiesByTopic(moves);
    if (listed == null) {
      listed =
          client.allMetadata().topics().stream()
              .map(topic -> String.valueOf(topic.name()))
              .collect(Collectors.toCollection(TreeSet::new));
    }
    Set<String> topics = listed;
    topics.addAll(byTopic.keySet());
    Map<String, List<String>> changes = new TreeMap<>();
    configs
        .topicValues(topics, REPLICA_KEYS)
        .forEach(
            (topic, lists) -> {
              ThrottledReplicas leaders = new ThrottledReplicas(lists.get(0));
              ThrottledReplicas followers = new ThrottledReplicas(lists.get(1));
              List<Move> ofTopic = byTopic.getOrDefault(topic, List.of());
              List<String> next =
                  List.of(leaders.with(ofTopic, Move::from), followers.with(ofTopic, Move::adding));
              if (!next.equals(List.of(leaders.toString(), followers.toString()))) {
                changes.put(topic, next);
              }
            });
    configs.alterTopics(REPLICA_KEYS, changes);
    topics.retainAll(byTopic.keySet());
  }

  /**
   * Removes what any run has set. A broker that is down keeps its rate, which then limits nothing.
   */
  void remove() {
    listed = null;
    apply(List.of());
    setRate(NONE);
  }

  /** Groups the moves that copy data. */
  public static Map<String, List<Move>> copiesByTopic(Collection<Move> moves) {
    return moves.stream()
        .filter(move -> !move.adding().isEmpty())
        .collect(Collectors.groupingBy(move -> move.partition().topic()));
  }
}
