package io.castellan.kafka.protocol.record;

import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * Iterates over the compressed blocks of Snappy data. snappy-java's stream framing is:
 *
 * <pre>
 * 82 'S' 'N' 'A' 'P' 'P' 'Y' 00   version int32 = 1   compatible int32 = 1   then blocks: length int32, block
 * </pre>
 *
 * <p>Data without the eight magic bytes is a single unframed block, as sent by librdkafka and other
 * clients.
 */
final class SnappyBlockReader {
  static final long MAGIC = 0x82534e4150505900L;
  static final int VERSION = 1;
  private static final int HEADER_BYTES = Long.BYTES + 2 * Integer.BYTES;

  /**
   * The highest compression ratio that a valid Snappy block can have, because 3 compressed bytes
   * expand to at most 64. A block that declares a higher ratio is rejected before any memory is
   * allocated for it.
   */
  static final int MAX_COMPRESSION_RATIO = 22;

  private ByteBuffer data = ByteBuffer.allocate(0);
  private int end;
  private boolean framed;
  private boolean unframedBlockPending;
  private int blockStart;
  private int blockEnd;

  /**
   * Positions the reader before the first block.
   *
   * @param in the data, from index 0 to the limit; the reader changes its position and limit
   */
  void open(ByteBuffer in) throws IOException {
    data = in;
    end = in.limit();
    blockEnd = 0;
    framed = isHeaderAt(0);
    unframedBlockPending = !framed;
    int minReaderVersion = framed ? in.getInt(HEADER_BYTES - Integer.BYTES) : VERSION;
    if (minReaderVersion > VERSION) {
      throw new IOException(
          "Unsupported snappy framing version: "
              + minReaderVersion
              + " (expected: <= "
              + VERSION
              + ")");
    }
  }

  boolean isFramed() {
    return framed;
  }

  /** Advances to the next block. Returns false at the end of the data. */
  boolean nextBlock() throws IOException {
    data.limit(end);
    if (unframedBlockPending) {
      unframedBlockPending = false;
      blockStart = 0;
      blockEnd = end;
      return true;
    }
    int index = blockEnd;
    // Streams may be concatenated, so a header may also come between blocks, as in snappy-java.
    while (isHeaderAt(index)) {
      index += HEADER_BYTES;
    }
    if (index == end) {
      return false;
    }
    if (end - index < Integer.BYTES) {
      throw new IOException("Snappy stream is truncated inside a block length");
    }
    int length = data.getInt(index);
    blockStart = index + Integer.BYTES;
    if (length < 0 || length > end - blockStart) {
      throw new IOException(
          "Invalid snappy block length: "
              + length
              + " (expected: 0 to "
              + (end - blockStart)
              + ")");
    }
    blockEnd = blockStart + length;
    return true;
  }

  /** Returns the data buffer, with its position and limit set to the current block. */
  ByteBuffer block() {
    return data.limit(blockEnd).position(blockStart);
  }

  /**
   * Returns the uncompressed size that a block declares, after checking that it is safe to
   * allocate.
   *
   * @param sizeField the declared size as an unsigned number
   * @param length the compressed size of the block
   */
  static int checkDeclaredSize(int sizeField, int length) throws IOException {
    long declaredSize = Integer.toUnsignedLong(sizeField);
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
    return sizeField;
  }

  private boolean isHeaderAt(int index) {
    return end - index >= HEADER_BYTES && data.getLong(index) == MAGIC;
  }
}
