package io.castellan.server.kafka.share.runtime;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.record.Expansion;
import io.castellan.kafka.protocol.record.InvalidRecordException;
import io.castellan.kafka.protocol.record.Record;
import io.castellan.kafka.protocol.record.RecordBatch;
import io.castellan.kafka.protocol.record.RecordBatchBuilder;
import io.castellan.kafka.protocol.record.RecordHeader;
import io.castellan.kafka.protocol.record.RecordReader;
import io.castellan.kafka.protocol.record.Records;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.log.FetchIsolation;
import io.castellan.server.kafka.log.LogReadResult;
import io.castellan.server.kafka.log.LogSegmentSlice;
import io.castellan.server.kafka.log.LogView;
import io.castellan.server.kafka.share.partition.DeadLetterOffsetRange;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Builds a batch for a share group's dead-letter topic. Headers give each record's origin and
 * failure cause, as in Apache Kafka. The key and value are copied if the group's config enables
 * that. Each instance is used once, on a thread that may block.
 */
final class DeadLetterBatchBuilder {
  /**
   * The maximum size of one log read. It also limits the keys and values copied into one
   * dead-letter batch; the remaining records go into the next batch.
   */
  private static final int MAX_READ_BYTES = 1024 * 1024;

  /** The estimated size of a record apart from its key and value. */
  private static final int RECORD_OVERHEAD_BYTES = 1024;

  private record Content(byte @Nullable [] key, byte @Nullable [] value) {
    int sizeInBytes() {
      return (key == null ? 0 : key.length) + (value == null ? 0 : value.length);
    }
  }

  private final String groupId;
  private final TopicPartition source;
  private final DeadLetterOffsetRange records;
  private final int maxBytes;
  private final Map<Long, Content> contents = new HashMap<>();
  private long contentBytes;

  /**
   * Creates a builder for one dead-letter batch.
   *
   * @param source the partition from which the undeliverable records come
   * @param maxBytes the maximum batch size of the dead-letter topic
   */
  DeadLetterBatchBuilder(
      String groupId, TopicPartition source, DeadLetterOffsetRange records, int maxBytes) {
    this.groupId = groupId;
    this.source = source;
    this.records = records;
    this.maxBytes = maxBytes;
  }

  /**
   * Reads the keys and values of the source records.
   *
   * @param first the first offset to read
   * @return the offset after the last record examined, which is {@code first} while the records are
   *     being downloaded
   * @throws IOException if the log is closed, was truncated or cannot be read
   */
  long read(LogView view, long first) throws IOException, InvalidRecordException {
    if (first < view.logStartOffset()) {
      // The records below the log start offset have been deleted. Skip them, because later records
      // in the range may still exist.
      return Math.min(view.logStartOffset(), records.lastOffset() + 1);
    }
    LogReadResult result = view.read(first, MAX_READ_BYTES, FetchIsolation.HIGH_WATERMARK, true);
    if (result.error() != ErrorCode.NONE) {
      throw new IOException("Cannot read the log at offset " + first + ": " + result.error());
    }
    if (result.pending() != null) {
      return first;
    }
    LogSegmentSlice slice = result.slice();
    if (slice == null) {
      return records.lastOffset() + 1; // the remaining records were removed by compaction
    }
    ByteBuf buffer = Unpooled.buffer(slice.sizeInBytes());
    try {
      slice.readInto(buffer, 0, slice.sizeInBytes());
    } finally {
      slice.release();
    }
    Records batches = new Records().wrap(buffer);
    long next = first;
    while (next <= records.lastOffset() && batches.next()) {
      if (batches.magic() >= RecordBatch.MAGIC && !batches.batch().isControl()) {
        long unread = read(batches.batch(), first);
        if (unread >= 0) {
          return unread;
        }
      }
      next = Math.max(next, batches.lastOffset() + 1);
    }
    return Math.max(next, first + 1);
  }

  /**
   * Copies the keys and values of one source batch. Returns the offset of the first record that was
   * not copied because the size limit was reached, or -1 if the limit was not reached.
   */
  private long read(RecordBatch batch, long first) throws InvalidRecordException {
    int maxRecordBytes = Expansion.maxForRequest(batch.sizeInBytes());
    try (RecordReader reader = new RecordReader(RecordReader.Depth.WHOLE, maxRecordBytes)) {
      reader.open(batch);
      while (reader.next()) {
        Record record = reader.record();
        if (record.offset() < first || record.offset() > records.lastOffset()) {
          continue;
        }
        if (contentBytes >= MAX_READ_BYTES) {
          return record.offset();
        }
        Content content = new Content(copy(record.key()), copy(record.value()));
        contents.put(record.offset(), content);
        contentBytes += content.sizeInBytes();
      }
    }
    return -1;
  }

  private static byte @Nullable [] copy(@Nullable ByteBuf bytes) {
    return bytes == null ? null : ByteBufUtil.getBytes(bytes);
  }

  /**
   * Writes as many dead-letter records to {@code out} as fit into one record batch.
   *
   * @param until the offset in the source partition at which to stop, exclusive
   * @return the source offset after the last record written
   */
  long write(ByteBuf out, long first, long until, long nowMs) {
    RecordBatchBuilder builder = new RecordBatchBuilder(out);
    long offset = first;
    while (offset < until) {
      Content content = contents.getOrDefault(offset, new Content(null, null));
      if (content.sizeInBytes() + 2 * RECORD_OVERHEAD_BYTES > maxBytes) {
        content = new Content(null, null);
      }
      boolean fits =
          out.readableBytes() + content.sizeInBytes() + 2 * RECORD_OVERHEAD_BYTES <= maxBytes;
      if (!fits && offset > first) {
        break;
      }
      builder.append(nowMs, content.key, content.value, headers(offset));
      offset++;
    }
    builder.finish();
    return offset;
  }

  private List<RecordHeader> headers(long offset) {
    return List.of(
        header("topic", source.topic()),
        header("partition", Integer.toString(source.partition())),
        header("offset", Long.toString(offset)),
        header("group", groupId),
        header("delivery.count", Short.toString(records.deliveryCount())),
        header(
            "message",
            records.rejected()
                ? "Offset rejected by client."
                : "Offset delivery count exceeded the threshold."));
  }

  private static RecordHeader header(String name, String value) {
    return new RecordHeader("__dlq.errors." + name, value.getBytes(StandardCharsets.UTF_8));
  }
}
