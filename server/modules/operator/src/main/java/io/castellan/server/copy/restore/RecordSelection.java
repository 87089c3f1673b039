package io.castellan.server.copy.restore;

import static java.util.Objects.requireNonNull;

import io.castellan.kafka.protocol.record.InvalidRecordException;
import io.castellan.server.copy.TopicChoice;
import io.castellan.server.copy.core.Chunk;
import io.castellan.server.copy.core.ChunkBuilder;
import io.castellan.server.copy.core.Difference;
import io.castellan.server.copy.core.Difference.Kind;
import io.castellan.server.copy.core.OffsetRange;
import io.castellan.server.copy.store.BackupIndex.Extent;
import io.castellan.server.copy.store.BackupKeys;
import io.castellan.server.copy.store.BackupManifest;
import io.castellan.server.copy.store.BackupManifest.StoredLog;
import io.castellan.server.copy.store.BackupManifest.StoredTopic;
import io.castellan.server.copy.store.BackupStore;
import io.castellan.server.copy.store.ExtentScan;
import io.castellan.server.kafkaclient.PartitionId;
import io.netty.buffer.ByteBuf;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Which records a restore gives, and what they lack. It reads the indexes, and of the data only the
 * extents in which a partition starts or is cut.
 *
 * <p>For a time between two backups, a partition is the earlier backup's log, followed by what the
 * later one has beyond it. So it has what retention and compaction removed after that time.
 */
public final class RecordSelection {
  /** What a restore gives of one partition. */
  public static final class Part {
    /** The ranges of one or two generations, in the order of their offsets. */
    private final List<StoredLog> pieces = new ArrayList<>();

    private final StoredLog last;
    private final boolean isCompacted;
    private final long[] firstHoles = {Long.MAX_VALUE, Long.MAX_VALUE};
    private final List<ExtentScan.Loss> losses = new ArrayList<>();
    private final TimeCut timeCut;
    private long cut = Long.MAX_VALUE;
    private long oldestTimestamp = -1;
    private long newestTimestamp = -1;
    private long size;

    private Part(StoredLog last, @Nullable StoredLog earlier, boolean isCompacted, long untilMs) {
      timeCut = new TimeCut(untilMs);
      this.last = last;
      this.isCompacted = isCompacted;
      pieces.add(earlier == null ? last : earlier);
      if (earlier != null && earlier.end() < last.end()) {
        pieces.add(last.between(Math.max(earlier.end(), last.start()), last.end()));
      }
    }

    public OffsetRange range() {
      return new OffsetRange(
          pieces.get(0).start(), Math.min(cut, pieces.get(pieces.size() - 1).end()));
    }

    /** Returns whether the backup has further records, which are too late. */
    boolean isCut() {
      return cut < Long.MAX_VALUE;
    }

    TimeCut timeCut() {
      return timeCut;
    }

    /** Returns the time from which retention counts for its oldest batch, or -1. */
    long oldestTimestamp() {
      return oldestTimestamp;
    }

    /** Returns -1 if it has no records. */
    long newestTimestamp() {
      return newestTimestamp;
    }

    /** Returns about how many bytes it has. */
    long size() {
      return size;
    }

    /** Returns the offsets that an extent adds, or null. */
    @Nullable OffsetRange shareOf(Extent extent, long from) {
      for (StoredLog piece : pieces) {
        long to = Math.min(Math.min(extent.to(), piece.end()), cut);
        if (extent.belongsTo(piece)
            && Math.max(extent.from(), piece.start()) <= from
            && from < to) {
          return new OffsetRange(from, to);
        }
      }
      return null;
    }

    /** Returns the offsets in its range that the source deleted between the two backups. */
    @Nullable OffsetRange gap() {
      long end = pieces.get(0).end();
      return pieces.size() > 1 && end < Math.min(cut, pieces.get(1).start())
          ? new OffsetRange(end, pieces.get(1).start())
          : null;
    }

    ExtentScan.@Nullable Loss lossAt(long offset) {
      for (ExtentScan.Loss loss : losses) {
        if (loss.from() <= offset && offset < loss.to()) {
          return loss;
        }
      }
      return null;
    }

    void lose(ExtentScan.Loss loss) {
      losses.add(loss);
    }

    private boolean isExact() {
      StoredLog first = pieces.get(0);
      long end = range().to();
      return (!isCompacted && !isCut() && pieces.size() == 1)
          || ((firstHoles[0] >= end || Math.min(end, first.end()) >= first.base().exactFrom())
              && firstHoles[1] >= end);
    }
  }

  private final BackupStore store;
  private final long untilMs;
  private final TimeCut.Rule rule;
  private final Set<String> trusted;
  private final Map<PartitionId, Part> parts = new TreeMap<>();
  private final Set<String> indexes = new LinkedHashSet<>();
  private final Set<String> damagedObjects = new TreeSet<>();
  private final List<Difference> inherited = new ArrayList<>();
  private final String advice;

  RecordSelection(
      BackupStore store, BackupManifest backup, Set<String> topics, long untilMs, TimeCut.Rule rule)
      throws IOException {
    this.store = store;
    this.untilMs = untilMs;
    this.rule = rule;
    trusted = store.trustedData();
    BackupManifest before = before(backup);
    advice =
        untilMs == Long.MAX_VALUE
            ? ""
            : " Restore --backup %d without --until for a state that it had."
                .formatted((before == null ? backup : before).number());
    Map<PartitionId, Part> continued = new HashMap<>();
    Map<PartitionId, Part> alone = new HashMap<>();
    for (String name : topics) {
      StoredTopic topic = requireNonNull(backup.topics().get(name));
      inherited.addAll(topic.lacks());
      StoredTopic old = before == null ? null : before.topics().get(name);
      for (int index = 0; index < topic.spec().partitions(); index++) {
        StoredLog earlier =
            old == null || old.since() != topic.since() ? null : old.logs().get(index);
        (earlier == null ? alone : continued)
            .put(
                new PartitionId(name, index),
                new Part(topic.log(index), earlier, topic.spec().compacts(), untilMs));
      }
    }
    parts.putAll(continued);
    parts.putAll(alone);
    if (before != null) {
      select(List.of(before, backup), continued);
    }
    // A new base may do where the two together do not.
    continued.forEach((id, part) -> {
      boolean isHealed = !part.losses.isEmpty() && part.last.start() <= part.range().from();
      if (isHealed || (!part.isExact() && part.range().to() >= part.last.base().exactFrom())) {
        alone.put(id, new Part(part.last, null, part.isCompacted, untilMs));
      }
    });
    select(List.of(backup), alone);
    alone.forEach((id, part) -> {
      if (part.isExact() && part.losses.isEmpty()) {
        parts.put(id, part);
      }
    });
  }

  private @Nullable BackupManifest before(BackupManifest backup) throws IOException {
    for (String key : backup.timeMs() <= untilMs ? List.<String>of() : store.manifests()) {
      BackupManifest other =
          BackupKeys.numberOf(key) < backup.number() ? store.manifest(key, damage -> {}) : null;
      if (other != null && other.finished() && other.timeMs() <= untilMs) {
        return other;
      }
    }
    return null;
  }

  /** Takes the backup of each of the parts' pieces. */
  private void select(List<BackupManifest> backups, Map<PartitionId, Part> some)
      throws IOException {
    for (int piece = 0; piece < backups.size() && untilMs < Long.MAX_VALUE; piece++) {
      BackupManifest backup = backups.get(piece);
      var _ =
          new ExtentScan(
              store, trusted, backup.indexes(), logsOf(some, piece), new CutFinder(some, backup));
    }
    some.values().forEach(part -> part.cut = part.timeCut.end(rule));
    for (int piece = 0; piece < backups.size(); piece++) {
      sum(backups.get(piece), some, piece);
    }
  }

  private static Map<PartitionId, StoredLog> logsOf(Map<PartitionId, Part> some, int piece) {
    Map<PartitionId, StoredLog> logs = new HashMap<>();
    some.forEach((id, part) -> {
      if (piece < part.pieces.size() && (piece == 0 || part.pieces.get(0).end() <= part.cut)) {
        logs.put(id, part.pieces.get(piece));
      }
    });
    return logs;
  }

  private void sum(BackupManifest manifest, Map<PartitionId, Part> some, int piece)
      throws IOException {
    var scan =
        new ExtentScan(
            store, trusted, manifest.indexes(), logsOf(some, piece), new Summer(some, piece));
    indexes.addAll(scan.neededIndexes());
    damagedObjects.addAll(scan.damagedObjects());
    for (ExtentScan.Loss loss : scan.losses()) {
      Part part = requireNonNull(some.get(loss.id()));
      if (loss.from() < part.cut) {
        part.lose(loss);
      }
    }
  }

  private record CutFinder(Map<PartitionId, Part> some, BackupManifest backup)
      implements ExtentScan.Visitor {
    @Override
    public boolean needsBatches(Extent extent) {
      return requireNonNull(some.get(extent.id())).timeCut.needsBatches(extent);
    }

    @Override
    public void visit(Extent extent, OffsetRange range, @Nullable ByteBuf batches)
        throws InvalidRecordException {
      // A topic that it carries may come from a backup that began later.
      StoredTopic topic = requireNonNull(backup.topics().get(extent.topic()));
      long readByMs = topic.timeMs() <= backup.timeMs() ? backup.endMs() : 0;
      requireNonNull(some.get(extent.id())).timeCut.onExtent(extent, range, batches, readByMs);
    }
  }

  /** Sums up what each partition has before its cut. */
  private record Summer(Map<PartitionId, Part> some, int piece) implements ExtentScan.Visitor {
    @Override
    public boolean needsBatches(Extent extent) {
      Part part = requireNonNull(some.get(extent.id()));
      boolean hidesOldest =
          extent.from() < part.range().from()
              || (extent.minTimestamp() < 0
                  && extent.maxTimestamp() >= 0
                  && part.oldestTimestamp < 0);
      return extent.from() < part.cut && (hidesOldest || extent.to() > part.cut);
    }

    @Override
    public void visit(Extent extent, OffsetRange range, @Nullable ByteBuf batches)
        throws InvalidRecordException {
      Part part = requireNonNull(some.get(extent.id()));
      if (range.from() > part.cut) {
        return;
      }
      if (extent.firstHole() >= 0) {
        part.firstHoles[piece] =
            Math.min(part.firstHoles[piece], Math.max(range.from(), extent.firstHole()));
      }
      if (range.from() == part.cut) {
        return;
      }
      Chunk kept =
          batches == null
              ? null
              : ChunkBuilder.build(
                  batches,
                  List.of(),
                  new OffsetRange(range.from(), Math.min(range.to(), part.cut)));
      part.oldestTimestamp =
          ChunkBuilder.older(
              part.oldestTimestamp, kept == null ? extent.minTimestamp() : kept.minTimestamp());
      part.newestTimestamp =
          Math.max(
              part.newestTimestamp, kept == null ? extent.maxTimestamp() : kept.maxTimestamp());
      part.size += kept == null ? extent.blob().length() : kept.batches().readableBytes();
    }
  }

  /** Returns the partitions by their names in the backup. */
  Map<PartitionId, Part> parts() {
    return parts;
  }

  /** Records the damage that it has met, which a dry run does not. */
  void noteDamage() {
    damagedObjects.forEach(store::noteDamage);
    damagedObjects.clear();
  }

  List<String> indexes() {
    return List.copyOf(indexes);
  }

  List<Difference> differences() {
    List<Difference> found = new ArrayList<>(inherited);
    parts.forEach((id, part) -> {
      part.losses.forEach(loss -> found.add(loss.difference()));
      OffsetRange gap = part.gap();
      if (gap != null && !TopicChoice.isRepartition(id.topic())) {
        found.add(
            Kind.GAP.of(
                id.topic(),
                "%s lacks offsets %d to %d, which the source deleted between two backups."
                    .formatted(id, gap.from(), gap.to() - 1)));
      }
      if (!part.isExact()) {
        found.add(
            Kind.RECORDS.of(
                id.topic(),
                "%s was compacted before it was read, so at offset %d some keys may be missing, outdated or not deleted.%s"
                    .formatted(id, part.range().to(), advice)));
      }
    });
    return found;
  }
}
