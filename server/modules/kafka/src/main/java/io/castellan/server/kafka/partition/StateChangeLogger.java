package io.castellan.server.kafka.partition;

import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.lane.Clock;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.NavigableSet;
import java.util.StringJoiner;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs the replicas that become leader or follower or are deleted, with one line per topic and kind
 * of change. DEBUG has a line for every partition.
 *
 * <p>The lines are written when no change is in flight any more. Thread-safe, because the
 * partitions of one request are spread over the storage lanes.
 */
final class StateChangeLogger {
  private static final Logger log = LoggerFactory.getLogger(StateChangeLogger.class);
  static final int MAX_ROLE_LINES = 20;
  private static final int MAX_RANGES = 32;

  /** Keeps a stalled disk from holding back the lines of the other disks for good. */
  static final int MAX_DELAY_MS = 10_000;

  private record Change(String message, String topic, String reason) {}

  private static final class Partitions {
    final NavigableSet<Integer> indexes = new TreeSet<>();
    String lastDetail = "";
    long bytes;
  }

  private final Clock clock;
  private final Consumer<String> output;
  private final Map<Change, Partitions> changes = new LinkedHashMap<>();
  private int inFlight;
  private long oldestMs;

  StateChangeLogger(Clock clock) {
    this(clock, line -> log.info("{}", line));
  }

  StateChangeLogger(Clock clock, Consumer<String> output) {
    this.clock = clock;
    this.output = output;
  }

  synchronized void onSubmitted() {
    inFlight++;
  }

  synchronized void onApplied() {
    inFlight--;
    flushIfDue();
  }

  void logRoleChange(Partition partition) {
    PartitionRole role = partition.role();
    logRoleChange(
        partition.topicPartition(),
        role.isLeader(),
        "leaderEpoch="
            + role.leaderEpoch()
            + " isr="
            + role.isr()
            + " logStartOffset="
            + partition.view().logStartOffset()
            + " logEndOffset="
            + partition.view().logEndOffset());
  }

  void logRoleChange(TopicPartition id, boolean leader, String detail) {
    add(new Change(leader ? "Became leader" : "Became follower", id.topic(), ""), id, detail, 0);
  }

  void logDeletion(TopicPartition id, String reason, long bytes) {
    add(
        new Change("Deleted the local replica", id.topic(), reason),
        id,
        "reason=[" + reason + "] bytes=" + bytes,
        bytes);
  }

  private synchronized void add(Change change, TopicPartition id, String detail, long bytes) {
    log.debug("{} partition={} {}", change.message(), id, detail);
    if (changes.isEmpty()) {
      oldestMs = clock.monotonicMs();
    }
    Partitions partitions = changes.computeIfAbsent(change, any -> new Partitions());
    partitions.indexes.add(id.partition());
    partitions.lastDetail = detail;
    partitions.bytes += bytes;
    flushIfDue();
  }

  private void flushIfDue() {
    if (changes.isEmpty() || (inFlight > 0 && clock.monotonicMs() - oldestMs < MAX_DELAY_MS)) {
      return;
    }
    int roleLines = 0;
    int omitted = 0;
    for (Map.Entry<Change, Partitions> entry : changes.entrySet()) {
      // Every deletion is named, because it removes data.
      if (entry.getKey().reason().isEmpty() && ++roleLines > MAX_ROLE_LINES) {
        omitted += entry.getValue().indexes.size();
      } else {
        output.accept(line(entry.getKey(), entry.getValue()));
      }
    }
    if (omitted > 0) {
      output.accept(
          "Became leader or follower in further topics; DEBUG names them partitions=" + omitted);
    }
    changes.clear();
  }

  private static String line(Change change, Partitions partitions) {
    NavigableSet<Integer> indexes = partitions.indexes;
    if (indexes.size() == 1) {
      TopicPartition only = new TopicPartition(change.topic(), indexes.first());
      return change.message() + " partition=" + only + " " + partitions.lastDetail;
    }
    return change.message()
        + " topic="
        + change.topic()
        + " count="
        + indexes.size()
        + " partitions="
        + ranges(indexes)
        + (change.reason().isEmpty()
            ? ""
            : " reason=[" + change.reason() + "] bytes=" + partitions.bytes);
  }

  private static String ranges(NavigableSet<Integer> indexes) {
    StringJoiner text = new StringJoiner(",");
    Integer first = indexes.first();
    for (int count = 0; first != null && count < MAX_RANGES; count++) {
      int last = first;
      while (indexes.contains(last + 1)) {
        last++;
      }
      text.add(first == last ? Integer.toString(first) : first + "-" + last);
      first = indexes.higher(last);
    }
    return first == null ? text.toString() : text + ",...";
  }
}
