package io.castellan.server.kafka.group.common;

import java.util.Objects;

/**
 * A single group-level value, such as the group epoch: a table with at most one entry.
 *
 * @param <V> an immutable value
 */
public final class GroupField<V> extends GroupTable<V> {
  private final V defaultValue;

  GroupField(String groupId, GroupStateWriteQueue writeQueue, RecordType<V> type, V defaultValue) {
    super(groupId, writeQueue, type);
    this.defaultValue = defaultValue;
  }

  /** Returns the stored value, or the default if none is stored. */
  public V get() {
    return Objects.requireNonNullElse(get(NO_NAME), defaultValue);
  }

  /** Sets the value and writes it to the log, unless it is unchanged. */
  public void put(V value) {
    put(NO_NAME, value);
  }

  /** Removes the value and writes its tombstone to the log, if one is stored. */
  public void remove() {
    remove(NO_NAME);
  }
}
