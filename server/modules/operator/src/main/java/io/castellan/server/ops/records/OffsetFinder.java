package io.castellan.server.ops.records;

import static java.util.Objects.requireNonNull;

import io.castellan.kafka.protocol.record.Record;
import io.castellan.server.failure.OperationException;
import io.castellan.server.kafkaclient.PartitionId;
import io.castellan.server.kafkaclient.TopicCalls;
import java.io.IOException;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Finds the offsets for what a user has asked to read. None is beyond the ends that the partitions
 * had at its creation.
 */
public final class OffsetFinder {
  private final TopicTracker tracker;
  private final boolean readCommitted;
  private final Map<PartitionId, Long> ends;

  public OffsetFinder(TopicTracker tracker, Collection<PartitionId> ids, boolean readCommitted)
      throws InterruptedException {
    this.tracker = tracker;
    this.readCommitted = readCommitted;
    ends = tracker.offsets(ids, TopicCalls.LATEST, readCommitted);
  }

  /** Returns where to start. Fails for an offset that no partition has reached. */
  public Map<PartitionId, Long> from(ReadBound bound) throws InterruptedException {
    String problem = beyondEnd(bound);
    if (problem != null) {
      throw OperationException.notFound(problem);
    }
    return find(bound);
  }

  /** Describes an offset that no partition has reached, or fails if it seems to be a time. */
  private @Nullable String beyondEnd(ReadBound bound) throws InterruptedException {
    if (bound.kind() != ReadBound.Kind.OFFSET) {
      return null;
    }
    long last = Collections.max(tracker.offsets(ends.keySet(), TopicCalls.LATEST, false).values());
    return bound.requireOffset(last).value() > last
        ? "Offset " + bound.value() + " is beyond the end, which is " + last + "."
        : null;
  }

  /** Returns where to stop, and tells the user if an open transaction holds records back. */
  public Map<PartitionId, Long> until(ReadBound bound) throws InterruptedException {
    String problem = beyondEnd(bound);
    if (problem != null) {
      tracker.notice(problem + " Reading stops at the end.");
    }
    Map<PartitionId, Long> offsets = find(bound);
    if (readCommitted) {
      // In this order, so that a record that arrives between the two is not taken for a
      // transaction.
      Map<PartitionId, Long> written = tracker.offsets(ends.keySet(), TopicCalls.LATEST, false);
      Map<PartitionId, Long> stable = tracker.offsets(ends.keySet(), TopicCalls.LATEST, true);
      ends.keySet().stream()
          .filter(id -> at(offsets, id) == at(stable, id) && at(stable, id) < at(written, id))
          .min(Comparator.naturalOrder())
          .ifPresent(id ->
              tracker.notice(
                  "Reading stops at an open transaction, at offset "
                      + at(stable, id)
                      + " of "
                      + id
                      + ". castellan transaction list shows whether it hangs."));
    }
    return offsets;
  }

  /**
   * Returns the offsets of each partition's last records before a place. Compaction and
   * transactions leave offsets without a record, so it counts the records in ever larger steps
   * backward.
   */
  public Map<PartitionId, Long> last(int count, ReadBound before)
      throws IOException, InterruptedException {
    Map<PartitionId, Long> firsts = find(ReadBound.START);
    Map<PartitionId, Long> starts = find(before);
    Map<PartitionId, Long> found = new HashMap<>();
    for (long step = count; ; step = Math.min(step, Long.MAX_VALUE / 4) * 4) {
      Map<PartitionId, Long> earlier = new HashMap<>();
      for (PartitionId id : starts.keySet()) {
        if (found.getOrDefault(id, 0L) < count && at(starts, id) > at(firsts, id)) {
          earlier.put(id, Math.max(at(firsts, id), at(starts, id) - step));
        }
      }
      if (earlier.isEmpty()) {
        return starts;
      }
      Map<PartitionId, Long> stepEnds = Map.copyOf(starts);
      read(earlier, stepEnds, (id, record) -> found.merge(id, 1L, Long::sum));
      starts.putAll(earlier);
      // Where the step has gone too far, skip the surplus.
      earlier.keySet().removeIf(id -> found.getOrDefault(id, 0L) <= count);
      read(
          earlier,
          stepEnds,
          (id, record) -> {
            if (at(found, id) > count) {
              found.merge(id, -1L, Long::sum);
              starts.put(id, record.offset() + 1);
            }
          });
    }
  }

  private void read(
      Map<PartitionId, Long> from,
      Map<PartitionId, Long> to,
      BiConsumer<PartitionId, Record> action)
      throws IOException, InterruptedException {
    new RangeReader(tracker, new ReadRange(from, to, false, readCommitted))
        .read((id, record) -> {
          action.accept(id, record);
          return true;
        });
  }

  private Map<PartitionId, Long> find(ReadBound bound) throws InterruptedException {
    Map<PartitionId, Long> offsets =
        switch (bound.kind()) {
          case START -> tracker.offsets(ends.keySet(), TopicCalls.EARLIEST, readCommitted);
          case TIME -> tracker.offsets(ends.keySet(), bound.value(), readCommitted);
          case END, OFFSET -> new HashMap<>(ends);
        };
    if (bound.kind() == ReadBound.Kind.OFFSET) {
      offsets.replaceAll((id, end) -> bound.value());
    }
    offsets.replaceAll((id, offset) -> offset < 0 ? at(ends, id) : Math.min(offset, at(ends, id)));
    return offsets;
  }

  private static long at(Map<PartitionId, Long> offsets, PartitionId id) {
    return requireNonNull(offsets.get(id));
  }
}
