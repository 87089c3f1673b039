package io.castellan.server.kafka.group.common;

import io.castellan.server.kafka.coordinator.CoordinatorRecord;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A single group-level value, such as the group epoch, that is stored as one log record. It is
 * implemented as a {@link LogBackedGroupMetadataMap} with at most one entry. Owned by its group.
 *
 * @param <V> an immutable value
 */
public final class LogBackedGroupMetadataField<V> {
  static final String ROW = "";

  private final LogBackedGroupMetadataMap<String, V> table;
  private final V defaultValue;

  /**
   * Creates a persistent field of a group that has no value yet.
   *
   * @param defaultValue the value returned while none is stored
   * @param serializer converts a value to its log record, and converts null to a tombstone
   */
  public LogBackedGroupMetadataField(
      GroupStateWriteQueue writeQueue,
      V defaultValue,
      Function<@Nullable V, CoordinatorRecord> serializer) {
    this.defaultValue = defaultValue;
    this.table =
        new LogBackedGroupMetadataMap<>(writeQueue, (row, value) -> serializer.apply(value));
  }

  /** Returns the stored value, or the default if none is stored. */
  public V get() {
    V value = table.get(ROW);
    return value == null ? defaultValue : value;
  }

  /** Returns whether a value is stored. */
  public boolean isPresent() {
    return !table.isEmpty();
  }

  /**
   * Sets this piece of group state and writes it to the coordinator's log, unless the value is
   * unchanged.
   */
  public void put(V value) {
    table.put(ROW, value);
  }

  /** Removes the value of this group field and writes its tombstone to the log. */
  public void remove() {
    table.remove(ROW);
  }

  /** Applies a value replayed from the log. */
  public void load(@Nullable V value) {
    table.load(ROW, value);
  }

  /** Returns the log record of the stored value, or an empty list if no value is stored. */
  public List<CoordinatorRecord> records() {
    return table.records();
  }

  /** Returns the tombstone for the stored value, or an empty list if no value is stored. */
  public List<CoordinatorRecord> tombstones() {
    return table.tombstones();
  }
}
