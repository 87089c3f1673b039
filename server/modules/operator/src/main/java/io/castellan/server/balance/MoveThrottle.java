package io.castellan.server.balance;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.balance.core.Move;
import io.castellan.server.config.BalanceKeys;
import io.castellan.server.config.LegacyBalanceKeys;
import io.castellan.server.kafkaclient.ClusterClient;
import io.castellan.server.kafkaclient.admin.ConfigAdmin;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * A run's throttles (KIP-73, KIP-113), and the records of its moves. It neither replaces nor
 * removes what others have set. A rate is ours only while the broker also has its {@link
 * BalanceKeys#OWNS} key, which the same request sets. A move or a throttled replica is ours only
 * while it has a {@link MoveRecord}, which is written before it and deleted after it.
 */
public final class MoveThrottle {
  public static final List<String> RATE_KEYS =
      List.of("leader.replication.throttled.rate", "follower.replication.throttled.rate");
  public static final List<String> REPLICA_KEYS =
      List.of("leader.replication.throttled.replicas", "follower.replication.throttled.replicas");

  /** The rate that stands for no throttle. */
  public static final long NONE = Long.MAX_VALUE;

  private static final String DISK_RATE_KEY = "replica.alter.log.dirs.io.max.bytes.per.second";

  private final ClusterClient client;
  private final ConfigAdmin configs;

  /** The records that this instance has written or taken over, and not yet deleted. */
  private final Set<MoveRecord> held = new HashSet<>();

  /** Whether all topics have been read once, for the entries of release 0.4. */
  private boolean sweptAll;

  public MoveThrottle(ClusterClient client) {
    this.client = client;
    this.configs = new ConfigAdmin(client);
  }

  /** Sets our rate on the live brokers, and returns those that keep another's instead. */
  public Set<Integer> setRate(long bytesPerSecond) {
    return setRate(bytesPerSecond, Set.of());
  }

  /** Also limits the moves between the disks of some brokers. */
  Set<Integer> setRate(long bytesPerSecond, Set<Integer> relocating) {
    Set<Integer> foreign = new TreeSet<>();
    Set<String> defaults = configs.defaultKeys();
    configs
        .brokerKeys()
        .forEach((id, keys) -> {
          List<String> rates = new ArrayList<>(RATE_KEYS);
          if (relocating.contains(id) || keys.contains(BalanceKeys.OWNS + DISK_RATE_KEY)) {
            rates.add(DISK_RATE_KEY);
          }
          Map<String, String> values = new TreeMap<>();
          for (String rate : rates) {
            List<String> marks =
                keys.stream()
                    .filter(key -> LegacyBalanceKeys.upgrade(key).equals(BalanceKeys.OWNS + rate))
                    .toList();
            marks.forEach(mark -> values.put(mark, ""));
            if (marks.isEmpty() && (keys.contains(rate) || defaults.contains(rate))) {
              foreign.add(id);
            } else if (bytesPerSecond != NONE) {
              values.put(rate, Long.toString(bytesPerSecond));
              values.put(BalanceKeys.OWNS + rate, BalanceKeys.VALUE);
            } else if (!marks.isEmpty()) {
              values.put(rate, "");
            }
          }
          if (!values.isEmpty()) {
            configs.alterBroker(id, values);
          }
        });
    return foreign;
  }

  /** Sets our rate again where it was deleted, as kafka-reassign-partitions.sh --verify does. */
  void restoreRate(long bytesPerSecond) {
    if (configs.brokerKeys().values().stream().anyMatch(MoveThrottle::lacksOwnedRate)) {
      setRate(bytesPerSecond);
    }
  }

  private static boolean lacksOwnedRate(Set<String> keys) {
    return keys.stream()
        .anyMatch(key ->
            key.startsWith(BalanceKeys.OWNS)
                && !keys.contains(key.substring(BalanceKeys.OWNS.length())));
  }

  /** Fails unless the user may throttle all these moves. */
  void requireAllowed(List<Move> moves) {
    configs.requireAlterable(copiesByTopic(moves).keySet(), REPLICA_KEYS.get(0));
  }

  /** Returns those of the moves in progress that a run has started. */
  List<Move> owned(Collection<Move> ongoing) {
    if (ongoing.isEmpty()) {
      return List.of();
    }
    BalanceState state = BalanceState.fetch(client);
    Set<MoveRecord> records = state.records();
    Map<String, List<String>> lists =
        state.hasLegacyRun()
            ? configs.topicValues(copiesByTopic(ongoing).keySet(), REPLICA_KEYS)
            : Map.of();
    return ongoing.stream()
        .filter(move ->
            records.contains(MoveRecord.of(move))
                || hasLegacyMark(move, lists.get(move.partition().topic())))
        .toList();
  }

  private static boolean hasLegacyMark(Move move, @Nullable List<String> lists) {
    return lists != null
        && !move.adding().isEmpty()
        && lists.stream()
            .map(ThrottledReplicas::parse)
            .allMatch(list -> LegacyBalanceKeys.marksMove(list, move.partition().partition()));
  }

  /**
   * Records and throttles exactly these moves: the old replicas as leaders, and the new ones as
   * followers. A finished move must leave the lists, because its traffic would count against the
   * rate.
   */
  void apply(BalanceState state, Collection<Move> moves) {
    Set<MoveRecord> stored = state.records();
    held.addAll(stored);
    Set<MoveRecord> wanted = new HashSet<>();
    moves.stream()
        .filter(move -> !move.copying().isEmpty())
        .map(MoveRecord::of)
        .forEach(wanted::add);
    Map<String, List<String>> changes = listChanges(copiesByTopic(moves), wanted);
    held.addAll(wanted);
    write(wanted, stored, BalanceKeys.VALUE);
    configs.alterTopics(REPLICA_KEYS, changes);
    write(held, wanted, "");
    held.retainAll(wanted);
    sweptAll = true;
  }

  /** Returns the topics' lists that must change, and adds the records of our entries. */
  private Map<String, List<String>> listChanges(
      Map<String, List<Move>> moves, Set<MoveRecord> wanted) {
    Map<String, List<MoveRecord>> records =
        held.stream()
            .filter(record -> record.kind() != MoveRecord.Kind.DISK_MOVE)
            .collect(Collectors.groupingBy(record -> record.partition().topic()));
    Set<String> topics = new TreeSet<>(records.keySet());
    topics.addAll(moves.keySet());
    if (!sweptAll) {
      client.allMetadata().topics().forEach(topic -> topics.add(String.valueOf(topic.name())));
    }
    Map<String, List<String>> changes = new TreeMap<>();
    configs
        .topicValues(topics, REPLICA_KEYS)
        .forEach((topic, lists) -> {
          List<MoveRecord> ours = Objects.requireNonNullElse(records.remove(topic), List.of());
          var leaders = new ThrottledReplicas(MoveRecord.Kind.LEADER_THROTTLE, lists.get(0), ours);
          var followers =
              new ThrottledReplicas(MoveRecord.Kind.FOLLOWER_THROTTLE, lists.get(1), ours);
          for (Move move : moves.getOrDefault(topic, List.of())) {
            leaders.add(move.partition(), move.from()).ifPresent(wanted::add);
            followers.add(move.partition(), move.adding()).ifPresent(wanted::add);
          }
          List<String> next = List.of(leaders.value(), followers.value());
          if (!next.equals(lists)) {
            changes.put(topic, next);
          }
        });
    if (!records.isEmpty()) {
      // A topic that this user may not read keeps its records, for one who may.
      client.metadata(records.keySet()).topics().stream()
          .filter(topic -> topic.errorCode() != ErrorCode.UNKNOWN_TOPIC_OR_PARTITION.code())
          .forEach(topic -> wanted.addAll(records.getOrDefault(topic.name(), List.of())));
    }
    return changes;
  }

  /** Writes our records again. A successor may have deleted them just before they came true. */
  void handOver() {
    write(held, BalanceState.fetch(client).records(), BalanceKeys.VALUE);
  }

  private void write(Set<MoveRecord> records, Set<MoveRecord> except, String value) {
    configs.alterDefaults(
        records.stream()
            .filter(record -> !except.contains(record))
            .collect(Collectors.toMap(MoveRecord::key, record -> value)));
  }

  /**
   * Removes what any run has set. A broker that is down keeps its rate, which then limits nothing.
   */
  void remove() {
    apply(BalanceState.fetch(client), List.of());
    setRate(NONE);
  }

  /** Groups the moves that copy data between brokers. */
  public static Map<String, List<Move>> copiesByTopic(Collection<Move> moves) {
    return moves.stream()
        .filter(move -> !move.adding().isEmpty())
        .collect(Collectors.groupingBy(move -> move.partition().topic()));
  }
}
