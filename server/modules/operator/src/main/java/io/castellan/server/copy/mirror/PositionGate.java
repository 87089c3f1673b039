package io.castellan.server.copy.mirror;

import static java.util.Objects.requireNonNull;

import io.castellan.server.kafkaclient.PartitionId;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Holds positions back until the target has all output that was written before they were committed.
 * So the target repeats work and skips none, whenever the source is lost. One thread at a time uses
 * it.
 *
 * <p>A round reads the positions, and then the high watermarks of the output. Whatever preceded a
 * position is below those, even behind another producer's open transaction. The positions pass once
 * the copies reach them. If a copy has skipped purged records meanwhile, their effects may lie
 * beyond those watermarks, so the round starts over.
 *
 * @param <T> the positions
 */
final class PositionGate<T> {
  /**
   * A partition in the source.
   *
   * @param origin tells a topic from a later one of its name
   * @param offset its high watermark, or {@link #UNKNOWN}
   */
  record SourceEnd(String origin, long offset) {
    /** No copy reaches it, so a partition without a leader holds the positions back. */
    static final long UNKNOWN = Long.MAX_VALUE;
  }

  /**
   * A partition in the target.
   *
   * @param sourceStart where the source began when the copier last looked
   */
  record CopyEnd(String origin, long offset, long sourceStart) {}

  /** What the gate sees of both clusters. */
  interface Logs {
    /** Asks the source for all partitions of these topics that the mirror must copy. */
    Map<PartitionId, SourceEnd> sourceEnds(Predicate<String> topics);

    Map<PartitionId, CopyEnd> copyEnds();
  }

  /** Positions that have passed, with the origins that their topics had just after them. */
  record Passed<T>(T positions, Map<String, String> origins) {}

  private final Logs logs;
  private final Predicate<String> outputs;
  private @Nullable Passed<T> held;
  private Map<PartitionId, CopyEnd> before = Map.of();

  /** The ends that the copies have yet to reach. */
  private final Map<PartitionId, SourceEnd> awaited = new HashMap<>();

  PositionGate(Logs logs, Predicate<String> outputs) {
    this.logs = logs;
    this.outputs = outputs;
  }

  boolean isHolding() {
    return held != null;
  }

  /** Begins a round, unless the reader returns null. */
  void begin(Supplier<@Nullable T> reader) {
    held = null;
    awaited.clear();
    before = logs.copyEnds();
    T positions = reader.get();
    if (positions != null) {
      awaited.putAll(logs.sourceEnds(outputs));
      Map<String, String> origins = new HashMap<>();
      awaited.forEach((id, end) -> origins.put(id.topic(), end.origin));
      held = new Passed<>(positions, origins);
    }
  }

  /** Returns the positions if they may pass. That ends the round, as does a skip of records. */
  @Nullable Passed<T> poll() {
    Map<PartitionId, CopyEnd> copies = logs.copyEnds();
    for (var each = awaited.entrySet().iterator(); each.hasNext(); ) {
      var entry = each.next();
      SourceEnd end = entry.getValue();
      CopyEnd copy = copies.get(entry.getKey());
      if (end.offset == 0) {
        each.remove();
      } else if (copy != null && copy.origin.equals(end.origin) && copy.offset >= end.offset) {
        each.remove();
        CopyEnd old = before.get(entry.getKey());
        long next =
            old == null || !old.origin.equals(end.origin)
                ? 0
                : Math.max(old.offset, old.sourceStart);
        if (next < end.offset && next < copy.sourceStart) {
          held = null;
        }
      }
    }
    Passed<T> passed = awaited.isEmpty() ? held : null;
    if (passed != null) {
      held = null;
    }
    return passed;
  }

  /**
   * Stops waiting for what the source no longer has, and for topics that the mirror has given up.
   */
  void refresh() {
    if (held == null || awaited.isEmpty()) {
      return;
    }
    Map<PartitionId, SourceEnd> now = logs.sourceEnds(Set.copyOf(awaitedTopics())::contains);
    awaited.keySet().retainAll(now.keySet());
    awaited
        .entrySet()
        .removeIf(
            each -> !requireNonNull(now.get(each.getKey())).origin.equals(each.getValue().origin));
    awaited.replaceAll((id, end) ->
        new SourceEnd(end.origin, Math.min(end.offset, requireNonNull(now.get(id)).offset)));
  }

  SortedSet<String> awaitedTopics() {
    return awaited.keySet().stream()
        .map(PartitionId::topic)
        .collect(Collectors.toCollection(TreeSet::new));
  }
}
