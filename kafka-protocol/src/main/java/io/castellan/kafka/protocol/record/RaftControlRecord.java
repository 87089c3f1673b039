package io.castellan.kafka.protocol.record;

import io.castellan.kafka.protocol.DecodeException;
import io.netty.buffer.ByteBuf;
import java.util.ArrayList;
import java.util.List;

/**
 * A control record of the KRaft metadata log or of one of its snapshots. Unlike a transaction
 * marker, it may share its batch with others.
 */
public sealed interface RaftControlRecord
    permits KRaftVersionRecord,
        LeaderChangeMessage,
        SnapshotFooterRecord,
        SnapshotHeaderRecord,
        VotersRecord {

  /** Returns the version in which the record is serialized. Apache Kafka writes only version 0. */
  short version();

  /** Writes one control batch at the buffer's writer index, and returns a view of it. */
  static RecordBatch writeBatch(
      ByteBuf out,
      long baseOffset,
      int leaderEpoch,
      long timestampMs,
      List<? extends RaftControlRecord> records) {
    RecordBatchBuilder batch =
        new RecordBatchBuilder(out).baseOffset(baseOffset).leaderEpoch(leaderEpoch).control();
    for (RaftControlRecord record : records) {
      batch.append(timestampMs, RaftControlCodec.key(record), RaftControlCodec.value(record));
    }
    return batch.finish();
  }

  /**
   * Parses the records of a control batch, which must be fully contained in its buffer.
   *
   * @throws InvalidRecordException if a record is malformed, or has an unknown type, version or
   *     tagged field
   */
  static List<RaftControlRecord> readBatch(RecordBatch batch) throws InvalidRecordException {
    List<RaftControlRecord> records = new ArrayList<>();
    try (RecordReader reader = new RecordReader(RecordReader.Depth.WHOLE, 1 << 20)) {
      reader.open(batch);
      while (reader.next()) {
        records.add(of(reader.record()));
      }
    }
    return records;
  }

  /** Parses one record that was read with {@code Depth.WHOLE}; see {@link #readBatch}. */
  static RaftControlRecord of(Record record) throws InvalidRecordException {
    try {
      return RaftControlCodec.read(record.key(), record.value());
    } catch (DecodeException e) {
      throw InvalidRecordException.invalid(
          record.offset(), "Invalid control record: " + e.getMessage());
    }
  }
}
