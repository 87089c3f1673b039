package io.castellan.kafka.protocol.record;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * A record header (KIP-82): a key, which need not be unique within a record, and a nullable value.
 */
public final class RecordHeader {
  private final String key;
  private final byte @Nullable [] value;

  /** Creates a header without copying the value array. */
  public RecordHeader(String key, byte @Nullable [] value) {
    this.key = key;
    this.value = value;
  }

  /** Returns the header key. */
  public String key() {
    return key;
  }

  /** Returns the value array itself, not a copy, or null. */
  public byte @Nullable [] value() {
    return value;
  }

  byte[] keyBytes() {
    return key.getBytes(StandardCharsets.UTF_8);
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof RecordHeader that
        && key.equals(that.key)
        && Arrays.equals(value, that.value);
  }

  @Override
  public int hashCode() {
    return 31 * key.hashCode() + Arrays.hashCode(value);
  }

  @Override
  public String toString() {
    return key + "=" + (value == null ? "null" : value.length + " bytes");
  }
}
