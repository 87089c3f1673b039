package io.castellan.server.kafkaclient;

import io.castellan.kafka.protocol.record.ControlRecord;
import io.castellan.kafka.protocol.record.RecordBatch;
import io.castellan.kafka.protocol.record.RecordBatchBuilder;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import org.jspecify.annotations.Nullable;

/**
 * Appends another log's batches at their own offsets. This is Castellan's extension of Produce for
 * mirrors and restores.
 *
 * <p>The records start with an empty batch that is not stored. Its base timestamp is a hash of the
 * topic's {@code castellan.copy.of}. If its partition leader epoch is {@link #NEXT}, the log must
 * end at its base offset. With {@link #FIRST} the log must end at 0, and restarts at that offset.
 * The other batches ascend from there, with any gaps, and have no producer. The writer needs Alter
 * on the topic, besides Write.
 *
 * <p>A writer first asks each broker for {@link #VERSION_KEY}. If one without the extension takes
 * that broker's place, it refuses the empty batch.
 */
public final class CopyAppend {
  /** A read-only broker key, which is described only to a request for it alone. */
  public static final String VERSION_KEY = "castellan.copy.append.version";

  public static final String VERSION = "1";

  /** The most offsets between two batches, well within what a segment can index. */
  public static final int MAX_GAP = 1 << 30;

  /** The only control record in a copy. Without a producer, it ends no transaction. */
  public static final ControlRecord MARKER = new ControlRecord(ControlRecord.Type.COMMIT, 0);

  private static final int NEXT = Integer.MIN_VALUE + 1;
  private static final int FIRST = Integer.MIN_VALUE + 2;

  private CopyAppend() {}

  /** Returns the records for {@link TopicCalls#produce}. */
  public static ByteBuf of(String copyOf, long from, boolean isFirst, ByteBuf batches) {
    ByteBuf header = Unpooled.buffer(RecordBatch.HEADER_SIZE);
    new RecordBatchBuilder(header)
        .baseOffset(from)
        .leaderEpoch(isFirst ? FIRST : NEXT)
        .finishEmpty(copyOf.hashCode());
    return Unpooled.wrappedBuffer(header, batches);
  }

  public static boolean isRequested(ByteBuf records) {
    if (records.readableBytes() < RecordBatch.HEADER_SIZE) {
      return false;
    }
    RecordBatch header = header(records);
    return (header.partitionLeaderEpoch() == NEXT || header.partitionLeaderEpoch() == FIRST)
        && header.magic() == RecordBatch.MAGIC
        && header.sizeInBytes() == RecordBatch.HEADER_SIZE;
  }

  public static long expectedEnd(ByteBuf records) {
    return header(records).partitionLeaderEpoch() == FIRST ? 0 : from(records);
  }

  public static long from(ByteBuf records) {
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
