package io.castellan.server.balance;

import io.castellan.server.config.LegacyBalanceKeys;
import io.castellan.server.kafkaclient.PartitionId;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * One of a topic's lists of throttled replicas (KIP-73), which other tools and operators write too.
 */
final class ThrottledReplicas {
  private final MoveRecord.Kind side;
  private final String stored;
  private final Set<String> entries;

  /** Starts with the entries that no run has added, given the topic's records. */
  ThrottledReplicas(MoveRecord.Kind side, String stored, Collection<MoveRecord> records) {
    this.side = side;
    this.stored = stored;
    entries = LegacyBalanceKeys.withoutRunEntries(parse(stored));
    records.stream()
        .filter(record -> record.kind() == side)
        .forEach(record -> record.entries().forEach(entries::remove));
  }

  static Set<String> parse(String list) {
    return Stream.of(list.split(","))
        .map(String::strip)
        .filter(entry -> !entry.isEmpty())
        .collect(Collectors.toCollection(LinkedHashSet::new));
  }

  /** Adds replicas, and returns the record of those that were not throttled already. */
  Optional<MoveRecord> add(PartitionId partition, List<Integer> brokers) {
    SortedSet<Integer> added = new TreeSet<>();
    for (int id : brokers) {
      if (!entries.contains("*") && entries.add(partition.partition() + ":" + id)) {
        added.add(id);
      }
    }
    return added.isEmpty() ? Optional.empty() : Optional.of(new MoveRecord(side, partition, added));
  }

  /** Returns the value to store, which is the old one if the entries are the same. */
  String value() {
    return entries.equals(parse(stored)) ? stored : String.join(",", entries);
  }
}
