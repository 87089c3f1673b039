package io.castellan.server.kafkaclient;

import io.castellan.kafka.protocol.record.RecordBatch;
import io.castellan.kafka.protocol.record.RecordBatchBuilder;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import org.jspecify.annotations.Nullable;

/**
 * Appends another log's batches at their own offsets. This is Castellan's extension of Produce for
 * mirrors and restores.
 *
 * <p>The records start with an empty batch that is not stored. Its partition leader epoch is {@link
 * #MARK}, its base offset is where the log must end, and its base timestamp is a hash of the
 * topic's {@code castellan.copy.of}. The other batches continue the log without a gap, have no
 * producer, and may be empty. In a log that ends at 0 they may start anywhere, and so then does the
 * log. The writer needs Alter on the topic, besides Write.
 *
 * <p>A writer first asks each broker for {@link #VERSION_KEY}. If one without the extension takes
 * that broker's place, it refuses the empty batch.
 */
public final class CopyAppend {
  /** A read-only broker key, which is described only to a request for it alone. */
  public static final String VERSION_KEY = "castellan.copy.append.version";

  public static final String VERSION = "1";

  /** The most offsets that an empty batch spans, well within what a segment can index. */
  public static final int MAX_GAP = 1 << 30;

  private static final int MARK = Integer.MIN_VALUE + 1;

  private CopyAppend() {}

  /** Returns the records for {@link TopicCalls#produce}. */
  public static ByteBuf of(String copyOf, long expectedEnd, ByteBuf batches) {
    ByteBuf header = Unpooled.buffer(RecordBatch.HEADER_SIZE);
    new RecordBatchBuilder(header)
        .baseOffset(expectedEnd)
        .leaderEpoch(MARK)
        .finishEmpty(copyOf.hashCode());
    return Unpooled.wrappedBuffer(header, batches);
  }

  public static boolean isRequested(ByteBuf records) {
    if (records.readableBytes() < RecordBatch.HEADER_SIZE) {
      return false;
    }
    RecordBatch header = header(records);
    return header.partitionLeaderEpoch() == MARK
        && header.magic() == RecordBatch.MAGIC
        && header.sizeInBytes() == RecordBatch.HEADER_SIZE;
  }

  public static long expectedEnd(ByteBuf records) {
    return header(records).baseOffset();
  }

  public static boolean isCopyOf(ByteBuf records, @Nullable String copyOf) {
    return copyOf != null && header(records).baseTimestamp() == copyOf.hashCode();
  }

  public static ByteBuf batches(ByteBuf records) {
    return records.slice().skipBytes(RecordBatch.HEADER_SIZE);
  }

  private static RecordBatch header(ByteBuf records) {
    return new RecordBatch().wrap(records, records.readerIndex());
  }
}
