package io.castellan.server.kafka.group.common;

import io.castellan.server.heap.HeapSize;
import io.castellan.server.kafka.coordinator.CoordinatorRecord;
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
 * @param <K> the entry's key within the group
 * @param <V> an immutable value
 */
public final class LogBackedGroupMetadataMap<K, V> {

  /** Converts a map entry to its log record. */
  public interface RowSerializer<K, V> {
    /** Returns the log record for a map entry, or its tombstone if the value is null. */
    CoordinatorRecord record(K key, @Nullable V value);
  }

  /** A listener for changes to the map's entries, used to keep derived indexes up to date. */
  public interface ChangeListener<K, V> {
    /** Called whenever a map entry changes, including during log replay and rollback. */
    void onChange(K key, @Nullable V before, @Nullable V after);
  }

  /** The entry in the map, and in the group's indexes and timers. */
  private static final int ROW_BYTES = 80;

  private final GroupStateWriteQueue writeQueue;
  private final RowSerializer<K, V> serializer;
  private final ChangeListener<K, V> listener;
  private final Map<K, V> rows = new HashMap<>();

  /** Creates an empty map without a change listener. */
  public LogBackedGroupMetadataMap(
      GroupStateWriteQueue writeQueue, RowSerializer<K, V> serializer) {
    this(writeQueue, serializer, (key, before, after) -> {});
  }

  /** Creates an empty map that reports its changes to the listener. */
  public LogBackedGroupMetadataMap(
      GroupStateWriteQueue writeQueue,
      RowSerializer<K, V> serializer,
      ChangeListener<K, V> listener) {
    this.writeQueue = writeQueue;
    this.serializer = serializer;
    this.listener = listener;
  }

  /** Returns the value of a key, or null. */
  public @Nullable V get(K key) {
    return rows.get(key);
  }

  /** Returns an unmodifiable live view of all entries. */
  public Map<K, V> rows() {
    return Collections.unmodifiableMap(rows);
  }

  /** Returns whether the map has no entries. */
  public boolean isEmpty() {
    return rows.isEmpty();
  }

  /** Sets a key's value and writes it to the log, unless it is unchanged. */
  public void put(K key, V value) {
    if (!value.equals(rows.get(key))) {
      write(key, value);
    }
  }

  /** Removes a key and writes its tombstone to the log, if the key is present. */
  public void remove(K key) {
    if (rows.containsKey(key)) {
      write(key, null);
    }
  }

  private void write(K key, @Nullable V value) {
    V before = rows.get(key);
    load(key, value);
    writeQueue.recordChange(
        serializer.record(key, value),
        () -> {
          load(key, before);
          return serializer.record(key, before);
        });
  }

  /**
   * Sets a key's value in memory only, without writing to the log. Used during log replay and
   * rollback.
   */
  public void load(K key, @Nullable V value) {
    V before = value == null ? rows.remove(key) : rows.put(key, value);
    long growth = bytes(key, value) - bytes(key, before);
    if (LogBackedGroupMetadataField.ROW.equals(key)) {
      writeQueue.fieldBytes += growth;
    } else {
      writeQueue.rowBytes += growth;
    }
    listener.onChange(key, before, value);
  }

  /**
   * Returns the room that {@link #put} needs. Any change needs some, because a subscription of the
   * same size may bring a larger assignment.
   *
   * @param replacedKey the key of the entry that the value replaces, if there is one
   */
  public long growth(K replacedKey, K key, V value) {
    V before = rows.get(replacedKey);
    return value.equals(before) ? 0 : Math.max(1, bytes(key, value) - bytes(replacedKey, before));
  }

  private long bytes(K key, @Nullable V value) {
    return value == null ? 0 : ROW_BYTES + HeapSize.of(key) + HeapSize.of(value);
  }

  /** Returns a log record for each entry of the map. */
  public List<CoordinatorRecord> records() {
    List<CoordinatorRecord> records = new ArrayList<>();
    rows.forEach((key, value) -> records.add(serializer.record(key, value)));
    return records;
  }

  /** Returns a tombstone for each entry of the map. */
  public List<CoordinatorRecord> tombstones() {
    List<CoordinatorRecord> tombstones = new ArrayList<>();
    rows.keySet().forEach(key -> tombstones.add(serializer.record(key, null)));
    return tombstones;
  }
}
