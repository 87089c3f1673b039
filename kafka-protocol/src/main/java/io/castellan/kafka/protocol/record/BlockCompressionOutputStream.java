package io.castellan.kafka.protocol.record;

import java.io.IOException;
import java.io.OutputStream;
import java.util.Objects;

/** Buffers output into fixed-size blocks, which a subclass compresses one at a time. */
abstract class BlockCompressionOutputStream extends OutputStream {
  private final byte[] block;
  private int filled;
  private boolean closed;

  BlockCompressionOutputStream(int blockBytes) {
    block = new byte[blockBytes];
  }

  /**
   * Compresses and writes the first {@code length} bytes of a block; {@code length} is at least 1.
   */
  abstract void writeBlock(byte[] bytes, int length) throws IOException;

  /**
   * Writes whatever the compression format requires after the last block, such as an end marker.
   */
  abstract void writeEnd() throws IOException;

  @Override
  public final void write(int b) throws IOException {
    block[filled++] = (byte) b;
    if (filled == block.length) {
      flushBlock();
    }
  }

  @Override
  public final void write(byte[] from, int offset, int length) throws IOException {
    Objects.checkFromIndexSize(offset, length, from.length);
    int at = offset;
    int left = length;
    while (left > 0) {
      int count = Math.min(left, block.length - filled);
      System.arraycopy(from, at, block, filled, count);
      filled += count;
      at += count;
      left -= count;
      if (filled == block.length) {
        flushBlock();
      }
    }
  }

  @Override
  public final void close() throws IOException {
    if (closed) {
      return;
    }
    closed = true;
    flushBlock();
    writeEnd();
  }

  private void flushBlock() throws IOException {
    if (filled > 0) {
      writeBlock(block, filled);
      filled = 0;
    }
  }
}
