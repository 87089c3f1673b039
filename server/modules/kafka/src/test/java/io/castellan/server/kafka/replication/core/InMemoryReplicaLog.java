package io.castellan.server.kafka.replication.core;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * An in-memory replica log for tests. Each record is a number and the leader epoch in which it was
 * appended.
 */
public final class InMemoryReplicaLog implements FollowerLogOffsetsProvider {
  /** A record and the leader epoch in which it was appended. */
  public record Entry(int epoch, long value) {}

  private final List<Entry> entries = new ArrayList<>();
  private final TreeMap<Integer, Long> epochs = new TreeMap<>();
  private long highWatermark;
  private int firstUnverifiedOffset;

  /** Returns all records, starting at offset 0. */
  public List<Entry> entries() {
    return entries;
  }

  /**
   * Returns the first offset that the simulation has not yet checked against the records
   * acknowledged to the producer.
   */
  int firstUnverifiedOffset() {
    return firstUnverifiedOffset;
  }

  void markVerifiedUpTo(int offset) {
    firstUnverifiedOffset = offset;
  }

  /** Starts a leader epoch at the log end offset. */
  public void assignEpoch(int epoch) {
    if (epoch > latestEpoch()) {
      epochs.values().removeIf(start -> start >= entries.size());
      epochs.put(epoch, logEndOffset());
    }
  }

  /** Appends one record. */
  public void append(Entry entry) {
    assignEpoch(entry.epoch());
    entries.add(entry);
  }

  /** Removes the records and epochs at and above an offset. */
  public void truncate(long offset) {
    while (entries.size() > offset) {
      entries.remove(entries.size() - 1);
    }
    epochs.values().removeIf(start -> start >= offset);
    highWatermark = Math.min(highWatermark, entries.size());
    firstUnverifiedOffset = Math.min(firstUnverifiedOffset, entries.size());
  }

  /** Sets the high watermark, capped at the log end offset. */
  public void highWatermark(long offset) {
    highWatermark = Math.min(offset, entries.size());
  }

  @Override
  public long logStartOffset() {
    return 0;
  }

  @Override
  public long logEndOffset() {
    return entries.size();
  }

  @Override
  public long highWatermark() {
    return highWatermark;
  }

  @Override
  public int latestEpoch() {
    return epochs.isEmpty() ? LeaderEpochEndOffset.UNDEFINED_EPOCH : epochs.lastKey();
  }

  @Override
  public LeaderEpochEndOffset endOffsetForEpoch(int epoch) {
    if (epoch == LeaderEpochEndOffset.UNDEFINED_EPOCH || epoch > latestEpoch()) {
      return LeaderEpochEndOffset.UNDEFINED;
    }
    Integer floor = epochs.floorKey(epoch);
    Map.Entry<Integer, Long> next = epochs.higherEntry(epoch);
    return new LeaderEpochEndOffset(
        floor == null ? epoch : floor, next == null ? logEndOffset() : next.getValue());
  }
}
