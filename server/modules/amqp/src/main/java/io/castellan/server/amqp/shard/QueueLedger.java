package io.castellan.server.amqp.shard;

import io.castellan.server.amqp.definition.Definition.Queue;
import io.castellan.server.amqp.definition.QueueType;
import io.castellan.server.amqp.definition.ShardId;
import io.castellan.server.amqp.queue.QueueState;
import io.castellan.server.amqp.queue.QueueStats;
import io.castellan.server.amqp.shard.ShardReport.Total;
import io.castellan.server.lane.Clock;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/**
 * Sums the counts of a leader's queues, and knows which have changed.
 *
 * <p>Invariant: the sums are those of the rows, and each queue either has a current row or is
 * marked as stale. So neither a tick nor a report visits an idle queue. Owned by the shard's lane.
 */
final class QueueLedger {
  private record Row(long changedMs, long sequence, Queue queue, Total counts, long heapBytes) {}

  private final Clock clock;
  private final Map<QueueState, Row> rows = new HashMap<>();
  private final TreeSet<Row> latestFirst =
      new TreeSet<>(Comparator.comparingLong(Row::sequence).reversed());
  private final Map<String, Total> totals = new HashMap<>();
  private Set<QueueState> stale = new HashSet<>();
  private long sequence;
  private long heapBytes;

  QueueLedger(Clock clock) {
    this.clock = clock;
  }

  void onChanged(QueueState queue) {
    stale.add(queue);
  }

  /** Returns the heap that the queues take besides their backlogs. */
  long heapBytes() {
    update();
    return heapBytes;
  }

  /** Reports the sums, and the queues that have changed at or after a monotonic time. */
  ShardReport report(ShardId shard, long sinceMs) {
    update();
    return new ShardReport(
        shard,
        List.copyOf(totals.values()),
        latestFirst.stream()
            .takeWhile(row -> row.changedMs >= sinceMs)
            .map(row -> new ShardReport.Changed(row.queue.id(), row.counts.stats()))
            .toList());
  }

  private void update() {
    for (QueueState queue : stale) {
      Row old = rows.remove(queue);
      if (old != null) {
        latestFirst.remove(old);
        count(-1, old);
      }
      if (!queue.isStopped()) {
        Total counts =
            new Total(queue.definition().vhost(), queue.isClosed() ? 0 : 1, queue.stats());
        Row row =
            new Row(clock.monotonicMs(), sequence++, queue.definition(), counts, queue.heapBytes());
        rows.put(queue, row);
        latestFirst.add(row);
        count(1, row);
      }
    }
    stale = new HashSet<>(); // Clearing a set takes as long as it has ever been large.
  }

  private void count(int sign, Row row) {
    heapBytes += sign * row.heapBytes;
    if (row.queue.type() != QueueType.DELAY) {
      Total none = new Total(row.queue.vhost(), 0, QueueStats.EMPTY);
      totals.put(none.vhost(), totals.getOrDefault(none.vhost(), none).plus(sign, row.counts));
      totals.remove(none.vhost(), none);
    }
  }
}
