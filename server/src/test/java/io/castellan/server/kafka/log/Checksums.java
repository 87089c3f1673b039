package io.castellan.server.kafka.log;

import io.castellan.kafka.protocol.record.RecordBatch;
import io.netty.buffer.ByteBuf;
import java.util.zip.CRC32;

/** Repairs the checksums of mutated record batches, so that a fuzzer gets past them. */
final class Checksums {
  private static final int LENGTH_OFFSET = 8;
  private static final int LEGACY_CRC_OFFSET = 12;

  private Checksums() {}

  /**
   * Repairs every entry up to the first one whose length is impossible.
   *
   * @param fitLast whether such an entry is given the length of the remaining bytes instead
   */
  static void repair(ByteBuf entries, boolean fitLast) {
    int at = entries.readerIndex();
    while (entries.writerIndex() - at > RecordBatch.ATTRIBUTES_OFFSET) {
      int left = entries.writerIndex() - at - RecordBatch.LOG_OVERHEAD;
      int length = entries.getInt(at + LENGTH_OFFSET);
      if (length < RecordBatch.ATTRIBUTES_OFFSET - RecordBatch.LOG_OVERHEAD || length > left) {
        if (!fitLast) {
          return;
        }
        length = left;
        entries.setInt(at + LENGTH_OFFSET, length);
      }
      if (entries.getByte(at + RecordBatch.MAGIC_OFFSET) == RecordBatch.MAGIC) {
        entries.setInt(
            at + RecordBatch.CRC_OFFSET, new RecordBatch().wrap(entries, at).computeCrc());
      } else {
        CRC32 crc = new CRC32();
        crc.update(entries.nioBuffer(at + RecordBatch.MAGIC_OFFSET, length - Integer.BYTES));
        entries.setInt(at + LEGACY_CRC_OFFSET, (int) crc.getValue());
      }
      at += RecordBatch.LOG_OVERHEAD + length;
    }
  }
}
