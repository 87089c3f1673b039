package io.castellan.server.kafka.log;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.record.ControlRecord;
import io.castellan.kafka.protocol.record.InvalidRecordException;
import io.castellan.kafka.protocol.record.RecordBatch;
import io.castellan.kafka.protocol.record.Records;
import io.castellan.server.config.TopicConfig;
import io.castellan.server.fault.Fault;
import io.castellan.server.heap.StateBudget;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.log.producer.ActiveProducer;
import io.castellan.server.kafka.log.producer.AppendOrigin;
import io.castellan.server.kafka.log.producer.ProducerBudget;
import io.castellan.server.kafka.log.producer.ProducerLastOffsetAndEpoch;
import io.castellan.server.kafka.log.producer.ProducerStateEntry;
import io.castellan.server.kafka.log.producer.ProducerStateManager;
import io.castellan.server.kafka.log.producer.ProducerStateSnapshotFile;
import io.castellan.server.kafka.log.producer.TxnVerificationState;
import io.castellan.server.kafka.log.producer.VerificationGuard;
import io.castellan.server.kafka.log.segment.AbortedTxn;
import io.castellan.server.kafka.log.segment.LogSegment;
import io.castellan.server.kafka.log.segment.OpenSegmentCache;
import io.castellan.server.kafka.log.segment.PostRecoverySegmentCrcCheck;
import io.castellan.server.kafka.log.segment.RecordTimestampAndOffset;
import io.castellan.server.kafka.log.segment.SegmentBatchHeaderCursor;
import io.castellan.server.storage.DurableFileOps;
import io.castellan.server.storage.StorageException;
import io.netty.buffer.ByteBuf;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * The log of one partition: a directory of segments, appended at the end and deleted from the
 * start.
 *
 * <p>Owned by one storage lane. All methods except {@link #view} and those marked thread-safe must
 * run on that lane. The log has no lock, thread or clock: time is passed in, slow work is handed
 * out as a task ({@link #pendingFlush}), and other threads read through the {@link LogView}
 * published after each change.
 *
 * <p>Appended records are in the page cache when the call returns, so they survive a process crash.
 * They are fsynced as {@code flush.messages} and {@code flush.ms} require, or after a roll. Until
 * then, replication protects them against a host crash, as in Apache Kafka.
 *
 * <p>Invalid records produce an error result, not an exception. After a {@linkplain
 * StorageException#isRetriable retriable} {@link StorageException} the log is consistent and
 * usable. After any other, its files can no longer be trusted.
 */
public final class PartitionLog {
  private static final Logger LOG = LoggerFactory.getLogger(PartitionLog.class);
  private static final long WARNING_INTERVAL_MS = 6 * 3_600_000;

  private final TopicPartition topicPartition;
  private final Runnable ownerCheck;
  private final Records records = new Records();
  private final ProducerStateManager producers;
  private final ProducerBudget producerBudget;
  private final Path directory;
  private final LeaderEpochFileCache epochs;
  private final SegmentsWithTxnIndexFile txnIndexes;
  private final LogSegments segments;
  private final PartitionLogFlusher flusher;
  private final TxnVerificationState guards = new TxnVerificationState();
  private final LeaderLogAppender leaderAppender;
  private final FollowerLogAppender followerAppender;
  private TopicConfig config;
  private final PartitionLogOffsets offsets;
  private final JitteredSegmentRollTime rollAge;
  private final long checkpointedHighWatermark;
  private final long lostTailOffset;
  private PartitionLogEventListener owner = PartitionLogEventListener.NONE;
  private @Nullable RemoteLog remote;
  private @Nullable Runnable nextChangeListener;
  private boolean staged;

  /**
   * True if the log file has been truncated but the indexes and producer state have not been
   * updated to match yet.
   */
  private boolean truncationPending;

  /**
   * Whether the segments were changed to repair missing or corrupt files, and the result has not
   * been fsynced yet.
   */
  private boolean repairPending;

  /** Whether a segment may still have a pending {@link PostRecoverySegmentCrcCheck}. */
  private boolean verifying;

  /** The log end offset when the active segment's file was last confirmed to exist. */
  private long lastCheckedEndOffset;

  private long nextRetentionWarningMs;

  private volatile boolean closed;
  private volatile LogView view;
  private volatile @Nullable PartitionLog successor;

  /** Creates a log from the result of {@link PartitionLogRecovery}. */
  public PartitionLog(
      PartitionLogRecovery.LoadedLog loaded,
      TopicConfig config,
      FileDeletionQueue deletions,
      Runnable ownerCheck) {
    this.topicPartition = loaded.topicPartition();
    this.directory = loaded.directory();
    this.config = config;
    this.ownerCheck = ownerCheck;
    this.segments = new LogSegments(directory, loaded.segments(), deletions);
    this.epochs = loaded.epochs();
    this.txnIndexes = loaded.txnIndexes();
    this.flusher = new PartitionLogFlusher(directory, epochs, loaded.recoveryPoint());
    this.producers = loaded.producers();
    this.producerBudget = new ProducerBudget(producers, guards, StateBudget.PROCESS);
    this.leaderAppender = new LeaderLogAppender(producers, guards, producerBudget, this::stage);
    this.followerAppender = new FollowerLogAppender(this, this::stage);
    this.offsets =
        new PartitionLogOffsets(
            loaded.logStartOffset(), loaded.logEndOffset(), loaded.highWatermark());
    this.rollAge = new JitteredSegmentRollTime(topicPartition, config);
    this.checkpointedHighWatermark = loaded.highWatermark();
    this.lostTailOffset = loaded.mayHaveLostTail() ? loaded.logEndOffset() : -1;
    this.verifying = segments.active().verification() != null;
    this.lastCheckedEndOffset = offsets.logEndOffset;
    producers.onHighWatermark(offsets.highWatermark);
    this.view = newView();
  }

  public TopicPartition topicPartition() {
    return topicPartition;
  }

  /** Returns the partition's directory. */
  public Path directory() {
    return directory;
  }

  /** Returns the latest snapshot of the log. Thread-safe. */
  public LogView view() {
    return view;
  }

  /** Redirects readers that hold a snapshot of this log to the log that replaces it. */
  public void replacedBy(PartitionLog next) {
    ownerCheck.run();
    successor = next;
  }

  private LogView latestView() {
    PartitionLog next = successor;
    return next == null ? view : next.latestView();
  }

  public TopicConfig config() {
    return config;
  }

  /** Registers the log's segments with its lane's cache of open files. */
  public void setOpenSegmentCache(OpenSegmentCache cache) {
    segments.setOpenSegmentCache(cache);
  }

  /** Sets the partition that owns the log. */
  public void setOwner(PartitionLogEventListener partition) {
    owner = partition;
  }

  /**
   * Sets a listener that runs once, at the next change of the log's offsets, segments or recovery
   * point. It must not call back into the log.
   *
   * @param listener replaces the previous listener; null removes it
   */
  public void setNextChangeListener(@Nullable Runnable listener) {
    nextChangeListener = listener;
  }

  /**
   * Returns true if earlier changes still need periodic maintenance: a check for deleted files, an
   * fsync of closed segments, a CRC check, or a write of the list of transaction indexes.
   */
  public boolean hasPendingMaintenance() {
    return hasUncheckedAppends()
        || flusher.recoveryPoint() < segments.active().baseOffset()
        || pendingVerification() != null
        || txnIndexes.hasWriteFailed();
  }

  /**
   * Returns the checkpointed high watermark at the time of loading. A value above the log end
   * offset proves that records were lost.
   */
  public long checkpointedHighWatermark() {
    return checkpointedHighWatermark;
  }

  /**
   * Returns the log end offset at the time of loading if records after it may have been lost in a
   * crash, and otherwise -1.
   */
  public long lostTailOffset() {
    return lostTailOffset;
  }

  /** Applies a new topic config. */
  public void updateConfig(TopicConfig newConfig) {
    ownerCheck.run();
    config = newConfig;
    rollAge.recompute(config);
    if (!config.tiering().enabled() && offsets.logStartOffset < segments.first().baseOffset()) {
      commitIfStaged();
      startAtFirstSegment();
      publish();
    }
  }

  /** Sets the log's part in tiered storage, or null if it has none. */
  @SuppressWarnings("ReferenceEquality") // Each instance is a view of its own.
  public void setRemote(@Nullable RemoteLog newRemote) {
    if (newRemote != remote) {
      commitIfStaged();
      remote = newRemote;
      publish();
    }
  }

  /**
   * Returns the offset of the next record, counting appends that are queued but not yet written to
   * the segment file.
   */
  public long logEndOffset() {
    return offsets.logEndOffset;
  }

  /** Returns the offset below which the log is fsynced and verified, and needs no recovery. */
  public long recoveryPoint() {
    PostRecoverySegmentCrcCheck pending = pendingVerification();
    return Math.min(
        flusher.recoveryPoint(), pending == null ? Long.MAX_VALUE : pending.fromOffset());
  }

  /**
   * Returns the pending CRC check of the batches that recovery skipped, or null. The caller runs it
   * on another thread.
   */
  public @Nullable PostRecoverySegmentCrcCheck pendingVerification() {
    if (verifying) {
      for (LogSegment segment : segments.array()) {
        PostRecoverySegmentCrcCheck pending = segment.verification();
        if (pending != null) {
          return pending;
        }
      }
      verifying = false;
    }
    return null;
  }

  RateLimitedPartitionLogger logger() {
    return owner.logger();
  }

  public long highWatermark() {
    return offsets.highWatermark;
  }

  /** Returns true if the log is closed, for example because its topic was deleted. Thread-safe. */
  public boolean isClosed() {
    return closed;
  }

  public long logStartOffset() {
    return offsets.logStartOffset;
  }

  /** Returns the offsets to write to the log directory's checkpoints. */
  public LogCheckpointOffsets checkpointOffsets() {
    // Queued appends need not be written first, because they do not affect the checkpointed
    // offsets.
    ownerCheck.run();
    boolean impliedByFirstSegment =
        !config.tiering().enabled() && offsets.logStartOffset <= segments.first().baseOffset();
    return new LogCheckpointOffsets(
        topicPartition,
        recoveryPoint(),
        impliedByFirstSegment ? -1 : offsets.logStartOffset,
        offsets.highWatermark,
        offsets.cleanerOffset);
  }

  /**
   * Starts a new leader epoch. The epoch is persisted only with its first records, since an epoch
   * without records can safely be lost.
   *
   * @return the start offset of the epoch
   */
  public long becomeLeader(int leaderEpoch) {
    commitIfStaged();
    epochs.assign(leaderEpoch, offsets.logEndOffset);
    guards.clear();
    publish();
    return offsets.logEndOffset;
  }

  /**
   * Appends records and writes them to the segment file.
   *
   * @param buffer the batches; a trailing partial batch is ignored. Batch headers are modified in
   *     place, but the buffer's indexes and reference count are not. No other thread may use the
   *     bytes meanwhile
   * @param leaderEpoch the current leader epoch; ignored for replicated batches, which carry their
   *     own
   * @throws StorageException if the write fails
   */
  public LogAppendResult append(ByteBuf buffer, int leaderEpoch, long nowMs, AppendOrigin origin) {
    LogAppendResult result = stage(buffer, leaderEpoch, nowMs, origin, null);
    commit(nowMs);
    return result;
  }

  /**
   * Appends records like {@link #append}, but defers the write to {@link #commit}, so that several
   * appends share one system call. Until the commit returns, the records are invisible to readers
   * and must not be acknowledged. Every other method that changes the log commits first.
   *
   * @param buffer as in {@link #append}; its bytes must not be used until the commit
   * @param guard the verification guard of a client's transactional batch, or null if the
   *     transaction needs no verification
   * @throws StorageException as in {@link #commit}
   */
  public LogAppendResult stage(
      ByteBuf buffer,
      int leaderEpoch,
      long nowMs,
      AppendOrigin origin,
      @Nullable VerificationGuard guard) {
    ownerCheck.run();
    try {
      finishTruncation();
      return validateAndStage(buffer, leaderEpoch, nowMs, origin, guard);
    } catch (StorageException e) {
      throw e.isRetriable() ? rollBackStaged(e) : e;
    }
  }

  /** Returns whether appending these batches may fsync, or open or create files, as a roll does. */
  public boolean appendMayBlock(ByteBuf batches, long nowMs) {
    LogSegment active = segments.active();
    if (truncationPending
        || !active.isOpen()
        || config.flushMessages() != Long.MAX_VALUE
        || config.flushMs() != Long.MAX_VALUE) {
      return true;
    }
    int bytes = batches.readableBytes();
    long timestamp = config.logAppendTime() ? nowMs : -1;
    try {
      for (records.wrap(batches, batches.readerIndex(), bytes); records.next(); ) {
        if (records.magic() < RecordBatch.MAGIC) {
          return true;
        }
        timestamp = Math.max(timestamp, records.batch().maxTimestamp());
      }
    } catch (InvalidRecordException e) {
      return true;
    }
    return active.shouldRoll(
        config, rollAge.maxAgeMs(), bytes, timestamp, offsets.logEndOffset + bytes, nowMs);
  }

  private LogAppendResult validateAndStage(
      ByteBuf buffer,
      int leaderEpoch,
      long nowMs,
      AppendOrigin origin,
      @Nullable VerificationGuard guard) {
    if (origin == AppendOrigin.REPLICATION) {
      return followerAppender.append(
          buffer, config.segmentBytes(), offsets.logStartOffset, offsets.logEndOffset, nowMs);
    }
    if (origin == AppendOrigin.COPY) {
      return new CopyLogAppender(this, this::stage).append(buffer, leaderEpoch, nowMs);
    }
    LogAppendResult intercepted =
        config.copyOf() == null ? null : CopyLogAppender.intercept(this, buffer, origin);
    if (intercepted != null) {
      return intercepted;
    }
    return leaderAppender.appendAsLeader(
        buffer,
        new LeaderLogAppender.Context(
            config,
            origin,
            guard,
            leaderEpoch,
            offsets.logStartOffset,
            offsets.logEndOffset,
            nowMs));
  }

  private void stage(
      ByteBuf batches, long nextOffset, RecordTimestampAndOffset largest, long nowMs) {
    int index = batches.readerIndex();
    int bytes = batches.readableBytes();
    if (!segments.active().isOpen()) {
      openActive();
    }
    if (segments
        .active()
        .shouldRoll(
            config, rollAge.maxAgeMs(), bytes, largest.timestamp(), nextOffset - 1, nowMs)) {
      roll(nowMs);
    }
    LogSegment active = segments.writable(config);
    if (!staged) {
      // Open the segment file before queuing the batches, so that a failure to open it needs no
      // rollback.
      active.ensureOpen();
      staged = true;
      offsets.lastAppendPosition = active.sizeInBytes();
      offsets.lastAppendOffset = offsets.logEndOffset;
    }
    active.stage(batches, nextOffset - 1, largest, config.indexIntervalBytes());
    flusher.onAppend(nextOffset - offsets.logEndOffset, nowMs);
    offsets.logEndOffset = nextOffset;
    updateStateFromBatches(active, batches, index, bytes);
  }

  private void openActive() {
    try {
      segments.writable(config).ensureOpen();
    } catch (StorageException e) {
      if (!e.isMissing()) {
        throw e;
      }
      repair();
    }
  }

  /**
   * Writes the queued appends and makes them visible to readers.
   *
   * @throws StorageException if the write fails, in which case none of them is appended. If the
   *     disk {@linkplain StorageException#isFull is full}, the log is rolled back to its state
   *     before the first queued append and remains usable
   */
  public void commit(long nowMs) {
    ownerCheck.run();
    if (staged) {
      commitStaged();
    }
    // Apply flush.messages and flush.ms even if this call wrote nothing. A segment roll may have
    // written the queued appends earlier.
    if (flusher.isFlushDue(config, nowMs)) {
      flush();
    }
  }

  private void commitStaged() {
    try {
      // A full disk is the only write failure from which the log can recover.
      segments.active().write();
    } catch (StorageException e) {
      throw e.isFull() ? rollBackStaged(e) : e;
    }
    staged = false;
    publish();
  }

  /**
   * Rolls back the queued appends after a retriable write failure, restoring the state that readers
   * last saw. The producer state is rebuilt from the last snapshot and the batches after it.
   */
  private StorageException rollBackStaged(StorageException cause) {
    if (staged) {
      staged = false;
      long from = offsets.lastAppendOffset;
      int epoch = epochs.latestEpoch();
      segments.active().discardStaged(offsets.lastAppendPosition);
      beginTruncation(from);
      // Restore the current leader epoch, which the truncation removed if it had no records yet.
      epochs.assign(epoch, from);
      publish();
      try {
        finishTruncation();
      } catch (StorageException e) {
        if (!e.isRetriable()) {
          throw e;
        }
      }
    }
    return cause;
  }

  /**
   * Writes the queued appends and completes any pending truncation. Every other change to the log
   * calls this first, so that changes take effect in order.
   */
  private void prepareForChange() {
    commitIfStaged();
    finishTruncation();
  }

  private void commitIfStaged() {
    ownerCheck.run();
    if (staged) {
      commitStaged();
    }
  }

  /**
   * Updates the leader epochs, producer state and transaction index from batches that were just
   * queued for writing.
   */
  private void updateStateFromBatches(LogSegment active, ByteBuf batches, int index, int bytes) {
    try {
      for (records.wrap(batches, index, bytes); records.next(); ) {
        if (records.magic() < RecordBatch.MAGIC) {
          continue;
        }
        RecordBatch batch = records.batch();
        epochs.assign(batch.partitionLeaderEpoch(), batch.baseOffset());
        if (batch.hasProducerId()) {
          AbortedTxn aborted =
              producers.apply(batch, batch.isControl() ? ControlRecord.of(batch) : null);
          if (aborted != null && active.txnIndex().append(aborted)) {
            flusher.onDirectoryChanged();
          }
        }
      }
    } catch (InvalidRecordException e) {
      // This cannot happen unless the buffer was modified after its batches were validated and
      // queued for writing.
      throw new IllegalStateException(
          "A validated batch became invalid while it was being appended to " + topicPartition, e);
    }
  }

  /**
   * Closes the active segment and starts a new one at the log end offset. The closed segment is
   * fsynced later through {@link #pendingFlush}.
   */
  public void roll(long nowMs) {
    prepareForChange();
    checkActiveSegment();
    LogSegment active = segments.active();
    if (active.sizeInBytes() == 0 && active.baseOffset() == offsets.logEndOffset) {
      return;
    }
    flusher.seal(active, offsets.logEndOffset, config);
    writeSnapshot();
    startSegment(nowMs);
  }

  private void writeSnapshot() {
    flusher.onSnapshot(
        ProducerStateSnapshotFile.write(directory, offsets.logEndOffset, producers, false));
  }

  private void startSegment(long nowMs) {
    segments.add(offsets.logEndOffset, config, nowMs);
    flusher.onDirectoryChanged();
    rollAge.recompute(config);
    offsets.lastAppendOffset = -1;
    publish();
  }

  /**
   * Advances the log end offset without appending records. A future log uses this to reproduce an
   * offset gap at the end of the log that it copies.
   */
  public void skipTo(long offset, long nowMs) {
    prepareForChange();
    if (offset > offsets.logEndOffset) {
      flusher.seal(segments.active(), offsets.logEndOffset, config);
      segments.add(offset, config, nowMs);
      flusher.onDirectoryChanged();
      offsets.logEndOffset = offset;
      offsets.lastAppendOffset = -1;
      publish();
    }
  }

  /**
   * Sets the high watermark, clamped to the log's range.
   *
   * @return true if it changed
   */
  public boolean updateHighWatermark(long offset) {
    commitIfStaged();
    long bounded = offsets.clamp(offset);
    if (bounded == offsets.highWatermark) {
      return false;
    }
    offsets.highWatermark = bounded;
    producers.onHighWatermark(bounded);
    publish();
    return true;
  }

  /**
   * Advances the log start offset, as for DeleteRecords, and deletes the segments below it.
   *
   * @param offset the new log start offset; ignored if it is below the current one
   * @return {@code OFFSET_OUT_OF_RANGE} if the offset is above the high watermark, otherwise {@code
   *     NONE}
   */
  public ErrorCode advanceLogStartOffset(long offset, long nowMs) {
    prepareForChange();
    if (offset > offsets.highWatermark) {
      return ErrorCode.OFFSET_OUT_OF_RANGE;
    }
    if (offset > offsets.logStartOffset) {
      offsets.logStartOffset = offset;
      epochs.truncateFromStart(offset);
      publish();
      int count = LogRetentionPolicy.countBelowLogStart(segments.array(), offsets.logStartOffset);
      logDeletion(count, LogRetentionPolicy.REASON_BELOW_LOG_START);
      deleteOldest(count, nowMs);
    }
    return ErrorCode.NONE;
  }

  /**
   * Deletes the segments below the log start offset and, if the cleanup policy includes delete,
   * those that breach the retention time or size.
   *
   * @return the number of segments deleted
   */
  public int applyRetention(long nowMs) {
    prepareForChange();
    LogRetentionPolicy policy = new LogRetentionPolicy(view, config, nowMs);
    int count = policy.deletableCount();
    if (count > 0) {
      logDeletion(count, policy.reason(count));
    }
    long endOffset =
        count == 0 ? 0 : segments.endOffsetOf(segments.array()[count - 1], offsets.logEndOffset);
    if (!policy.isUploaded(endOffset)
        && endOffset > offsets.logStartOffset
        && config.tiering().enabled()) {
      // Uploads are disabled. The log cannot have a gap, so its remote part expires too.
      offsets.logStartOffset = endOffset;
    }
    boolean rolls = count == segments.count() || policy.mustRollToUpload(count);
    // The log must always have a segment, so it rolls before the active one is deleted. Delete
    // the closed segments first, because the roll needs disk space.
    int closedCount = Math.min(count, segments.count() - 1);
    deleteOldest(closedCount, nowMs);
    if (count > closedCount) {
      deleteAll(nowMs);
    } else if (rolls) {
      roll(nowMs);
    }
    warnIfRetentionIsBlocked(nowMs);
    return count;
  }

  /** Applies the retention, and also deletes an active segment that has only deleted records. */
  public void freeSpace(long nowMs) {
    applyRetention(nowMs);
    if (offsets.logStartOffset == offsets.logEndOffset
        && segments.active().baseOffset() < offsets.logEndOffset) {
      logDeletion(segments.count(), LogRetentionPolicy.REASON_BELOW_LOG_START);
      deleteAll(nowMs);
    }
  }

  /**
   * Replaces the segments with an empty one, even if they hold the only space that can be freed.
   */
  private void deleteAll(long nowMs) {
    try {
      roll(nowMs);
    } catch (StorageException e) {
      if (!e.isFull() || e.isOutOfDescriptors()) {
        throw e;
      }
      // Empty files need no blocks, and the old segment needs no indexes. The new one must be
      // durable first, because only its name keeps the offsets from being used again.
      startSegment(nowMs);
      DurableFileOps.fsyncDirectory(directory);
      LogSegments.delete(removeOldest(segments.count() - 1));
      // A crash before this forgets only the producers of the deleted records.
      writeSnapshot();
      deleteObsoleteState();
      return;
    }
    deleteOldest(segments.count() - 1, nowMs);
  }

  private void logDeletion(int count, String reason) {
    if (count > 0) {
      LogSegment[] all = segments.array();
      owner
          .logger()
          .logDeletion(
              LOG,
              "Deleting segments",
              topicPartition,
              "reason=[{}] segments={} bytes={} fromOffset={} untilOffset={}",
              reason,
              count,
              Arrays.stream(all, 0, count).mapToLong(LogSegment::sizeInBytes).sum(),
              all[0].baseOffset(),
              segments.endOffsetOf(all[count - 1], offsets.logEndOffset));
    }
  }

  private void warnIfRetentionIsBlocked(long nowMs) {
    LogSegment oldest = segments.first();
    if (nowMs >= nextRetentionWarningMs
        && LogRetentionPolicy.isBlockedByFutureTimestamp(oldest, config, nowMs)) {
      nextRetentionWarningMs = nowMs + WARNING_INTERVAL_MS;
      owner
          .logger()
          .log(
              LOG,
              Level.WARN,
              Fault.RETENTION_BLOCKED.text(),
              topicPartition,
              "timestamp={} offset={} nextSegmentOffset={} segments={} bytes={}",
              Instant.ofEpochMilli(oldest.maxTimestamp().timestamp()),
              oldest.maxTimestamp().offset(),
              segments.endOffsetOf(oldest, offsets.logEndOffset),
              segments.count(),
              view.sizeInBytes());
    }
  }

  /**
   * Returns true if {@link #checkAppendedFile} needs to run again to look for a deleted active
   * segment file. That is the case after new appends, and while a repair or truncation is
   * unfinished.
   */
  public boolean hasUncheckedAppends() {
    return lastCheckedEndOffset != offsets.logEndOffset || repairPending || truncationPending;
  }

  /**
   * Repairs the log if the active segment's file has been deleted, and retries any unfinished
   * repair or truncation.
   */
  public void checkAppendedFile() {
    if (repairPending || segments.active().isLogMissing()) {
      repair();
    }
    prepareForChange();
    lastCheckedEndOffset = offsets.logEndOffset;
  }

  /**
   * Repairs the log if the active segment or another open segment has been deleted or is corrupt.
   */
  public void checkOpenFiles() {
    if (Arrays.stream(segments.array())
        .anyMatch(segment -> segment.isDamaged() || (segment.isOpen() && segment.isLogMissing()))) {
      repair();
    }
    checkActiveSegment();
  }

  private void checkActiveSegment() {
    LogSegment active = segments.active();
    if (active.isLogMissing()
        || active.isIndexMissing()
        || (!active.hasFiles() && Files.notExists(directory))) {
      repair();
    }
  }

  /**
   * Checks every file and repairs those that were deleted externally or that a {@link
   * PostRecoverySegmentCrcCheck} found corrupt; see {@link PartitionLogRepairer}. May block for a
   * long time.
   */
  public void repair() {
    commitIfStaged();
    notifyChangeListener();
    if (Files.notExists(directory)
        || Arrays.stream(segments.array())
            .anyMatch(segment ->
                segment.isDamaged() || segment.isLogMissing() || segment.needsReindex())) {
      new PartitionLogRepairer(this, segments, owner, this::onSegmentsRepaired).run();
      repairPending = true;
    }
    if (repairPending) {
      finishTruncation();
      // The repair may have left an offset gap. Write a producer snapshot at the log end, so that
      // crash recovery need not rebuild producer state across the gap. Then fsync, so that recovery
      // does not mistake the gap for a power loss.
      flusher.onTruncate(offsets.logEndOffset);
      if (offsets.logEndOffset > 0) {
        flusher.onSnapshot(
            ProducerStateSnapshotFile.write(directory, offsets.logEndOffset, producers, false));
      }
      epochs.markDirtyIfFileMissing();
      flush();
      repairPending = false;
      owner.onRepaired();
    }
  }

  /** Repairs what {@link LogView#isDamagedAt} has found. */
  public void salvage(long offset) {
    prepareForChange();
    if (offset >= offsets.logStartOffset) {
      new PartitionLogRepairer(this, segments, owner, this::onSegmentsRepaired).salvage(offset);
      repair();
    }
  }

  private void onSegmentsRepaired() {
    repairPending = true;
    startAtFirstSegment();
    offsets.lastAppendOffset = -1;
    publish();
  }

  /** Raises the offsets after the first segments have gone, except a tiered log's start offset. */
  private void startAtFirstSegment() {
    long baseOffset = segments.first().baseOffset();
    if (!config.tiering().enabled()) {
      offsets.logStartOffset = Math.max(offsets.logStartOffset, baseOffset);
    }
    offsets.highWatermark = offsets.clamp(Math.max(offsets.highWatermark, baseOffset));
    epochs.truncateFromStart(offsets.logStartOffset);
  }

  /** Returns the last record of each active producer, which compaction must preserve. */
  public Map<Long, ProducerLastOffsetAndEpoch> lastRecords() {
    prepareForChange();
    return producers.lastRecords();
  }

  /** Returns the state of a producer that has an open transaction, or null. */
  public @Nullable ActiveProducer openTransaction(long producerId) {
    ownerCheck.run();
    ProducerStateEntry producer = producers.get(producerId);
    return producer == null || producer.txnFirstOffset < 0 ? null : producer.toActiveProducer();
  }

  /** Returns the number of producer ids with state. Thread-safe. */
  public int producerCount() {
    return producerBudget.producerCount();
  }

  /** Returns the active producers in no particular order. */
  public List<ActiveProducer> activeProducers() {
    ownerCheck.run();
    return producers.all().stream().map(ProducerStateEntry::toActiveProducer).toList();
  }

  /**
   * Swaps a compacted segment in for its source segments.
   *
   * @return false, with the log unchanged, if a source has since been deleted or truncated
   */
  public boolean replaceSegments(CompactedSegmentSwap cleaned, long nowMs) {
    prepareForChange();
    if (closed
        || cleaned.truncationCount() != offsets.truncationCount
        || !segments.replace(cleaned.segment(), cleaned.sources())) {
      return false;
    }
    flusher.onDirectoryChanged();
    publish();
    segments.scheduleDeletion(cleaned.sources(), nowMs + config.fileDeleteDelayMs());
    for (int i = 1; i < cleaned.sources().size(); i++) {
      ProducerStateSnapshotFile.delete(directory, cleaned.sources().get(i).baseOffset());
    }
    return true;
  }

  /**
   * Advances the cleaner offset after a compaction has finished.
   *
   * @return false if the log was truncated or moved during the compaction, so that the compacted
   *     offset range may now hold different records
   */
  public boolean onCleaned(CompactionPassResult compaction) {
    prepareForChange();
    if (!compaction.isFor(this) || compaction.truncationCount() != offsets.truncationCount) {
      return false;
    }
    offsets.cleanerOffset = Math.min(compaction.endOffset(), offsets.logEndOffset);
    publish();
    return true;
  }

  /** Restores the cleaner offset from the checkpoint, before the log is handed to its lane. */
  public void restoreCleanerOffset(long offset) {
    // Cap the cleaner offset at the log end offset, because recovery may have truncated the log.
    offsets.cleanerOffset = Math.min(offset, offsets.logEndOffset);
    publish();
  }

  private void deleteOldest(int count, long nowMs) {
    if (count > 0) {
      segments.scheduleDeletion(removeOldest(count), nowMs + config.fileDeleteDelayMs());
      deleteObsoleteState();
    }
  }

  private List<LogSegment> removeOldest(int count) {
    List<LogSegment> removed = segments.removeOldest(count);
    flusher.onDirectoryChanged();
    startAtFirstSegment();
    publish();
    LogSegments.markDeleted(removed);
    return removed;
  }

  private void deleteObsoleteState() {
    ProducerStateSnapshotFile.deleteBelow(directory, segments.first().baseOffset());
    try {
      epochs.writeIfDirty();
    } catch (StorageException e) {
      // A deletion must succeed on a full disk. The checkpoint stays dirty, and until it is written
      // it only has epochs that are no longer needed.
      if (!e.isFull()) {
        throw e;
      }
    }
  }

  /**
   * Truncates the log to an offset, as a diverged follower does. A batch that spans the offset is
   * removed entirely, and the log then ends at that batch's base offset.
   *
   * @param offset the upper bound for the new log end offset
   */
  public void truncateTo(long offset, long nowMs) {
    prepareForChange();
    if (offset >= offsets.logEndOffset) {
      // No records need truncating, but still drop any leader epoch that has no records. If this
      // broker was leader without appending anything, the new leader may not know that epoch.
      epochs.truncateFromEnd(offsets.logEndOffset);
      publish();
      return;
    }
    repair();
    if (offset < segments.first().baseOffset()) {
      // A tiered log keeps its start offset, and gets the state at its local start from the store.
      truncateFullyAndStartAt(Math.min(offset, offsets.logStartOffset), nowMs);
      return;
    }
    // Open the segment's files before modifying the log, so that a temporary failure to open them
    // leaves the log unchanged.
    LogSegment lastKeptSegment = segments.floor(offset);
    SegmentBatchHeaderCursor firstRemovedBatch =
        lastKeptSegment.find(offset, lastKeptSegment.sizeInBytes());
    long newEndOffset =
        firstRemovedBatch == null
            ? offset
            : Math.min(offset, Math.max(offsets.logStartOffset, firstRemovedBatch.baseOffset()));
    List<LogSegment> removed = segments.removeAfter(offset);
    // Delete the newest segments first, so that a crash midway leaves no gap in the log.
    LogSegments.markDeleted(removed);
    if (firstRemovedBatch != null) {
      view.truncating = true;
      lastKeptSegment.truncateLog(firstRemovedBatch.position());
    }
    offsets.truncateTo(newEndOffset);
    beginTruncation(newEndOffset);
    segments.scheduleDeletion(removed, nowMs + config.fileDeleteDelayMs());
    try {
      finishTruncation();
    } finally {
      publish();
    }
    if (!removed.isEmpty()) {
      // A power cut must not bring them back beside the records that get their offsets.
      DurableFileOps.fsyncDirectory(directory);
    }
    epochs.writeIfDirty();
  }

  /**
   * Applies a truncation to the offsets and epochs without opening any file. {@link
   * #finishTruncation} completes it.
   */
  private void beginTruncation(long offset) {
    flusher.onTruncate(offset);
    offsets.resetEndTo(offset);
    epochs.truncateFromEnd(offset);
    truncationPending = true;
  }

  /**
   * Completes a pending log truncation by truncating the indexes and rebuilding the producer state.
   * This step opens files, so it can fail. Appends are rejected until it has succeeded.
   */
  private void finishTruncation() {
    if (truncationPending) {
      segments.active().truncateIndexes(offsets.logEndOffset);
      ProducerStateSnapshotFile.deleteAbove(directory, offsets.logEndOffset);
      ProducerStateManager replayed = new ProducerStateManager(topicPartition.toString());
      ProducerStateRebuilder rebuilder = new ProducerStateRebuilder(directory, segments.array());
      rebuilder.rebuild(replayed, offsets.logStartOffset, offsets.logEndOffset);
      rebuilder.addUncommittedBatches(replayed, offsets.highWatermark, offsets.logEndOffset);
      producers.replaceWith(replayed);
      producers.onHighWatermark(offsets.highWatermark);
      truncationPending = false;
      publish();
    }
  }

  /**
   * Deletes all records and restarts the log at an offset, as a follower does when its log ends
   * below the leader's log start offset.
   */
  public void truncateFullyAndStartAt(long offset, long nowMs) {
    prepareForChange();
    List<LogSegment> removed = segments.replaceAll(offset, config, nowMs);
    flusher.onTruncate(offset);
    offsets.truncateTo(offset);
    offsets.logStartOffset = offset;
    offsets.highWatermark = offset;
    producers.clear();
    epochs.clear();
    publish();
    segments.scheduleDeletion(removed, nowMs + config.fileDeleteDelayMs());
    epochs.writeIfDirty();
    ProducerStateSnapshotFile.deleteAbove(directory, -1);
  }

  /**
   * Deletes all records and restarts the log after records that are only in tiered storage. The new
   * segment is created last. A crash before that leaves an empty log at {@code logStartOffset}, and
   * never one that lacks the leader epochs or the open transactions.
   */
  public void restartAfter(LogPrefix prefix, long logStartOffset, long nowMs) {
    long offset = prefix.endOffset();
    truncateFullyAndStartAt(logStartOffset, nowMs);
    if (offset <= logStartOffset) {
      return;
    }
    ProducerStateManager restored =
        ProducerStateSnapshotFile.install(directory, offset, prefix.producerSnapshot());
    List<LogSegment> removed;
    try {
      epochs.restore(prefix.epochs());
      epochs.truncateFromEnd(offset);
      epochs.truncateFromStart(logStartOffset);
      epochs.writeIfDirty();
      removed = segments.replaceAll(offset, config, nowMs);
    } catch (StorageException e) {
      epochs.clear();
      throw e;
    }
    flusher.onDirectoryChanged();
    offsets.resetEndTo(offset);
    offsets.highWatermark = offset;
    producers.replaceWith(restored);
    producers.onHighWatermark(offset);
    publish();
    segments.scheduleDeletion(removed, nowMs + config.fileDeleteDelayMs());
  }

  /** Rebuilds a missing or damaged producer snapshot at a segment's base offset. */
  public void rebuildSnapshot(long offset) {
    prepareForChange();
    ProducerStateManager replayed = new ProducerStateManager(topicPartition.toString());
    new ProducerStateRebuilder(directory, segments.array())
        .rebuild(replayed, offsets.logStartOffset, offset);
    flusher.onSnapshot(ProducerStateSnapshotFile.write(directory, offset, replayed, false));
  }

  /**
   * With {@code flush.messages=1}, fsyncs the records that their append left unflushed, because the
   * process was killed or the fsync failed. Call it before the log end offset counts as replicated.
   */
  public void flushIfPromised() {
    if (config.flushMessages() == 1 && flusher.recoveryPoint() < offsets.logEndOffset) {
      flush();
    }
  }

  /** Fsyncs everything that has been appended. May block for a long time. */
  public void flush() {
    prepareForChange();
    notifyChangeListener();
    long startNanos = System.nanoTime();
    flusher.flush(segments.array(), offsets.logEndOffset);
    owner.onFlushed(System.nanoTime() - startNanos);
  }

  /**
   * Flushes the log if {@code flush.ms} or {@code flush.messages} is exceeded. Called periodically.
   */
  public void flushIfDue(long nowMs) {
    prepareForChange();
    if (flusher.isFlushDue(config, nowMs)) {
      flush();
    }
  }

  /**
   * Returns a task that fsyncs the unflushed closed segments on another thread, or null if there
   * are none or a task is already in flight.
   */
  public @Nullable SegmentFlushTask pendingFlush() {
    prepareForChange();
    return flusher.nextFlushTask(segments.array());
  }

  /** Records that a task from {@link #pendingFlush} has finished, successfully or not. */
  public void onFlushed(SegmentFlushTask task) {
    ownerCheck.run();
    flusher.onFlushed(task);
  }

  /**
   * Saves the log end offset as the point from which crash recovery resumes, if recovery would
   * otherwise scan more than {@code intervalBytes}. Returns true if it was saved.
   */
  public boolean maybeWriteRecoveryMark(int intervalBytes) {
    prepareForChange();
    txnIndexes.update(segments.array());
    return flusher.maybeWriteRecoveryMark(
        segments.active(), offsets.logEndOffset, producers, intervalBytes);
  }

  public OptionalLong highestProducerId() {
    return producers.all().stream().mapToLong(producer -> producer.producerId).max();
  }

  /**
   * Removes the state of idle producers.
   *
   * @param expirationMs {@code producer.id.expiration.ms}
   * @return the number of producers removed
   */
  public int expireProducers(long nowMs, long expirationMs) {
    ownerCheck.run();
    guards.expire(nowMs, expirationMs);
    int expired = producers.expire(nowMs, expirationMs);
    producerBudget.count();
    return expired;
  }

  /** Flushes and closes the log. Does no writes if nothing was appended since it was opened. */
  public void close() {
    if (!closed) {
      flushForClose();
      closeWithoutFlush();
    }
  }

  /**
   * Writes and fsyncs everything that {@link #close} needs. May be retried if the disk was full.
   */
  public void flushForClose() {
    Runnable fsyncs = prepareClose();
    if (fsyncs != null) {
      DurableFileOps.fsyncParent(directory);
      fsyncs.run();
    }
  }

  /**
   * Does the writes of {@link #flushForClose}, and returns its fsyncs, or null if it needs none.
   * The caller first fsyncs the log directory, which many logs share. Any thread may then run them,
   * but the lane must not use the log until they have ended.
   */
  public @Nullable Runnable prepareClose() {
    commitIfStaged();
    checkActiveSegment();
    finishTruncation();
    txnIndexes.update(segments.array());
    if (segments.active().seal()) {
      flusher.onSealed();
    }
    if (offsets.logEndOffset > 0
        && !ProducerStateSnapshotFile.exists(directory, offsets.logEndOffset)) {
      flusher.onSnapshot(
          ProducerStateSnapshotFile.write(directory, offsets.logEndOffset, producers, false));
    }
    return flusher.needsFlushForClose(offsets.logEndOffset)
        ? () -> flusher.flushForClose(segments.array(), offsets.logEndOffset)
        : null;
  }

  /**
   * Releases the files without writing anything, because the log is being deleted or its directory
   * has failed.
   */
  public void closeWithoutFlush() {
    ownerCheck.run();
    if (!closed) {
      closed = true;
      producerBudget.close();
      segments.release();
    }
  }

  private void notifyChangeListener() {
    Runnable listener = nextChangeListener;
    if (listener != null) {
      nextChangeListener = null;
      listener.run();
    }
  }

  private void publish() {
    producerBudget.count();
    notifyChangeListener();
    view = newView();
  }

  private LogView newView() {
    return new LogView(
        offsets,
        segments,
        producers.firstUnstableOffset(),
        epochs.entries(),
        remote,
        owner,
        this::latestView);
  }
}
