package io.castellan.server.kafka.group.common;

import io.castellan.server.heap.HeapSize;
import io.castellan.server.kafka.coordinator.CoordinatorRecord;
import io.netty.buffer.ByteBuf;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A map that holds part of a group's state, with one {@code __consumer_offsets} record per entry.
 * Each put or remove is written to the log, and is undone if the write fails. Log replay updates
 * the map without writing. Owned by its group.
 *
 * @param <V> an immutable value
 */
public sealed class GroupTable<V> permits GroupField {
  /** A listener for changes to the map's entries, used to keep derived indexes up to date. */
  interface ChangeListener<V> {
    /** Called whenever a map entry changes, including during log replay and rollback. */
    void onChange(String key, @Nullable V before, @Nullable V after);
  }

  /** The entry in the map, and in the group's indexes and timers. */
  private static final int ROW_BYTES = 80;

  /** The key of the only entry of a type that is {@link RecordType#perGroup}. */
  static final String NO_NAME = "";

  final RecordType<V> type;
  private final String groupId;
  private final GroupStateWriteQueue writeQueue;
  private final ChangeListener<V> listener;
  private final Map<String, V> rows = new HashMap<>();
  private long heapBytes;

  public GroupTable(String groupId, GroupStateWriteQueue writeQueue, RecordType<V> type) {
    this(groupId, writeQueue, type, (key, before, after) -> {});
  }

  GroupTable(
      String groupId,
      GroupStateWriteQueue writeQueue,
      RecordType<V> type,
      ChangeListener<V> listener) {
    this.groupId = groupId;
    this.writeQueue = writeQueue;
    this.type = type;
    this.listener = listener;
  }

  /** Returns the value of a key, or null. */
  public @Nullable V get(String key) {
    return rows.get(key);
  }

  /** Returns an unmodifiable live view of all entries. */
  public Map<String, V> rows() {
    return Collections.unmodifiableMap(rows);
  }

  /** Returns whether the map has no entries. */
  public boolean isEmpty() {
    return rows.isEmpty();
  }

  /** Sets a key's value and writes it to the log, unless it is unchanged. */
  public void put(String key, V value) {
    if (!value.equals(rows.get(key))) {
      write(key, value);
    }
  }

  /** Removes a key and writes its tombstone to the log, if the key is present. */
  public void remove(String key) {
    if (rows.containsKey(key)) {
      write(key, null);
    }
  }

  private void write(String key, @Nullable V value) {
    V before = rows.get(key);
    load(key, value);
    writeQueue.recordChange(
        type.record(groupId, key, value),
        () -> {
          load(key, before);
          return type.record(groupId, key, before);
        });
  }

  /**
   * Sets a key's value in memory only, without writing to the log. Used during log replay and
   * rollback.
   */
  void load(String key, @Nullable V value) {
    V before = value == null ? rows.remove(key) : rows.put(key, value);
    heapBytes += bytes(key, value) - bytes(key, before);
    listener.onChange(key, before, value);
  }

  void replay(String name, @Nullable ByteBuf value) {
    load(type.perGroup() ? NO_NAME : name, value == null ? null : type.read().apply(value));
  }

  public long heapBytes() {
    return heapBytes;
  }

  /**
   * Returns the room that {@link #put} needs. Any change needs some, because a subscription of the
   * same size may bring a larger assignment.
   *
   * @param replacedKey the key of the entry that the value replaces, if there is one
   */
  public long growth(String replacedKey, String key, V value) {
    V before = rows.get(replacedKey);
    return value.equals(before) ? 0 : Math.max(1, bytes(key, value) - bytes(replacedKey, before));
  }

  private long bytes(String key, @Nullable V value) {
    return value == null ? 0 : ROW_BYTES + HeapSize.of(key) + HeapSize.of(value);
  }

  /** Returns a log record for each entry of the map. */
  public List<CoordinatorRecord> records() {
    List<CoordinatorRecord> records = new ArrayList<>();
    rows.forEach((key, value) -> records.add(type.record(groupId, key, value)));
    return records;
  }

  /** Returns a tombstone for each entry of the map. */
  List<CoordinatorRecord> tombstones() {
    List<CoordinatorRecord> tombstones = new ArrayList<>();
    rows.keySet().forEach(key -> tombstones.add(type.record(groupId, key, null)));
    return tombstones;
  }
}
