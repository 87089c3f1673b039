package io.castellan.server.kafka.log;

import io.castellan.kafka.protocol.record.RecordBatch;
import io.netty.buffer.ByteBuf;
import java.util.zip.CRC32;

/** Recomputes the CRCs of mutated record batches, so that fuzzed input gets past the CRC check. */
final class Checksums {
  private static final int LENGTH_OFFSET = 8;
  private static final int LEGACY_CRC_OFFSET = 12;

  private Checksums() {}

  /**
   * Fixes the CRC of every entry up to the first one with an impossible length.
   *
   * @param fixLastLength whether to also fix that entry, by setting its length to the remaining
   *     bytes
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
