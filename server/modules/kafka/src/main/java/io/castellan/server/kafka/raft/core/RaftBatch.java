package io.castellan.server.kafka.raft.core;

import io.castellan.kafka.protocol.DecodeException;
import io.castellan.kafka.protocol.record.InvalidRecordException;
import io.castellan.kafka.protocol.record.RaftControlRecord;
import io.castellan.kafka.protocol.record.RecordBatch;
import io.castellan.kafka.protocol.record.RecordBatchBuilder;
import io.castellan.kafka.protocol.record.RecordReader;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.util.ArrayList;
import java.util.List;

/**
 * A batch of the log or of a snapshot. It holds either the state machine's values or control
 * records.
 *
 * @param timestampMs when the leader appended it
 */
public record RaftBatch(
    long baseOffset,
    int epoch,
    long timestampMs,
    List<byte[]> values,
    List<RaftControlRecord> controls) {
  private static final int MAX_RECORD_BYTES = 64 << 20;

  /** The most bytes that a record takes besides its value. */
  public static final int RECORD_OVERHEAD = 16;

  /** Returns a batch of the state machine's values. */
  public static RaftBatch ofValues(long offset, int epoch, long timestampMs, List<byte[]> values) {
    return new RaftBatch(offset, epoch, timestampMs, values, List.of());
  }

  /** Returns a control batch. */
  public static RaftBatch ofControls(
      long offset, int epoch, long timestampMs, List<RaftControlRecord> controls) {
    return new RaftBatch(offset, epoch, timestampMs, List.of(), controls);
  }

  public long lastOffset() {
    return endOffset() - 1;
  }

  /** Returns the offset after the last record. */
  public long endOffset() {
    return baseOffset + values.size() + controls.size();
  }

  /** Returns the batch as it is stored and sent, in a buffer that needs no release. */
  public ByteBuf encode() {
    int size = RecordBatch.HEADER_SIZE;
    for (byte[] value : values) {
      size += value.length + RECORD_OVERHEAD;
    }
    ByteBuf out = Unpooled.buffer(size);
    if (!controls.isEmpty()) {
      RaftControlRecord.writeBatch(out, baseOffset, epoch, timestampMs, controls);
      return out;
    }
    RecordBatchBuilder builder =
        new RecordBatchBuilder(out).baseOffset(baseOffset).leaderEpoch(epoch);
    for (byte[] value : values) {
      builder.append(timestampMs, null, value);
    }
    builder.finish();
    return out;
  }

  /**
   * Copies the records out of a batch, whose checksum the caller has verified.
   *
   * @throws DecodeException if a record is malformed or a control record is of an unknown kind
   */
  public static RaftBatch decode(RecordBatch batch) {
    List<byte[]> values = new ArrayList<>();
    List<RaftControlRecord> controls = new ArrayList<>();
    try (RecordReader reader = new RecordReader(RecordReader.Depth.WHOLE, MAX_RECORD_BYTES)) {
      for (reader.open(batch); reader.next(); ) {
        ByteBuf value = reader.record().value();
        if (batch.isControl()) {
          controls.add(RaftControlRecord.of(reader.record()));
        } else if (value == null) {
          throw new DecodeException(
              "The record at offset " + reader.record().offset() + " is empty");
        } else {
          values.add(ByteBufUtil.getBytes(value));
        }
      }
    } catch (InvalidRecordException e) {
      throw new DecodeException(String.valueOf(e.getMessage()));
    }
    RaftBatch decoded =
        new RaftBatch(
            batch.baseOffset(),
            batch.partitionLeaderEpoch(),
            batch.maxTimestamp(),
            values,
            controls);
    if (decoded.endOffset() != batch.nextOffset()) {
      throw new DecodeException("The batch at offset " + batch.baseOffset() + " has gaps");
    }
    return decoded;
  }
}
