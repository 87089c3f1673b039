package io.castellan.server.kafka.raft;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.record.InvalidRecordException;
import io.castellan.kafka.protocol.record.Records;
import io.castellan.server.config.RecordConversion;
import io.castellan.server.config.TopicConfig;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.log.FetchIsolation;
import io.castellan.server.kafka.log.FileDeletionQueue;
import io.castellan.server.kafka.log.LeaderEpochFileCache;
import io.castellan.server.kafka.log.LogAppendResult;
import io.castellan.server.kafka.log.LogSegmentSlice;
import io.castellan.server.kafka.log.PartitionLog;
import io.castellan.server.kafka.log.PartitionLogRecovery;
import io.castellan.server.kafka.log.dir.PartitionMetadataFile;
import io.castellan.server.kafka.log.producer.AppendOrigin;
import io.castellan.server.kafka.raft.core.DataLoss;
import io.castellan.server.kafka.raft.core.ElectionState;
import io.castellan.server.kafka.raft.core.LogState;
import io.castellan.server.kafka.raft.core.OffsetAndEpoch;
import io.castellan.server.kafka.raft.core.QuorumMembership;
import io.castellan.server.kafka.raft.core.RaftStorage;
import io.castellan.server.lane.Clock;
import io.castellan.server.storage.AppendOnlyFile;
import io.castellan.server.storage.DirectoryReport;
import io.castellan.server.storage.DurableFileOps;
import io.castellan.server.storage.StateFile;
import io.castellan.server.storage.StorageException;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The directory {@code __cluster_metadata-0}: an ordinary partition's files, the snapshots and the
 * election state, all in Apache Kafka's formats. Owned by the client's lane once it is open.
 */
final class MetadataLog implements RaftStorage {
  static final String TOPIC = "__cluster_metadata";
  static final Uuid TOPIC_ID = new Uuid(0, 1);

  private final RaftConfig config;
  private final Path directory;
  private final Clock clock;
  private final LogState state;
  private final SnapshotStore snapshots;
  private final MetadataStats stats;
  private final QuorumStateFile quorumState;
  private final DataLossFile lossFile;
  private StateFile stateFile;
  private final CommittedOffsetFile committed;
  private final ElectionState storedElection;
  private final DataLoss loss;
  private final FileDeletionQueue deletions = new FileDeletionQueue();
  private final PartitionLog log;

  /** Whether the log may hold batches that have not been fsynced. */
  private boolean dirty;

  private long committedOffset;

  /** Creates what is missing, truncates a torn tail and deletes leftovers. */
  MetadataLog(RaftConfig config, MetadataLogReader.Contents found, Clock clock) {
    this.config = config;
    this.directory = config.directory();
    this.clock = clock;

    state = found.log();
    quorumState = new QuorumStateFile(directory);
    ElectionState stored = quorumState.read();
    storedElection = Objects.requireNonNullElse(stored, ElectionState.of(0));

    DurableFileOps.createDirectory(directory);
    stateFile = StateFile.read(directory);
    lossFile = new DataLossFile(directory);
    // The loss is recorded before the repairs below, which destroy the evidence of it.
    loss = lossFile.detect(config, found, stored != null);
    if (Files.notExists(directory.resolve(PartitionMetadataFile.FILE))) {
      PartitionMetadataFile.write(directory, TOPIC_ID);
    }
    if (found.stale()) {
      DurableFileOps.delete(directory.resolve(LeaderEpochFileCache.FILE));
      found.segments().forEach(DurableFileOps::delete);
    } else if (found.holePosition() >= 0) {
      Path last = found.segments().get(found.segments().size() - 1);
      try (AppendOnlyFile segment = AppendOnlyFile.open(last, MetadataLogReader.sizeOf(last))) {
        segment.truncate(found.holePosition());
      }
    }
    stats = new MetadataStats(clock);
    snapshots = new SnapshotStore(directory, found.snapshots());
    snapshots.deleteBefore(state.start());
    log = recover();
    committed = new CommittedOffsetFile(directory, state.end().offset());
    state.setCommittedBefore(committed.offset());
  }

  private PartitionLog recover() {
    TopicConfig topic = topicConfig();
    // The scan has told a torn tail from damage, so everything else counts as fsynced.
    PartitionLogRecovery.CheckpointState checkpoints =
        new PartitionLogRecovery.CheckpointState(
            false, false, Long.MAX_VALUE, state.start().offset(), -1, -1);
    PartitionLog recovered =
        new PartitionLog(
            PartitionLogRecovery.open(
                new TopicPartition(TOPIC, 0),
                directory,
                topic,
                checkpoints,
                PartitionLogRecovery.ProgressListener.NONE,
                clock.wallClockMs()),
            topic,
            deletions,
            () -> {});
    if (recovered.logEndOffset() != state.end().offset()) {
      recovered.closeWithoutFlush();
      throw StorageException.invalidState(
          directory, "the metadata log changed while it was opened. Is another process using it?");
    }
    // A killed process may have left records that are only in the page cache. The first fetch will
    // acknowledge them, so the flush before it must fsync.
    dirty = state.end().offset() > state.start().offset();
    return recovered;
  }

  private TopicConfig topicConfig() {
    long never = Long.MAX_VALUE;
    return new TopicConfig(
        /* compact= */ false,
        /* delete= */ true,
        /* deleteRetentionMs= */ never,
        /* minCleanableDirtyRatio= */ 1,
        /* minCompactionLagMs= */ 0,
        /* maxCompactionLagMs= */ never,
        /* compressionType= */ "producer",
        /* fileDeleteDelayMs= */ 0,
        /* flushMessages= */ never,
        /* flushMs= */ never,
        /* indexIntervalBytes= */ 4096,
        RaftClient.MAX_BATCH_BYTES,
        /* logAppendTime= */ false,
        /* timestampBeforeMaxMs= */ never,
        /* timestampAfterMaxMs= */ never,
        /* minInsyncReplicas= */ 1,
        /* preallocate= */ false,
        /* retentionBytes= */ -1,
        /* retentionMs= */ -1,
        config.segmentBytes(),
        /* segmentIndexBytes= */ 10 << 20,
        config.segmentMs(),
        /* segmentJitterMs= */ 0,
        new RecordConversion(0, 0, 0, Integer.MAX_VALUE, false));
  }

  LogState state() {
    return state;
  }

  ElectionState storedElection() {
    return storedElection;
  }

  void onCommitted(long offset) {
    if (offset > Math.max(committedOffset, state.snapshot().offset())) {
      setConflict(false); // A leader has confirmed this log.
    }
    committedOffset = offset;
    // The file never runs ahead of the fsyncs, so a log that ends before it has been damaged.
    if (!dirty || !config.quorum().isController()) {
      committed.advance(offset);
    }
  }

  DataLoss dataLoss() {
    return loss;
  }

  @Override
  public void append(ByteBuf batches) {
    long nowMs = clock.wallClockMs();
    if (dirty && log.appendMayBlock(batches, nowMs)) {
      // A power loss must not leave a new segment behind an incomplete one.
      fsync();
    }
    LogAppendResult result = log.stage(batches, -1, nowMs, AppendOrigin.REPLICATION, null);
    if (!result.isAppended()) {
      throw new IllegalStateException("The metadata log rejected a batch: " + result.message());
    }
    dirty = true;
  }

  /** A broker's copy counts towards no majority, so as in Apache Kafka it is only written. */
  @Override
  public void flush() {
    if (dirty && config.quorum().isController()) {
      fsync();
    } else {
      log.commit(clock.wallClockMs());
    }
  }

  private void fsync() {
    log.flush();
    dirty = false;
    committed.advance(Math.min(committedOffset, log.logEndOffset()));
  }

  @Override
  public void truncate(long endOffset) {
    committed.lowerTo(endOffset);
    log.truncateTo(endOffset, clock.wallClockMs());
    deleteSegments();
  }

  /** Returns where the log ends after the disk was full, which rolls back the unwritten batches. */
  long endAfterFullDisk() {
    try {
      // Also drops the epoch of a leader whose first batch was not written.
      log.truncateTo(Long.MAX_VALUE, clock.wallClockMs());
    } catch (StorageException e) {
      if (!e.isFull()) {
        throw e;
      }
    }
    return log.logEndOffset();
  }

  private void deleteSegments() {
    // Every read is a copy, so no reader holds a removed segment.
    deletions.deleteDue(Long.MAX_VALUE);
    fsync();
  }

  @Override
  public ByteBuf read(long offset, int maxBytes) {
    log.commit(clock.wallClockMs());
    LogSegmentSlice slice = log.view().read(offset, maxBytes, FetchIsolation.LOG_END, true).slice();
    if (slice == null) {
      throw StorageException.invalidState(
          directory, "offset " + offset + " has vanished from the metadata log. Restart this node");
    }
    try {
      ByteBuf bytes = Unpooled.wrappedBuffer(new byte[slice.sizeInBytes()]).clear();
      slice.readInto(bytes, 0, slice.sizeInBytes());
      Records records = new Records().wrap(bytes);
      while (records.next()) {
        records.ensureValid();
      }
      return bytes.writerIndex(records.position());
    } catch (IOException e) {
      throw StorageException.failed("read", slice.path(), e);
    } catch (InvalidRecordException e) {
      throw StorageException.corrupt(
          slice.path(),
          "the metadata log is damaged after offset "
              + offset
              + ": "
              + e.getMessage()
              + ". Restart this node, which checks the log and names the remedy");
    } finally {
      slice.release();
    }
  }

  @Override
  public long snapshotSize(OffsetAndEpoch snapshot) {
    return snapshots.size(snapshot);
  }

  @Override
  public ByteBuf readSnapshot(OffsetAndEpoch snapshot, long position, int bytes) {
    return snapshots.read(snapshot, position, bytes);
  }

  @Override
  public void writeSnapshot(OffsetAndEpoch snapshot, long position, ByteBuf bytes) {
    snapshots.download(snapshot, position, bytes);
  }

  @Override
  public @Nullable QuorumMembership installSnapshot(OffsetAndEpoch snapshot) {
    // The snapshot is verified and durable before the log is deleted. After a crash in between,
    // MetadataLogReader finds segments that do not continue it, and reports them as stale.
    QuorumMembership membership = snapshots.finishDownload(snapshot);
    if (membership == null) {
      stats.loadErrors.increment();
    } else {
      try {
        // Epochs without segments would look like a loss of data after a crash.
        DurableFileOps.delete(directory.resolve(LeaderEpochFileCache.FILE));
        log.truncateFullyAndStartAt(snapshot.offset(), clock.wallClockMs());
        deleteSegments();
        snapshots.deleteBefore(snapshot);
      } catch (StorageException e) {
        // Not even a full disk can be waited out halfway through. A restart completes the step.
        throw StorageException.invalidState(
            directory, "cannot install a snapshot: " + e.getMessage());
      }
    }
    return membership;
  }

  MetadataStats stats() {
    return stats;
  }

  /** Adopts a snapshot that this node has written, and applies the retention limits. */
  void addSnapshot(OffsetAndEpoch snapshot) {
    snapshots.add(snapshot);
    stats.onSnapshotWritten(Math.max(0, snapshots.size(snapshot)));
    if (snapshot.offset() <= state.snapshot().offset()) {
      // The leader's snapshot has replaced the log meanwhile.
      snapshots.deleteBefore(state.start());
      return;
    }
    state.onSnapshot(snapshot);
    fsync();
    long nowMs = clock.wallClockMs();
    // The log start moves only to the end of a snapshot, and the latest snapshot is never deleted.
    // So a replica can always rebuild the state from a snapshot and the records after it (KIP-630).
    for (OffsetAndEpoch next;
        (next = snapshots.secondOldest()) != null && isOverRetention(nowMs); ) {
      state.advanceStart(next);
      log.updateHighWatermark(next.offset());
      log.advanceLogStartOffset(next.offset(), nowMs);
      deleteSegments();
      snapshots.deleteBefore(next);
    }
  }

  private boolean isOverRetention(long nowMs) {
    return (config.retentionBytes() >= 0
            && log.view().sizeInBytes() + snapshots.totalBytes() > config.retentionBytes())
        || (config.retentionMs() >= 0 && nowMs - snapshots.oldestWriteMs() > config.retentionMs());
  }

  @Override
  public void saveElection(ElectionState election, QuorumMembership membership) {
    quorumState.write(election, membership);
  }

  @Override
  public void clearDataLoss() {
    lossFile.delete();
  }

  @Override
  public String recordConflict() {
    setConflict(true);
    return acceptCommand();
  }

  private void setConflict(boolean exists) {
    if (exists != stateFile.has(MetadataLogReport.CONFLICT)) {
      stateFile = StateFile.read(directory); // A starting broker keeps a key there too.
    }
    stateFile.set(MetadataLogReport.CONFLICT, exists ? "true" : null);
    try {
      stateFile.save();
    } catch (StorageException e) {
      if (!e.isFull()) {
        throw e;
      }
    }
  }

  @Override
  public String acceptCommand() {
    return DirectoryReport.acceptCommand(List.of(directory));
  }

  /** Closes the files. After a failure they cannot be trusted, so nothing more is written. */
  void close(boolean failed) {
    try {
      snapshots.abandonDownload();
      if (!failed) {
        log.flushForClose();
      }
    } catch (StorageException e) {
      // What was acknowledged is on disk, and the next start rebuilds the rest.
      if (!e.isFull()) {
        throw e;
      }
    } finally {
      log.closeWithoutFlush();
    }
  }
}
