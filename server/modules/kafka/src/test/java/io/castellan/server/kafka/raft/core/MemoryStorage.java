package io.castellan.server.kafka.raft.core;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.kafka.protocol.record.InvalidRecordException;
import io.castellan.kafka.protocol.record.Records;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/** A simulated node's disk, which loses what was not fsynced when the node crashes. */
final class MemoryStorage implements RaftStorage {
  private static final int SNAPSHOT_BYTES = 250;
  private static final int CHUNK_BYTES = 100;

  final List<RaftBatch> batches = new ArrayList<>();
  OffsetAndEpoch start = OffsetAndEpoch.ZERO;
  OffsetAndEpoch snapshot = OffsetAndEpoch.ZERO;
  ElectionState election = ElectionState.of(0);
  DataLoss loss = DataLoss.LOG;
  int truncations;
  int installs;

  /** Runs before each durable write, and throws to crash the node. */
  Runnable beforeFsync = () -> {};

  /** Receives each appended batch and the epoch of the record before it. */
  BiConsumer<RaftBatch, Integer> onAppend = (batch, previousEpoch) -> {};

  /** The membership of every snapshot in the cluster, which stands in for the files' contents. */
  private final Map<OffsetAndEpoch, QuorumMembership> contents;

  private final Map<OffsetAndEpoch, QuorumMembership> snapshots = new HashMap<>();
  private int fsynced;
  private long downloaded;

  MemoryStorage(QuorumMembership formatted, Map<OffsetAndEpoch, QuorumMembership> contents) {
    this.contents = contents;
    snapshots.put(OffsetAndEpoch.ZERO, formatted);
  }

  /** Loses the batches that were not fsynced, except the first {@code survivors}. */
  void crash(int survivors) {
    batches.subList(Math.min(batches.size(), fsynced + survivors), batches.size()).clear();
    fsynced = batches.size();
  }

  LogState recover() {
    LogState log =
        new LogState(start, snapshot, snapshots.getOrDefault(snapshot, QuorumMembership.STATIC));
    batches.forEach(batch -> log.append(batch.epoch(), batch.endOffset(), batch.controls()));
    return log;
  }

  /** Takes a snapshot of a committed prefix, and trims the log to it or to the one before. */
  void takeSnapshot(LogState log, long endOffset, boolean keepPrevious) {
    OffsetAndEpoch end = new OffsetAndEpoch(endOffset, epochAt(endOffset - 1));
    QuorumMembership membership = log.membershipAt(endOffset);
    assertEquals(contents.computeIfAbsent(end, key -> membership), membership);
    snapshots.put(end, membership);
    log.onSnapshot(end);
    start = keepPrevious ? snapshot : end;
    snapshot = end;
    log.advanceStart(start);
    snapshots.keySet().removeIf(old -> old.offset() < start.offset());
    batches.removeIf(batch -> batch.endOffset() <= start.offset());
    fsynced = batches.size();
  }

  /** Returns the epoch of a record, or -1 if the log does not have it. */
  int epochAt(long offset) {
    for (int i = batches.size() - 1; i >= 0 && batches.get(i).endOffset() > offset; i--) {
      if (batches.get(i).baseOffset() <= offset) {
        return batches.get(i).epoch();
      }
    }
    return offset == start.offset() - 1 ? start.epoch() : -1;
  }

  @Override
  public void append(ByteBuf bytes) {
    try {
      for (Records records = new Records().wrap(bytes); records.next(); ) {
        RaftBatch batch = RaftBatch.decode(records.batch());
        long endOffset =
            batches.isEmpty() ? start.offset() : batches.get(batches.size() - 1).endOffset();
        assertEquals(endOffset, batch.baseOffset());
        onAppend.accept(batch, epochAt(endOffset - 1));
        batches.add(batch);
      }
    } catch (InvalidRecordException e) {
      throw new AssertionError(e);
    }
  }

  @Override
  public void flush() {
    if (fsynced < batches.size()) {
      beforeFsync.run();
      fsynced = batches.size();
    }
  }

  @Override
  public void truncate(long endOffset) {
    truncations++;
    batches.removeIf(batch -> batch.endOffset() > endOffset);
    fsynced = batches.size();
  }

  @Override
  public ByteBuf read(long offset, int maxBytes) {
    ByteBuf bytes = Unpooled.buffer();
    // Few at a time, so that a leader can fail while a follower has a part of what it lacked.
    batches.stream()
        .filter(batch -> batch.endOffset() > offset)
        .limit(3)
        .forEach(batch -> bytes.writeBytes(batch.encode()));
    return bytes;
  }

  @Override
  public long snapshotSize(OffsetAndEpoch end) {
    return snapshots.containsKey(end) ? SNAPSHOT_BYTES : -1;
  }

  @Override
  public ByteBuf readSnapshot(OffsetAndEpoch end, long position, int bytes) {
    return Unpooled.wrappedBuffer(new byte[Math.min(bytes, CHUNK_BYTES)]);
  }

  @Override
  public void writeSnapshot(OffsetAndEpoch end, long position, ByteBuf bytes) {
    assertEquals(position == 0 ? 0 : downloaded, position);
    downloaded = position + bytes.readableBytes();
  }

  @Override
  public @Nullable QuorumMembership installSnapshot(OffsetAndEpoch end) {
    assertEquals(SNAPSHOT_BYTES, downloaded);
    beforeFsync.run();
    installs++;
    batches.clear();
    fsynced = 0;
    start = end;
    snapshot = end;
    snapshots.clear();
    return snapshots.computeIfAbsent(end, contents::get);
  }

  @Override
  public void saveElection(ElectionState state, QuorumMembership membership) {
    beforeFsync.run();
    election = state;
  }

  @Override
  public void clearDataLoss() {
    beforeFsync.run();
    loss = DataLoss.NONE;
  }

  @Override
  public String acceptCommand() {
    return "the command";
  }
}
