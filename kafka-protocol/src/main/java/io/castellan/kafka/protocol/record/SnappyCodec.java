package io.castellan.kafka.protocol.record;

import io.netty.buffer.ByteBuf;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import org.xerial.snappy.Snappy;

/**
 * Decompresses Snappy data with snappy-java, and parses snappy-java's stream framing:
 *
 * <pre>
 * 82 'S' 'N' 'A' 'P' 'P' 'Y' 00   version int32 = 1   compatible int32 = 1   then blocks: length int32, block
 * </pre>
 *
 * <p>Data without the eight magic bytes is a single unframed block, as sent by librdkafka and other
 * clients.
 */
final class SnappyCodec {
  static final byte[] MAGIC = {(byte) 0x82, 'S', 'N', 'A', 'P', 'P', 'Y', 0};
  static final int FRAME_HEADER = MAGIC.length + 8;
  static final int VERSION = 1;

  /**
   * The highest compression ratio that a valid Snappy block can have, because 3 compressed bytes
   * expand to at most 64. A block that declares a higher ratio is rejected before any memory is
   * allocated for it.
   */
  private static final int MAX_COMPRESSION_RATIO = 22;

  private SnappyCodec() {}

  static InputStream newInputStream(ByteBuf buffer, int index, int length) throws IOException {
    if (!isFramed(buffer, index, length)) {
      byte[] block = new byte[length];
      buffer.getBytes(index, block);
      return new ByteArrayInputStream(decompress(block, length));
    }
    int minReaderVersion = buffer.getInt(index + MAGIC.length + 4);
    if (minReaderVersion > VERSION) {
      throw new IOException(
          "Unsupported snappy framing version: "
              + minReaderVersion
              + " (expected: <= "
              + VERSION
              + ")");
    }
    return new SnappyInputStream(buffer, index + FRAME_HEADER, length - FRAME_HEADER);
  }

  private static boolean isFramed(ByteBuf buffer, int index, int length) {
    if (length < FRAME_HEADER) {
      return false;
    }
    for (int i = 0; i < MAGIC.length; i++) {
      if (buffer.getByte(index + i) != MAGIC[i]) {
        return false;
      }
    }
    return true;
  }

  /** Decompresses one Snappy block, which occupies the first {@code length} bytes of the array. */
  static byte[] decompress(byte[] block, int length) throws IOException {
    long declaredSize = Snappy.uncompressedLength(block, 0, length) & 0xffffffffL;
    if (declaredSize > (long) length * MAX_COMPRESSION_RATIO) {
      throw new IOException(
          "Snappy block of "
              + length
              + " bytes declares an impossible uncompressed size: "
              + declaredSize);
    }
    if (declaredSize > Expansion.MAX_BYTES) {
      throw new IOException(
          "Snappy block is too large; it expands to: "
              + declaredSize
              + " (expected: <= "
              + Expansion.MAX_BYTES
              + ")");
    }
    byte[] decompressed = new byte[(int) declaredSize];
    int written = Snappy.uncompress(block, 0, length, decompressed, 0);
    if (written != decompressed.length) {
      throw new IOException(
          "Snappy block has the wrong uncompressed size: "
              + written
              + " (expected: "
              + decompressed.length
              + ")");
    }
    return decompressed;
  }
}
