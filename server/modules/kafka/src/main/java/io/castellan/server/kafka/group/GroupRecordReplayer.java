package io.castellan.server.kafka.group;

import io.castellan.server.heap.HeapSize;
import io.castellan.server.heap.LoadGuard;
import io.castellan.server.kafka.coordinator.CoordinatorResult;
import io.castellan.server.kafka.group.classic.ClassicGroupRecordSerde;
import io.castellan.server.kafka.group.classic.PersistedClassicGroup;
import io.castellan.server.kafka.group.common.GroupKind;
import io.castellan.server.kafka.group.common.ModernGroup;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Accumulates groups and offsets from {@code __consumer_offsets} records until the log is fully
 * replayed. Not thread-safe.
 */
final class GroupRecordReplayer {
  private final GroupRegistry groups;
  private final Map<String, PersistedClassicGroup> storedGroups = new HashMap<>();
  private final Map<GroupKind, Map<String, ModernGroup<?, ?>>> modernGroups =
      new EnumMap<>(GroupKind.class);
  private final OffsetCommitRecordReplayer storedOffsets = new OffsetCommitRecordReplayer();

  /** Replaced once the log is loaded, when only committed transactions are replayed. */
  private LoadGuard loadGuard;

  private long storedGroupBytes;

  GroupRecordReplayer(GroupRegistry groups, LoadGuard loadGuard) {
    this.groups = groups;
    this.loadGuard = loadGuard;
  }

  void replay(ByteBuffer key, @Nullable ByteBuffer value) {
    int recordBytes = key.remaining() + (value == null ? 0 : value.remaining());
    apply(key, value);
    groups.budget().setLoading(storedGroupBytes + storedOffsets.heapBytes());
    loadGuard.onRecord(recordBytes);
  }

  private void apply(ByteBuffer key, @Nullable ByteBuffer value) {
    short version = key.getShort();
    if (version >= 0 && version <= OffsetCommitRecordSerde.LAST_KEY_VERSION) {
      storedOffsets.replay(version, key, value);
      return;
    }
    ByteBuf in = Unpooled.wrappedBuffer(key);
    ByteBuf valueBuffer = value == null ? null : Unpooled.wrappedBuffer(value);
    GroupKind kind = GroupKind.ofKey(version);
    if (kind == null) {
      throw new IllegalArgumentException(
          "Unknown __consumer_offsets record type " + version + " (expected: 0 to 23)");
    }
    if (kind != GroupKind.CLASSIC && !groups.isEnabled(kind)) {
      return;
    }
    // For every group type, a record key holds the group id and at most one more string, such as a
    // member id.
    String groupId = readString(in);
    if (kind != GroupKind.CLASSIC) {
      Map<String, ModernGroup<?, ?>> ofKind =
          modernGroups.computeIfAbsent(kind, _ -> new HashMap<>());
      ModernGroup<?, ?> group = ofKind.computeIfAbsent(groupId, id -> groups.create(id, kind));
      long before = bytes(group);
      group.load(version, in.isReadable() ? readString(in) : "", valueBuffer);
      storedGroupBytes += bytes(group) - before;
      if (!group.hasRecords()) {
        ofKind.remove(groupId);
      }
    } else if (valueBuffer == null) {
      storedGroupBytes -= HeapSize.of(storedGroups.remove(groupId));
    } else {
      PersistedClassicGroup stored = ClassicGroupRecordSerde.readGroup(groupId, valueBuffer);
      storedGroupBytes += HeapSize.of(stored) - HeapSize.of(storedGroups.put(groupId, stored));
    }
  }

  private static long bytes(ModernGroup<?, ?> group) {
    return group.hasRecords()
        ? HeapSize.ofString(group.id()) + group.heapBytes() + group.memberBytes()
        : 0;
  }

  private static String readString(ByteBuf in) {
    return in.readCharSequence(in.readUnsignedShort(), StandardCharsets.UTF_8).toString();
  }

  /** Installs the replayed groups and offsets in the shard once the log is fully loaded. */
  void finish(long nowMs, CoordinatorResult out) {
    groups.budget().setLoading(0);
    loadGuard.restart();
    for (PersistedClassicGroup stored : storedGroups.values()) {
      groups.restore(stored, nowMs, out);
      loadGuard.check();
    }
    modernGroups
        .values()
        .forEach(ofKind ->
            ofKind
                .values()
                .forEach(group -> {
                  // The log may hold two groups of different types with the same id, if the
                  // deletion of one was incomplete. In that case, keep the group that has
                  // members.
                  GroupAndCommittedOffsets other = groups.get(group.id());
                  boolean superseded = group.isEmpty() && other != null && !other.group.isEmpty();
                  if (group.hasRecords() && !superseded) {
                    groups.put(group);
                    group.onLoaded(nowMs, out);
                  }
                }));
    finishTransaction(nowMs);
    loadGuard = LoadGuard.NONE;
  }

  /**
   * Applies the offsets that a committed transaction wrote. Any group metadata records in the
   * transaction are discarded.
   */
  void finishTransaction(long nowMs) {
    storedOffsets.drainTo((groupId, offsets) -> {
      GroupAndCommittedOffsets entry = groups.getOrCreate(groupId, nowMs);
      entry.addOffsets(offsets);
      groups.count(entry);
      loadGuard.check();
    });
    storedGroupBytes = 0;
    groups.budget().setLoading(0);
    modernGroups.clear();
    storedGroups.clear();
  }
}
