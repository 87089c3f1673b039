package io.castellan.zk.protocol;

import org.jspecify.annotations.Nullable;

/**
 * The type of a watch event. Servers send only the four {@code NODE_} types; clients generate the
 * others locally.
 */
public enum EventType {
  /** The session state changed. */
  NONE(-1),
  /** The watched znode was created. */
  NODE_CREATED(1),
  /** The watched znode was deleted. */
  NODE_DELETED(2),
  /** The watched znode's data changed. */
  NODE_DATA_CHANGED(3),
  /** A child of the watched znode was created or deleted. */
  NODE_CHILDREN_CHANGED(4),
  /** A data watch was removed. */
  DATA_WATCH_REMOVED(5),
  /** A child watch was removed. */
  CHILD_WATCH_REMOVED(6),
  /** A persistent watch was removed. */
  PERSISTENT_WATCH_REMOVED(7);

  private final int code;

  EventType(int code) {
    this.code = code;
  }

  /** Returns the wire code of this event type. */
  public int code() {
    return code;
  }

  /** Returns the event type with the given wire code, or null if the code is unknown. */
  public static @Nullable EventType fromCode(int code) {
    for (EventType type : values()) {
      if (type.code == code) {
        return type;
      }
    }
    return null;
  }
}
