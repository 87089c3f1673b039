package io.castellan.server.kafka.coordinator;

import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * A record of a coordinator's internal topic.
 *
 * @param key the serialized key, including its leading version
 * @param value the serialized value, including its leading version; null for a tombstone
 */
public record CoordinatorRecord(byte[] key, byte @Nullable [] value) {
  /** Returns the heap that a record of this size holds until its transaction ends. */
  public static long pendingBytes(int keyBytes, byte @Nullable [] value) {
    return 240L + keyBytes + (value == null ? 0 : value.length);
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof CoordinatorRecord that
        && Arrays.equals(key, that.key)
        && Arrays.equals(value, that.value);
  }

  @Override
  public int hashCode() {
    return 31 * Arrays.hashCode(key) + Arrays.hashCode(value);
  }
}
