package io.castellan.server.balance;

import io.castellan.server.balance.core.Move;
import io.castellan.server.config.BalanceKeys;
import io.castellan.server.kafkaclient.PartitionId;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Something that a run has done to a partition, and that it or its successor must end or undo. */
record MoveRecord(Kind kind, PartitionId partition, SortedSet<Integer> brokers) {
  private static final Pattern KEY =
      Pattern.compile(
          Pattern.quote(BalanceKeys.V1)
              + "(reassignment|disk\\.move|leader\\.throttle|follower\\.throttle)\\.topic\\.(.+)\\.partition\\.(\\d{1,9})\\.brokers((?:\\.\\d{1,10})++)");

  /** The names are stored in the cluster. */
  enum Kind {
    /** It reassigns the partition to the brokers. */
    REASSIGNMENT,
    /** It moves the broker's replica to another log directory. */
    DISK_MOVE,
    /** It has added the brokers to {@code leader.replication.throttled.replicas}. */
    LEADER_THROTTLE,
    /** It has added the brokers to {@code follower.replication.throttled.replicas}. */
    FOLLOWER_THROTTLE
  }

  /** Returns the record that makes one of the {@link Move#steps} a run's own. */
  static MoveRecord of(Move step) {
    return step.reassigns()
        ? new MoveRecord(Kind.REASSIGNMENT, step.partition(), new TreeSet<>(step.to()))
        : new MoveRecord(Kind.DISK_MOVE, step.partition(), new TreeSet<>(step.relocating()));
  }

  static Optional<MoveRecord> parse(String key) {
    return Optional.of(KEY.matcher(key))
        .filter(Matcher::matches)
        .map(parts ->
            new MoveRecord(
                Kind.valueOf(parts.group(1).replace('.', '_').toUpperCase(Locale.ROOT)),
                new PartitionId(parts.group(2), Integer.parseInt(parts.group(3))),
                parseBrokers(parts.group(4))));
  }

  String key() {
    return BalanceKeys.V1
        + kind.name().replace('_', '.').toLowerCase(Locale.ROOT)
        + ".topic."
        + partition.topic()
        + ".partition."
        + partition.partition()
        + formatBrokers(brokers);
  }

  /** Returns its entries in a list of throttled replicas. */
  List<String> entries() {
    return brokers.stream().map(id -> partition.partition() + ":" + id).toList();
  }

  static String formatBrokers(SortedSet<Integer> ids) {
    return ids.isEmpty()
        ? ""
        : ids.stream().map(String::valueOf).collect(Collectors.joining(".", ".brokers.", ""));
  }

  /** Parses ids that each follow a dot. */
  static SortedSet<Integer> parseBrokers(String ids) {
    return Stream.of(ids.split("\\."))
        .skip(1)
        .map(id -> (int) Long.parseLong(id))
        .collect(Collectors.toCollection(TreeSet::new));
  }
}
