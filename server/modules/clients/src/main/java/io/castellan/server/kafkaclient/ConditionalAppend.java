package io.castellan.server.kafkaclient;

import io.castellan.kafka.protocol.record.RecordBatch;
import io.netty.buffer.ByteBuf;
import org.jspecify.annotations.Nullable;

/**
 * Appends a batch only if the log ends at an expected offset, so that several writers can share a
 * partition without electing one of them. This is Castellan's extension of Produce.
 *
 * <p>The batch asks for it in the two header fields that a leader overwrites and the checksum
 * leaves out: the partition leader epoch is {@link #MARK}, and the base offset is the expected
 * offset. The stored batch is therefore an ordinary one. The writer needs ClusterAction.
 *
 * <p>If the log ends elsewhere, the error is OFFSET_OUT_OF_RANGE. A leader without the extension
 * refuses every base offset but 0 with INVALID_RECORD, whereas it would skip a tagged field and
 * append. At offset 0, write only what may be appended twice.
 */
public final class ConditionalAppend {
  /** Release 0.3 has no mark. Its leaders and its registry both go by this client id. */
  public static final String LEGACY_CLIENT_ID = "castellan-schema-registry";

  private static final int MARK = Integer.MIN_VALUE;
  private static final int EPOCH_POSITION = Long.BYTES + Integer.BYTES;

  private ConditionalAppend() {}

  /** Marks a finished batch for {@link TopicCalls#produce}, and returns it. */
  public static ByteBuf at(long expectedOffset, ByteBuf batch) {
    return batch
        .setLong(batch.readerIndex(), expectedOffset)
        .setInt(batch.readerIndex() + EPOCH_POSITION, MARK);
  }

  /**
   * Returns whether produced records ask for it. A producer's batch never does, whatever its client
   * id.
   */
  public static boolean isRequested(ByteBuf records, @Nullable String clientId) {
    int start = records.readerIndex();
    return records.readableBytes() >= RecordBatch.HEADER_SIZE
        && records.getByte(start + RecordBatch.MAGIC_OFFSET) == RecordBatch.MAGIC
        && (records.getInt(start + EPOCH_POSITION) == MARK
            || (records.getLong(start) != 0 && LEGACY_CLIENT_ID.equals(clientId)));
  }
}
