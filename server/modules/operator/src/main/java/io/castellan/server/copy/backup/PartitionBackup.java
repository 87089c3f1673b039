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
import io.castellan.server.copy.store.BackupManifest.Base;
import io.castellan.server.copy.store.BackupManifest.StoredLog;
import io.castellan.server.copy.store.ExtentScan;
import io.castellan.server.kafkaclient.PartitionId;
import io.castellan.server.lane.Clock;
import java.io.IOException;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Decides what one backup reads of a partition, in passes, so that the copy is a state that the
 * partition really had. It goes by the holes that the cleaner has left, which any broker shows.
 *
 * <pre>
 * Increment --- a hole, or a copy that is due ---&gt; BaseRead &lt;---&gt; Recount
 * </pre>
 *
 * <p>Each phase has its argument. The passes are limited, and a base that is not exact by then says
 * so. A phase outlasts its pass, because a later {@linkplain CutTaker cut} may ask for more.
 */
final class PartitionBackup {
  /** The most records whose keys are in memory for audits, in all partitions together. */
  static final int MAX_AUDITED_RECORDS = 16_000_000;

  private static final int MAX_BASES = 4;
  private static final int MAX_PASSES_WITH_HOLES = 6;

  /** A compacted partition is audited once it has doubled and has this size. */
  private static final long MIN_REBASE_BYTES = 16 << 10;

  private static final long MAX_BASE_AGE_MS = TimeUnit.DAYS.toMillis(30);

  /** A trickle that is never deleted would keep every night's index alive. */
  private static final int MAX_SMALL_PIECES = 100;

  private static final long SMALL_PIECE_BYTES = 64 << 10;

  /** What the partition needs next. */
  enum Need {
    NOTHING,
    PASS,
    /** The stored copy's keys, for an audit. */
    KEYS,
    /** An end that is fixed after the last pass. */
    LATER_CUT
  }

  private sealed interface Phase {
    /** Returns the copy so far. */
    StoredLog log();

    CopyTail tail();

    /** Returns an offset that no chunk may span. */
    long border();

    /** Returns the offset up to which this pass reads. */
    long onOpened(SourceLog source);

    /** Returns whether this pass needs further chunks. */
    boolean onChunk(Chunk chunk) throws IOException, InvalidRecordException;

    /** May begin another phase. */
    Need endPass();
  }

  private final PartitionId id;
  private final BackupWriter writer;
  private final Clock clock;
  private final boolean isFirst;

  /** Aborted transactions leave holes in a mirror's target. */
  private final boolean isCopy;

  /** No extent spans the earlier backup's end, so a restore can tell on which side a hole is. */
  private final long earlierEnd;

  private boolean isCompacted;
  private long tombstoneMs = Long.MAX_VALUE;
  private Phase phase;
  private Need need = Need.PASS;
  private int bases;

  /** Where the copy starts, and up to where it is wanted. */
  private long start;

  private long end;

  /** Whether the source has deleted, since {@link #startAt}, records that the copy lacks. */
  private boolean wasOvertaken;

  /** Every offset before this one has been read by some backup, or -1 if none has begun. */
  private long reached = -1;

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
    if (stored == null) {
      phase = new BaseRead(null);
    } else {
      start = stored.log.start();
      reached = earlierEnd;
      phase = new Increment(stored, isFull);
    }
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

  Need need() {
    return need;
  }

  /** Takes the source's start at a cut. The copy keeps what the source deletes afterwards. */
  void startAt(long offset) {
    start = Math.max(start, offset);
    wasOvertaken = false;
  }

  /** Takes an offset below which no transaction is open. */
  void readTo(long offset) {
    end = Math.max(Math.max(end, offset), phase.log().end());
    if (need == Need.LATER_CUT || (need == Need.NOTHING && phase.log().end() < end)) {
      need = Need.PASS;
    }
  }

  /** Returns the offsets that the copy should have. */
  OffsetRange wanted() {
    return new OffsetRange(start, Math.max(Math.max(start, end), earlierEnd));
  }

  boolean wasOvertaken() {
    return wasOvertaken;
  }

  /** Returns for how many records it has or needs keys. */
  int auditedRecords() {
    if (phase instanceof BaseRead base && base.audit != null) {
      return base.audit.records;
    }
    return need == Need.KEYS ? (int) ((Increment) phase).records : 0;
  }

  StoredLog auditedLog() {
    return phase.log().between(start, phase.log().end());
  }

  void onKeys(LiveKeys keys, ExtentScan.Found stored) {
    phase =
        new BaseRead(
            stored.losses.isEmpty()
                ? new Audit(stored.log, stored.size, auditedRecords(), keys)
                : null);
    need = Need.PASS;
  }

  CopyTail tail() {
    return phase.tail();
  }

  /** Returns what the source has deleted before any backup read it, or null. */
  @Nullable String gap(SourceLog source) {
    return phase instanceof Recount || TopicChoice.isRepartition(id.topic())
        ? null
        : new CopyTail(reached, CopyTail.UNKNOWN, reached < 0).gap(source);
  }

  /** Returns the part of the source that this pass reads. */
  SourceLog onOpened(SourceLog source) {
    long to = phase.onOpened(source);
    if (phase instanceof Recount) {
      return new SourceLog(Math.min(source.start(), to), to, to, CopyTail.UNKNOWN);
    }
    if (source.start() > Math.max(start, phase.log().end())) {
      start = source.start();
      wasOvertaken = true;
    }
    reached = reached < 0 ? reached : Math.max(reached, source.start());
    return new SourceLog(source.start(), to, source.end(), source.fingerprint());
  }

  OffsetRange nextRead(OffsetRange wanted) {
    long border = phase.border();
    return wanted.from() < border && border < wanted.to()
        ? new OffsetRange(wanted.from(), border)
        : wanted;
  }

  /** Returns whether this pass needs further chunks. */
  boolean onChunk(Chunk chunk) throws IOException, InvalidRecordException {
    return phase.onChunk(isCopy && !isCompacted ? chunk.withFirstHole(-1) : chunk);
  }

  /** Returns whether the end of this pass depends on the topic's config. */
  boolean needsConfig() {
    return phase instanceof BaseRead base && base.hole != null;
  }

  /** Ends a pass that has read all that it should. */
  void endPass() {
    need = phase.endPass();
    if (need == Need.NOTHING) {
      StoredLog log = phase.log();
      writer.setLog(id, log.between(Math.min(start, log.end()), log.end()));
    }
  }

  /** Returns why the finished copy may be no state that the partition had, or null. */
  @Nullable Difference inexactness() {
    if (!(phase instanceof BaseRead base) || base.exactFrom != Base.NEVER_EXACT) {
      return null;
    }
    return Kind.RECORDS.of(
        id.topic(),
        id
            + (base.mayLackTombstone
                ? " may keep deleted keys, because it was compacted during a read that took longer than its delete.retention.ms. Raise that or --throttle."
                : " may lack keys, because it was compacted faster than it was read. Raise its min.compaction.lag.ms or --throttle."));
  }

  /** Returns the copy once it has a further chunk. */
  private StoredLog extended(Chunk chunk, Base base) throws InvalidRecordException {
    reached = Math.max(reached, chunk.to());
    return new StoredLog(
        Math.min(start, chunk.to()),
        chunk.to(),
        CopyTail.fingerprintOf(chunk.batches(), chunk.to() - 1),
        base);
  }

  private CopyTail tailOf(StoredLog log, boolean isNew) {
    return new CopyTail(
        log.end(), log.fingerprint(), isNew || TopicChoice.isRepartition(id.topic()));
  }

  private Need beginBase() {
    phase = new BaseRead(null);
    return Need.PASS;
  }

  /**
   * Appends to the stored generation. Without holes it has every change, so the generation stays
   * exact. A hole may have been a tombstone, whatever the clocks and today's config say, so it
   * calls for a base. That costs about what the cleaner has just read itself.
   */
  private final class Increment implements Phase {
    private final long damagedTo;
    private StoredLog log;
    private long size;
    private long records;
    private boolean hasHole;

    /** Whether the stored generation must go, whatever its keys are. */
    private boolean isSpent;

    Increment(ExtentScan.Found stored, boolean isFull) {
      log = stored.log;
      size = stored.size;
      records = stored.records;
      damagedTo = stored.losses.stream().mapToLong(ExtentScan.Loss::to).max().orElse(0);
      Base base = log.base();
      boolean isOld =
          size > base.bytes() && Math.abs(writer.timeMs() - base.timeMs()) > MAX_BASE_AGE_MS;
      isSpent =
          isFull
              || base.exactFrom() == Base.NEVER_EXACT
              || stored.hasStrays
              || (isCompacted && (!base.verified() || isOld))
              || (stored.indexes > MAX_SMALL_PIECES && size < stored.indexes * SMALL_PIECE_BYTES);
    }

    @Override
    public StoredLog log() {
      return log;
    }

    @Override
    public CopyTail tail() {
      return tailOf(log, false);
    }

    @Override
    public long border() {
      return log.base().exactFrom();
    }

    @Override
    public long onOpened(SourceLog source) {
      isSpent |= damagedTo > start;
      return wanted().to();
    }

    @Override
    public boolean onChunk(Chunk chunk) throws IOException, InvalidRecordException {
      // Below exactFrom, this resumes the base of a topic that has holes but is no longer
      // compacted.
      hasHole |= chunk.firstHole() >= log.base().exactFrom();
      if (isSpent || hasHole) {
        return false;
      }
      StoredLog longer = extended(chunk, log.base());
      size += writer.append(id, log.base().generation(), chunk);
      records += chunk.records();
      log = longer;
      writer.setLog(id, log);
      return true;
    }

    @Override
    public Need endPass() {
      boolean hasDoubled = isCompacted && size > Math.max(2 * log.base().bytes(), MIN_REBASE_BYTES);
      if (!isSpent && !hasHole && !hasDoubled) {
        return Need.NOTHING;
      }
      boolean mayAudit =
          isCompacted && !isSpent && records <= MAX_AUDITED_RECORDS && start < log.end();
      return mayAudit ? Need.KEYS : beginBase();
    }
  }

  /**
   * The stored generation, with the keys that the source has not shown yet. If every key that is
   * live in it occurs in a new base, it has missed no tombstone. So such a base stores only the new
   * offsets, in the old generation. It is read again and stored whole if a key is left over, or if
   * the source has less than half of the old generation.
   */
  private record Audit(StoredLog old, long size, int records, LiveKeys unseen) {}

  /** Where and when a base read its last chunk with a hole, and the records before that. */
  private record Hole(long chunkFrom, long readAtMs, long recordsBefore) {}

  /**
   * Reads the partition from its start. The record in a hole was superseded below the last stable
   * offset. So the base reads on to a later cut, until a pass has no hole.
   *
   * <p>It misses a tombstone only if the cleaner removed a record that the base had read, and
   * {@code delete.retention.ms} later the tombstone. If it took that long, a {@link Recount}
   * follows.
   */
  private final class BaseRead implements Phase {
    private final long generation;
    private final long timeMs;
    private final long beganAtMs = clock.monotonicMs();
    private @Nullable Audit audit;
    private StoredLog log = StoredLog.EMPTY;
    private long size;
    private long records;
    private long exactFrom;
    private boolean isVerified = true;

    /** The last hole, until a pass has had none. */
    private @Nullable Hole hole;

    private boolean passHasHole;
    private int passesWithHoles;
    private boolean isOpen;

    /** The leader may then have changed, and each replica has its own cleaner. */
    private boolean wasReopened;

    private boolean mayLackTombstone;

    BaseRead(@Nullable Audit audit) {
      this.audit = audit;
      bases++;
      // A new generation is negative, unlike those of format 1.
      generation =
          audit == null
              ? UUID.randomUUID().getLeastSignificantBits()
              : audit.old.base().generation();
      timeMs = audit == null ? writer.timeMs() : audit.old.base().timeMs();
    }

    @Override
    public StoredLog log() {
      return new StoredLog(log.start(), log.end(), log.fingerprint(), base());
    }

    private Base base() {
      return new Base(generation, timeMs, size, exactFrom, isVerified);
    }

    @Override
    public CopyTail tail() {
      return tailOf(log, log.end() == 0);
    }

    @Override
    public long border() {
      return audit == null ? earlierEnd : audit.old.end();
    }

    @Override
    public long onOpened(SourceLog source) {
      wasReopened |= isOpen;
      isOpen = true;
      return wanted().to();
    }

    @Override
    public boolean onChunk(Chunk chunk) throws IOException, InvalidRecordException {
      if (isMostlyObsolete()) {
        return false;
      }
      if (chunk.firstHole() >= 0) {
        hole = new Hole(chunk.from(), clock.monotonicMs(), records);
        passHasHole = true;
        isVerified = false;
        exactFrom = isCompacted ? Base.NEVER_EXACT : wanted().to();
      }
      records += chunk.records();
      if (audit != null) {
        audit.unseen.removeAll(chunk.batches());
      }
      StoredLog longer = extended(chunk, base());
      size +=
          audit != null && chunk.to() <= audit.old.end()
              ? chunk.batches().readableBytes()
              : writer.append(id, generation, chunk);
      log = longer;
      if (isFirst) {
        writer.setLog(id, log()); // Otherwise the old generation stays until the new one is whole.
      }
      return true;
    }

    private boolean isMostlyObsolete() {
      return audit != null && log.end() >= audit.old.end() && 2 * size < audit.size;
    }

    @Override
    public Need endPass() {
      boolean hadHole = passHasHole;
      passHasHole = false;
      isOpen = false;
      if (isMostlyObsolete() || (audit != null && !hadHole && !audit.unseen.isEmpty())) {
        return beginBase();
      } else if (hadHole) {
        exactFrom = isCompacted ? Base.NEVER_EXACT : log.end();
        if (++passesWithHoles < MAX_PASSES_WITH_HOLES) {
          return Need.LATER_CUT;
        }
      }
      audit = null;
      boolean hasGivenUp = mayLackTombstone || passesWithHoles >= MAX_PASSES_WITH_HOLES;
      return hole == null || hasGivenUp ? Need.NOTHING : closeHole(hole);
    }

    private Need closeHole(Hole last) {
      hole = null;
      exactFrom = log.end();
      isVerified =
          last.recordsBefore == 0 || (!wasReopened && last.readAtMs - beganAtMs < tombstoneMs);
      if (isVerified || !isCompacted) {
        return Need.NOTHING;
      }
      phase = new Recount(this, last);
      return Need.PASS;
    }
  }

  /**
   * Counts the source's records before a base's last hole. If it still has all that the base read
   * there, no tombstone was missed. Otherwise the base is read again.
   */
  private final class Recount implements Phase {
    private final BaseRead base;
    private final Hole hole;
    private long countedTo;
    private long counted;

    Recount(BaseRead base, Hole hole) {
      this.base = base;
      this.hole = hole;
    }

    @Override
    public StoredLog log() {
      return base.log();
    }

    @Override
    public CopyTail tail() {
      return new CopyTail(countedTo, CopyTail.UNKNOWN, true);
    }

    @Override
    public long border() {
      return 0;
    }

    @Override
    public long onOpened(SourceLog source) {
      return hole.chunkFrom;
    }

    @Override
    public boolean onChunk(Chunk chunk) {
      counted += chunk.records();
      countedTo = chunk.to();
      return true;
    }

    @Override
    public Need endPass() {
      base.isVerified = counted == hole.recordsBefore;
      if (!base.isVerified && bases < MAX_BASES) {
        return beginBase();
      } else if (!base.isVerified) {
        base.mayLackTombstone = true;
        base.exactFrom = Base.NEVER_EXACT;
      }
      phase = base;
      return Need.NOTHING;
    }
  }
}
