package io.castellan.server.zk.store;

import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.Objects;
import org.xerial.snappy.Snappy;

/**
 * Reads the stream format of snappy-java, and validates each block length before allocating a
 * buffer. The library's own stream does not validate lengths, so one flipped bit can make it throw
 * an {@link Error} or allocate gigabytes. Recovery would then fail instead of falling back to an
 * older snapshot.
 */
final class ValidatingSnappyInputStream extends InputStream {
  /**
   * The size of the stream header: the magic, which {@link IncompleteSnapshotDetector} checks, and
   * two version numbers.
   */
  private static final int HEADER_BYTES = 16;

  /**
   * The size of the largest Snappy block that is accepted. Apache ZooKeeper and Castellan write
   * blocks of 32 KiB.
   */
  private static final int MAX_BLOCK_BYTES = 1 << 20;

  private final DataInputStream in;
  private ByteBuffer block = ByteBuffer.allocate(0);

  ValidatingSnappyInputStream(InputStream in) throws IOException {
    this.in = new DataInputStream(in);
    this.in.readFully(new byte[HEADER_BYTES]);
  }

  @Override
  public int read() throws IOException {
    return fill() ? Byte.toUnsignedInt(block.get()) : -1;
  }

  @Override
  public int read(byte[] into, int offset, int length) throws IOException {
    Objects.checkFromIndexSize(offset, length, into.length);
    if (length > 0 && !fill()) {
      return -1;
    }
    int count = Math.min(length, block.remaining());
    block.get(into, offset, count);
    return count;
  }

  private boolean fill() throws IOException {
    while (!block.hasRemaining()) {
      byte[] prefix = in.readNBytes(Integer.BYTES);
      if (prefix.length < Integer.BYTES) {
        return false;
      }
      byte[] compressed = new byte[checked(ByteBuffer.wrap(prefix).getInt())];
      in.readFully(compressed);
      byte[] expanded = new byte[checked(Snappy.uncompressedLength(compressed))];
      Snappy.uncompress(compressed, 0, compressed.length, expanded, 0);
      block = ByteBuffer.wrap(expanded);
    }
    return true;
  }

  private static int checked(int length) throws IOException {
    if (length < 0 || length > MAX_BLOCK_BYTES) {
      throw new IOException(
          "snappy block length: " + length + " (expected: 0 to " + MAX_BLOCK_BYTES + ")");
    }
    return length;
  }

  @Override
  public void close() throws IOException {
    in.close();
  }
}
