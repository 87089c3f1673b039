package io.castellan.server.ops.records;

import io.castellan.kafka.protocol.record.RecordHeader;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A record to produce.
 *
 * @param line its place in the input, from 1
 * @param partition null to choose by the key
 */
@SuppressWarnings(
    "ArrayRecordComponent") // Never compared, and a copy would cost as much as sending it.
public record OutgoingRecord(
    long line,
    @Nullable Integer partition,
    long timestampMs,
    byte @Nullable [] key,
    byte @Nullable [] value,
    List<RecordHeader> headers) {
  private static final int OVERHEAD_BYTES = 80;

  /** Returns about the heap that it takes, which is more than its size in a batch. */
  int weight() {
    int bytes = OVERHEAD_BYTES + length(key) + length(value);
    for (RecordHeader header : headers) {
      bytes += OVERHEAD_BYTES + 3 * header.key().length() + length(header.value());
    }
    return bytes;
  }

  private static int length(byte @Nullable [] bytes) {
    return bytes == null ? 0 : bytes.length;
  }
}
