package io.castellan.server.kafka.kraft.image;

import static java.util.Objects.requireNonNull;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.metadata.AccessControlEntryRecord;
import io.castellan.server.heap.HeapSize;
import io.castellan.server.kafka.metadata.ShardedImmutableMap;
import io.castellan.server.kafka.security.KafkaAclEntry;
import io.castellan.server.kafka.security.KafkaAclSnapshot;
import io.castellan.server.kafka.security.ResourcePattern;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The ACLs of a {@link MetadataImage}, each with the ID by which it is removed. Thread-safe. */
public final class AclImage {
  static final AclImage EMPTY =
      new AclImage(ShardedImmutableMap.empty(), ShardedImmutableMap.empty(), 0);

  /** An entry's ID, its objects, and its places in the maps here and in the authorizer. */
  private static final int ENTRY_BYTES = 400;

  private final ShardedImmutableMap<ResourcePattern, Map<Uuid, KafkaAclEntry>> byPattern;
  private final ShardedImmutableMap<Uuid, ResourcePattern> patternsById;
  private final long bytes;
  private volatile @Nullable KafkaAclSnapshot snapshot;

  private AclImage(
      ShardedImmutableMap<ResourcePattern, Map<Uuid, KafkaAclEntry>> byPattern,
      ShardedImmutableMap<Uuid, ResourcePattern> patternsById,
      long bytes) {
    this.bytes = bytes;
    this.byPattern = byPattern;
    this.patternsById = patternsById;
  }

  /** Estimates the heap that an ACL takes. */
  public static long sizeOf(ResourcePattern pattern, KafkaAclEntry entry) {
    return ENTRY_BYTES
        + HeapSize.ofString(pattern.name())
        + HeapSize.ofString(entry.principal())
        + HeapSize.ofString(entry.host());
  }

  /** Estimates the heap that all ACLs take. */
  public long sizeInBytes() {
    return bytes;
  }

  public Map<ResourcePattern, Map<Uuid, KafkaAclEntry>> byPattern() {
    return byPattern;
  }

  /**
   * Returns the ACLs for an authorizer. The first call takes time in proportion to their number.
   */
  public KafkaAclSnapshot snapshot() {
    KafkaAclSnapshot built = snapshot;
    if (built == null) {
      Map<ResourcePattern, Set<KafkaAclEntry>> acls = new HashMap<>();
      byPattern.forEach((pattern, entries) -> acls.put(pattern, Set.copyOf(entries.values())));
      built = KafkaAclSnapshot.withAddressRanges(acls);
      snapshot = built;
    }
    return built;
  }

  /** Collects the changes for the next image. */
  static final class Editor {
    private final AclImage base;
    private final ShardedImmutableMap.Editor<Uuid, ResourcePattern> patternsById;
    private final Map<ResourcePattern, Map<Uuid, KafkaAclEntry>> edited = new HashMap<>();

    private long bytes;

    Editor(AclImage base) {
      this.bytes = base.bytes;
      this.base = base;
      this.patternsById = base.patternsById.edit();
    }

    void add(AccessControlEntryRecord record) {
      ResourcePattern pattern = AclRecords.pattern(record);
      KafkaAclEntry entry = AclRecords.entry(record);
      entries(pattern).put(record.id(), entry);
      bytes += sizeOf(pattern, entry);
      patternsById.put(record.id(), pattern);
    }

    void remove(Uuid id) {
      ResourcePattern pattern = patternsById.get(id);
      if (pattern != null) {
        bytes -= sizeOf(pattern, requireNonNull(entries(pattern).remove(id)));
        patternsById.remove(id);
      }
    }

    private Map<Uuid, KafkaAclEntry> entries(ResourcePattern pattern) {
      return edited.computeIfAbsent(
          pattern, key -> new HashMap<>(base.byPattern.getOrDefault(key, Map.of())));
    }

    AclImage build() {
      if (edited.isEmpty()) {
        return base;
      }
      ShardedImmutableMap.Editor<ResourcePattern, Map<Uuid, KafkaAclEntry>> byPattern =
          base.byPattern.edit();
      edited.forEach((pattern, entries) -> {
        if (entries.isEmpty()) {
          byPattern.remove(pattern);
        } else {
          byPattern.put(pattern, Map.copyOf(entries));
        }
      });
      return new AclImage(byPattern.build(), patternsById.build(), bytes);
    }
  }
}
