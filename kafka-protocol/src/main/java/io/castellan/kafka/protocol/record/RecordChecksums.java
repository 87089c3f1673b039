package io.castellan.kafka.protocol.record;

import io.netty.buffer.ByteBuf;
import java.nio.ByteBuffer;
import java.util.zip.CRC32;
import java.util.zip.CRC32C;
import java.util.zip.Checksum;

/** Computes the record formats' checksums over a region of a buffer, without copying it. */
final class RecordChecksums {
  private RecordChecksums() {}

  /** Returns the CRC-32C (Castagnoli, RFC 3720) used by magic 2. */
  static int crc32c(ByteBuf buf, int index, int length) {
    return compute(new CRC32C(), buf, index, length);
  }

  /** Returns the CRC-32 (IEEE 802.3) used by magic 0 and 1. */
  static int crc32(ByteBuf buf, int index, int length) {
    return compute(new CRC32(), buf, index, length);
  }

  private static int compute(Checksum sum, ByteBuf buf, int index, int length) {
    // Use nioBuffer instead of internalNioBuffer: two threads may read slices of the same receive
    // buffer concurrently, and the slices share the internal NIO buffer.
    if (buf.nioBufferCount() == 1) {
      sum.update(buf.nioBuffer(index, length));
    } else {
      for (ByteBuffer part : buf.nioBuffers(index, length)) {
        sum.update(part);
      }
    }
    return (int) sum.getValue();
  }
}
