package io.castellan.server.amqp.catalog;

import io.castellan.server.amqp.definition.Definition;
import io.castellan.server.logs.RecordLog;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Which keys have a value in the definitions' log, and how much of that log is history. */
final class LiveRecords {
  private static final int RECORD_OVERHEAD = 40;

  private final Map<Definition.Key, Integer> sizes = new HashMap<>();
  private final Map<Definition.Key, byte[]> verbatim = new HashMap<>();
  private long liveBytes;
  private long logBytes;
  private boolean snapshotRequested;

  static int size(RecordLog.Entry entry) {
    return RECORD_OVERHEAD + length(entry.key()) + length(entry.value());
  }

  private static int length(byte @Nullable [] bytes) {
    return bytes == null ? 0 : bytes.length;
  }

  /**
   * Counts the log's next record.
   *
   * @param opaque whether its value has parts that this release cannot read, and so cannot encode
   */
  void add(Definition.Key key, RecordLog.Entry entry, boolean opaque) {
    int size = size(entry);
    byte[] value = entry.value();
    Integer replaced = value == null ? sizes.remove(key) : sizes.put(key, size);
    logBytes += size;
    liveBytes += (value == null ? 0 : size) - (replaced == null ? 0 : replaced);
    if (opaque && value != null) {
      verbatim.put(key, value);
    } else {
      verbatim.remove(key);
    }
  }

  boolean contains(Definition.Key key) {
    return sizes.containsKey(key);
  }

  /** Returns the value of an opaque record, or null. */
  byte @Nullable [] verbatim(Definition.Key key) {
    return verbatim.get(key);
  }

  void requestSnapshot() {
    snapshotRequested = true;
  }

  boolean isSnapshotRequested() {
    return snapshotRequested;
  }

  long bytes() {
    return liveBytes;
  }

  long logBytes() {
    return logBytes;
  }

  /** Counts the log's size from here, and returns the keys to copy. */
  Deque<Definition.Key> beginSnapshot() {
    snapshotRequested = false;
    logBytes = 0;
    return new ArrayDeque<>(sizes.keySet());
  }
}
