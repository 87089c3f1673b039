package io.castellan.server.kafka.log;

import io.castellan.kafka.protocol.record.RecordBatch;
import io.netty.buffer.ByteBuf;
import java.util.zip.CRC32;

/** Recomputes the CRCs of mutated record batches, so that fuzzed input gets past the CRC check. */
final class FuzzedBatchCrcFixer {
  private static final int LENGTH_OFFSET = 8;
  private static final int LEGACY_CRC_OFFSET = 12;

  private FuzzedBatchCrcFixer() {}

  /**
   * Recomputes the CRC of each record batch or legacy message in the buffer.
   *
   * @param fixLastLength what to do at a batch with an invalid length field: if true, set its
   *     length to the number of remaining bytes and recompute its CRC; if false, stop there
   */
  static void fixCrcs(ByteBuf entries, boolean fixLastLength) {
    int index = entries.readerIndex();
    while (entries.writerIndex() - index > RecordBatch.ATTRIBUTES_OFFSET) {
      int remaining = entries.writerIndex() - index - RecordBatch.LOG_OVERHEAD;
      int length = entries.getInt(index + LENGTH_OFFSET);
      if (length < RecordBatch.ATTRIBUTES_OFFSET - RecordBatch.LOG_OVERHEAD || length > remaining) {
        if (!fixLastLength) {
          return;
        }
        length = remaining;
        entries.setInt(index + LENGTH_OFFSET, length);
      }
      if (entries.getByte(index + RecordBatch.MAGIC_OFFSET) == RecordBatch.MAGIC) {
        entries.setInt(
            index + RecordBatch.CRC_OFFSET, new RecordBatch().wrap(entries, index).computeCrc());
      } else {
        CRC32 crc = new CRC32();
        crc.update(entries.nioBuffer(index + RecordBatch.MAGIC_OFFSET, length - Integer.BYTES));
        entries.setInt(index + LEGACY_CRC_OFFSET, (int) crc.getValue());
      }
      index += RecordBatch.LOG_OVERHEAD + length;
    }
  }
}
