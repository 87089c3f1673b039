package io.castellan.server.copy.backup;

import io.castellan.kafka.protocol.record.InvalidRecordException;
import io.castellan.server.copy.TopicChoice;
import io.castellan.server.copy.core.Chunk;
import io.castellan.server.copy.core.CopyTail;
import io.castellan.server.copy.core.Difference;
import io.castellan.server.copy.core.Difference.Kind;
import io.castellan.server.copy.core.LiveKeys;
import io.castellan.server.copy.core.OffsetRange;
import io.castellan.server.copy.core.SourceLog;
import io.castellan.server.copy.core.TopicSpec;
import io.castellan.server.copy.store.BackupManifest;
import io.castellan.server.copy.store.BackupManifest.StoredLog;
import io.castellan.server.copy.store.ExtentScan;
import io.castellan.server.kafkaclient.PartitionId;
import io.castellan.server.lane.Clock;
import java.io.IOException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Decides what one backup reads of a partition, in passes, so that the copy is a state that the
 * partition really had. It goes by the holes that the cleaner has left, which any broker shows.
 *
 * <ul>
 *   <li>An increment without holes has every change, so it keeps a generation exact.
 *   <li>A hole in an increment may have been a tombstone, whatever the clocks and today's config
 *       say. So a new base is read. That costs about what the cleaner has just read itself.
 *   <li>The record in a base's hole was superseded below the last stable offset. So another pass
 *       reads on to that offset as it is afterwards, until a pass has no hole.
 *   <li>A base misses a tombstone only if the cleaner removed a record that the base had read, and
 *       {@code delete.retention.ms} later the tombstone. If the base took that long, a recount
 *       shows whether the source still has all those records. Otherwise the base is read again.
 *   <li>If every key that is live in the old generation occurs in the new base, the old one has
 *       missed no tombstone. So a base is first read as an <i>audit</i>, which stores only the new
 *       offsets, in the old generation. It is read again and stored whole if a key is left over, or
 *       if the source has less than half of the old generation.
 * </ul>
 *
 * <p>The passes are limited. A base that is not exact by then says so.
 */
final class PartitionBackup {
  /** The most records whose keys are in memory for audits, in all partitions together. */
  static final int MAX_AUDITED_RECORDS = 16_000_000;

  private static final int MAX_BASES = 4;
  private static final int MAX_PASSES_PER_BASE = 6;

  /** A compacted partition is audited once it has doubled and has this size. */
  private static final long MIN_REBASE_BYTES = 16 << 10;

  private static final long MAX_BASE_AGE_MS = TimeUnit.DAYS.toMillis(30);

  /** A trickle that is never deleted would keep every night's index alive. */
  private static final int MAX_SMALL_PIECES = 100;

  private static final long SMALL_PIECE_BYTES = 64 << 10;

  private enum Phase {
    INCREMENT,
    BASE,
    RECOUNT
  }

  private final PartitionId id;
  private final BackupWriter writer;
  private final Clock clock;
  private final boolean isFirst;

  /** No extent spans the earlier backup's end, so a restore can tell on which side a hole is. */
  private final long earlierEnd;

  /** Aborted transactions leave holes in a mirror's target. */
  private final boolean isCopy;

  private boolean isCompacted;
  private long tombstoneMs = Long.MAX_VALUE;
  private Phase phase = Phase.INCREMENT;
  private StoredLog log = StoredLog.EMPTY;
  private boolean needsBase;
  private boolean mayAudit;
  private long storedRecords;
  private long storedBytes;
  private @Nullable Audit audit;
  private long damagedTo;

  /** Every offset before this one has been read by some backup, or -1 if none has begun. */
  private long reached = -1;

  private long sourceStart;

  /** The source's last stable offset when this pass began, or -1. */
  private long passEnd = -1;

  private int bases;
  private Attempt attempt = new Attempt();

  /** The old generation, with its size and the keys that the source has not shown yet. */
  private record Audit(StoredLog old, long size, LiveKeys unseen) {}

  /** The progress of one base. */
  private static final class Attempt {
    long generation;
    long timeMs;
    long beganAtMs;
    long size;
    long records;
    int passes;
    boolean passHasHole;

    /** The leader may then have changed, and each replica has its own cleaner. */
    boolean wasReopened;

    /** Where and when the last chunk with a hole was read, and the records before it. */
    long holeFrom;

    long holeAtMs;
    long recordsBeforeHole;
    long exactFrom;
    boolean isVerified = true;
    long recountedTo;
    long recounted;
  }

  /** Takes what the store has of the partition, if a backup has read it before. */
  PartitionBackup(
      PartitionId id,
      TopicSpec spec,
      ExtentScan.@Nullable Found stored,
      boolean isFull,
      BackupWriter writer,
      Clock clock) {
    this.id = id;
    this.writer = writer;
    this.clock = clock;
    isCopy = spec.copyOf() != null;
    isFirst = stored == null;
    earlierEnd = stored == null ? 0 : stored.log.end();
    onConfig(spec);
    if (stored != null) {
      log = stored.log;
      reached = log.end();
      damagedTo = stored.losses.stream().mapToLong(ExtentScan.Loss::to).max().orElse(0);
      storedRecords = stored.records;
      needsBase = isFull || isDueForBase(stored);
      mayAudit = isCompacted && !needsBase;
      storedBytes = stored.size;
    }
  }

  private boolean isDueForBase(ExtentScan.Found stored) {
    BackupManifest.Base base = log.base();

    boolean isOld =
        stored.size > base.bytes() && Math.abs(writer.timeMs() - base.timeMs()) > MAX_BASE_AGE_MS;
    return base.exactFrom() == BackupManifest.Base.NEVER_EXACT
        || stored.hasStrays
        || (isCompacted && (!base.verified() || isOld))
        || (stored.indexes > MAX_SMALL_PIECES && stored.size < stored.indexes * SMALL_PIECE_BYTES);
  }

  /** Assumes the worst of all configs that the topic has had during this backup. */
  void onConfig(@Nullable TopicSpec spec) {
    if (spec == null) {
      tombstoneMs = 0;
      return;
    }
    isCompacted |= spec.compacts();
    tombstoneMs =
        Math.min(
            tombstoneMs,
            Long.parseLong(spec.config().getOrDefault("delete.retention.ms", "0").strip()));
  }

  /** Returns whether the next pass should be an audit, which needs {@link #onKeys} first. */
  boolean awaitsKeys() {
    return mayAudit
        && needsBase
        && passEnd >= 0
        && storedRecords <= MAX_AUDITED_RECORDS
        && start() < log.end();
  }

  /** Returns for how many records it has or awaits keys. */
  int auditedRecords() {
    return audit != null || awaitsKeys() ? (int) storedRecords : 0;
  }

  StoredLog auditedLog() {
    return log.between(start(), log.end());
  }

  void onKeys(LiveKeys keys, ExtentScan.Found stored) {
    mayAudit = false;
    audit = stored.losses.isEmpty() ? new Audit(stored.log, stored.size, keys) : null;
  }

  /** Takes an unused generation, in case this pass begins a base. */
  void beginPass(long generation) {
    if (phase == Phase.INCREMENT ? isFirst || (needsBase && passEnd >= 0) : needsBase) {
      audit = phase == Phase.INCREMENT ? audit : null;
      mayAudit = false;
      phase = Phase.BASE;
      needsBase = false;
      bases++;
      attempt = new Attempt();
      attempt.generation = audit == null ? generation : log.base().generation();
      attempt.timeMs = audit == null ? writer.timeMs() : log.base().timeMs();
      attempt.beganAtMs = clock.monotonicMs();
      log = StoredLog.EMPTY;
    }
    passEnd = -1;
    attempt.passHasHole = false;
  }

  CopyTail tail() {
    return phase == Phase.RECOUNT
        ? new CopyTail(attempt.recountedTo, CopyTail.UNKNOWN, true)
        : new CopyTail(
            log.end(),
            log.fingerprint(),
            (phase == Phase.BASE && log.end() == 0) || TopicChoice.isRepartition(id.topic()));
  }

  /** Returns what the source has deleted before any backup read it, or null. */
  @Nullable String gap(SourceLog source) {
    return phase == Phase.RECOUNT || TopicChoice.isRepartition(id.topic())
        ? null
        : new CopyTail(reached, CopyTail.UNKNOWN, reached < 0).gap(source);
  }

  /** Returns the part of the source that this pass reads. */
  SourceLog onOpened(SourceLog source) {
    if (phase == Phase.RECOUNT) {
      return new SourceLog(
          Math.min(source.start(), attempt.holeFrom),
          attempt.holeFrom,
          attempt.holeFrom,
          CopyTail.UNKNOWN);
    }
    long stable = Math.max(source.start(), source.stable());
    if (phase == Phase.BASE && passEnd >= 0) {
      attempt.wasReopened = true;
    }
    sourceStart = source.start();
    passEnd = passEnd < 0 ? stable : passEnd;
    reached = reached < 0 ? reached : Math.max(reached, sourceStart);
    if (phase == Phase.INCREMENT && damagedTo > sourceStart) {
      needsBase = true;
      mayAudit = false;
    }
    // Only the first pass waits for an open transaction.
    boolean isFirstPass =
        phase == Phase.INCREMENT || (isFirst && bases == 1 && attempt.passes == 0);
    return isFirstPass
        ? source
        : new SourceLog(source.start(), stable, stable, source.fingerprint());
  }

  OffsetRange nextRead(OffsetRange wanted) {
    long border =
        phase == Phase.INCREMENT
            ? log.base().exactFrom()
            : audit == null ? earlierEnd : audit.old.end();
    return wanted.from() < border && border < wanted.to()
        ? new OffsetRange(wanted.from(), border)
        : wanted;
  }

  /** Returns whether this pass needs further chunks. */
  boolean onChunk(Chunk read) throws IOException, InvalidRecordException {
    if (phase == Phase.RECOUNT) {
      attempt.recounted += read.records();
      attempt.recountedTo = read.to();
      return true;
    }
    Chunk chunk = isCopy && !isCompacted ? read.withFirstHole(-1) : read;
    // Below exactFrom, this resumes the base of a topic that has holes but is no longer compacted.
    needsBase |= phase == Phase.INCREMENT && chunk.firstHole() >= log.base().exactFrom();
    needsBase |= isMostlyObsolete(chunk.from());
    if (needsBase) {
      return false;
    }
    long fingerprint = CopyTail.fingerprintOf(chunk.batches(), chunk.to() - 1);
    if (phase == Phase.BASE && chunk.firstHole() >= 0) {
      attempt.passHasHole = true;
      attempt.holeFrom = chunk.from();
      attempt.holeAtMs = clock.monotonicMs();
      attempt.recordsBeforeHole = attempt.records;
      attempt.exactFrom = isCompacted ? BackupManifest.Base.NEVER_EXACT : passEnd;
      attempt.isVerified = false;
    }
    attempt.records += chunk.records();
    storedRecords += phase == Phase.INCREMENT ? chunk.records() : 0;
    if (audit != null) {
      audit.unseen.removeAll(chunk.batches());
    }
    attempt.size +=
        audit != null && chunk.to() <= audit.old.end()
            ? chunk.batches().readableBytes()
            : writer.append(id, base().generation(), chunk);
    advance(chunk.to(), fingerprint);
    if (phase == Phase.INCREMENT || isFirst) {
      writer.setLog(id, log); // Otherwise the old generation stays until the new one is whole.
    }
    return true;
  }

  private boolean isMostlyObsolete(long readTo) {
    return audit != null && readTo >= audit.old.end() && 2 * attempt.size < audit.size;
  }

  private BackupManifest.Base base() {
    return phase == Phase.INCREMENT
        ? log.base()
        : new BackupManifest.Base(
            attempt.generation,
            attempt.timeMs,
            attempt.size,
            attempt.exactFrom,
            attempt.isVerified);
  }

  private void advance(long end, long fingerprint) {
    log = new StoredLog(Math.max(log.start(), Math.min(start(), end)), end, fingerprint, base());
    reached = Math.max(reached, end);
  }

  /** Returns whether the end of this pass depends on the topic's config. */
  boolean hasHoles() {
    return !attempt.isVerified;
  }

  /** Returns the highest start that any leader has reported. */
  long start() {
    return Math.max(Math.max(sourceStart, log.start()), audit == null ? 0 : audit.old.start());
  }

  boolean isRecounting() {
    return phase == Phase.RECOUNT;
  }

  /** Ends a pass that has read all that it should, and returns whether another is needed. */
  boolean endPass() {
    boolean goesOn =
        switch (phase) {
          case INCREMENT -> endIncrement();
          case BASE -> needsBase || failsAudit() || (hasHoles() && endPassOfBase());
          case RECOUNT -> endRecount();
        };
    if (!goesOn) {
      advance(log.end(), log.fingerprint());
      writer.setLog(id, log);
      audit = null;
    }
    return goesOn;
  }

  private boolean endIncrement() {
    needsBase |=
        isCompacted
            && storedBytes + attempt.size > Math.max(2 * log.base().bytes(), MIN_REBASE_BYTES);
    return needsBase;
  }

  private boolean failsAudit() {
    needsBase =
        audit != null
            && !attempt.passHasHole
            && (!audit.unseen.isEmpty() || isMostlyObsolete(log.end()));
    return needsBase;
  }

  private boolean endPassOfBase() {
    attempt.passes++;
    if (attempt.passHasHole) {
      attempt.exactFrom = isCompacted ? BackupManifest.Base.NEVER_EXACT : passEnd;
      return attempt.passes < MAX_PASSES_PER_BASE;
    }
    attempt.exactFrom = passEnd;
    attempt.isVerified =
        attempt.recordsBeforeHole == 0
            || (!attempt.wasReopened && attempt.holeAtMs - attempt.beganAtMs < tombstoneMs);
    if (isCompacted && !attempt.isVerified) {
      phase = Phase.RECOUNT;
    }
    return phase == Phase.RECOUNT;
  }

  private boolean endRecount() {
    attempt.isVerified = attempt.recounted == attempt.recordsBeforeHole;
    if (!attempt.isVerified) {
      attempt.exactFrom = BackupManifest.Base.NEVER_EXACT;
      needsBase = bases < MAX_BASES;
    }
    return needsBase;
  }

  /** Returns why the finished copy may be no state that the partition had, or null. */
  @Nullable Difference inexactness() {
    if (log.base().exactFrom() != BackupManifest.Base.NEVER_EXACT) {
      return null;
    }
    return Kind.RECORDS.of(
        id.topic(),
        id
            + (phase == Phase.RECOUNT
                ? " may keep deleted keys, because it was compacted during a read that took longer than its delete.retention.ms. Raise that or --throttle."
                : " may lack keys, because it was compacted faster than it was read. Raise its min.compaction.lag.ms or --throttle."));
  }
}
