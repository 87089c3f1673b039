package io.castellan.server.copy.store;

import static java.util.Objects.requireNonNull;

import io.castellan.kafka.protocol.record.InvalidRecordException;
import io.castellan.server.copy.core.Difference;
import io.castellan.server.copy.core.Difference.Kind;
import io.castellan.server.copy.core.OffsetRange;
import io.castellan.server.copy.store.BackupIndex.Extent;
import io.castellan.server.copy.store.BackupManifest.StoredLog;
import io.castellan.server.kafkaclient.PartitionId;
import io.netty.buffer.ByteBuf;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Finds out how much of some logs a store has. It reads the indexes, and of the data only what is
 * not listed or has been found damaged before, so an object that was put back counts again.
 */
public final class ExtentScan {
  /** Offsets that cannot be restored. */
  public record Loss(PartitionId id, long from, long to, String cause) {
    public Difference difference() {
      return Kind.RECORDS.of(
          id.topic(), "%s lacks offsets %d to %d, because %s.".formatted(id, from, to - 1, cause));
    }
  }

  /** Sees the sound extents of the logs, each partition's in the order of their offsets. */
  public interface Visitor {
    default boolean needsBatches(Extent extent) {
      return false;
    }

    /** The range is the part of the extent that is in the log. */
    void visit(Extent extent, OffsetRange range, @Nullable ByteBuf batches)
        throws InvalidRecordException;
  }

  /** What the store has of one log. */
  public static final class Found {
    public final StoredLog log;
    public final List<Loss> losses = new ArrayList<>();
    public long size;
    public long records;
    public int indexes;

    /** Whether a failed run has left extents beyond its end, so that it cannot be continued. */
    public boolean hasStrays;

    private long next;
    private String lastIndex = "";

    private Found(StoredLog log) {
      this.log = log;
      next = log.start();
    }
  }

  private final BackupStore store;
  private final Set<String> trusted;
  private final Visitor visitor;
  private final Map<PartitionId, Found> logs = new HashMap<>();
  private final Set<String> needed = new LinkedHashSet<>();
  private final Set<String> unreadable = new HashSet<>();
  private final Set<String> damagedObjects = new TreeSet<>();
  private String indexDamage = "the manifest that listed them is missing";

  public ExtentScan(BackupStore store, List<String> indexes, Map<PartitionId, StoredLog> wanted)
      throws IOException {
    this(store, store.trustedData(), indexes, wanted, (extent, range, batches) -> {});
  }

  public ExtentScan(
      BackupStore store,
      Set<String> trusted,
      List<String> indexes,
      Map<PartitionId, StoredLog> wanted,
      Visitor visitor)
      throws IOException {
    this.store = store;
    this.trusted = trusted;
    this.visitor = visitor;
    wanted.forEach((id, log) -> logs.put(id, new Found(log)));
    for (String id : wanted.isEmpty() ? List.<String>of() : indexes) {
      try {
        scan(id);
      } catch (BackupDamageException e) {
        indexDamage = String.valueOf(e.getMessage());
        needed.add(id);
        unreadable.add(id);
      } catch (InvalidRecordException e) {
        throw new IOException(
            "Index " + id + " in " + store + " has an invalid batch: " + e.getMessage(), e);
      }
    }
    logs.forEach((id, found) -> lose(id, found, found.log.end(), indexDamage));
    if (losses().isEmpty()) {
      needed.removeAll(unreadable);
    }
  }

  private void scan(String id) throws IOException, InvalidRecordException {
    BackupStore.OpenIndex index = store.index(id);
    for (Extent extent : index.content().extents()) {
      Found found = logs.get(extent.id());
      if (found != null && extent.generation() == found.log.base().generation()) {
        found.hasStrays |= extent.to() > found.log.end();
      }
    }
    for (List<Extent> object :
        BackupIndex.byObject(index.content().extents().stream().filter(this::isDue))) {
      boolean isTrusted = trusted.contains(object.get(0).blob().key());
      List<Extent> toRead =
          object.stream().filter(each -> !isTrusted || visitor.needsBatches(each)).toList();
      Map<Extent, BackupStore.Loaded> loaded = new HashMap<>();
      if (!toRead.isEmpty()) {
        store.read(index, toRead).forEach(each -> loaded.put(each.extent(), each));
      }
      if (loaded.values().stream().anyMatch(each -> each.damage() != null)
          && store.isOutdated(index)) {
        scan(id);
        return;
      }
      if (loaded.values().stream().anyMatch(each -> each.damage() != null)) {
        damagedObjects.add(object.get(0).blob().key());
      }
      for (Extent extent : object) {
        add(id, extent, loaded.get(extent));
      }
    }
  }

  private boolean isDue(Extent extent) {
    Found found = logs.get(extent.id());
    return found != null
        && extent.belongsTo(found.log)
        && found.next < Math.min(extent.to(), found.log.end());
  }

  private void add(String index, Extent extent, BackupStore.@Nullable Loaded loaded)
      throws InvalidRecordException {
    Found found = found(extent.id());
    long to = Math.min(extent.to(), found.log.end());
    needed.add(index);
    lose(extent.id(), found, extent.from(), indexDamage);
    if (loaded != null && loaded.damage() != null) {
      lose(extent.id(), found, to, loaded.damage());
      return;
    }
    visitor.visit(
        extent, new OffsetRange(found.next, to), loaded == null ? null : loaded.batches());
    found.next = to;
    found.records += extent.records();
    found.size += extent.blob().length();
    found.indexes += index.equals(found.lastIndex) ? 0 : 1;
    found.lastIndex = index;
  }

  private static void lose(PartitionId id, Found found, long to, String cause) {
    if (found.next < to) {
      int last = found.losses.size() - 1;
      boolean adjoins = last >= 0 && found.losses.get(last).to == found.next;
      Loss first = adjoins ? found.losses.remove(last) : new Loss(id, found.next, to, cause);
      found.losses.add(new Loss(id, first.from, to, first.cause));
      found.next = to;
    }
  }

  public Found found(PartitionId id) {
    return requireNonNull(logs.get(id));
  }

  public Set<String> damagedObjects() {
    return damagedObjects;
  }

  public List<Loss> losses() {
    return logs.values().stream()
        .flatMap(found -> found.losses.stream())
        .sorted(Comparator.comparing(Loss::id))
        .toList();
  }

  /** Returns the indexes that have a part of the logs, or may have once they are put back. */
  public List<String> neededIndexes() {
    return List.copyOf(needed);
  }
}
