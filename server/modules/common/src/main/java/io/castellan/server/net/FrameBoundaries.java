package io.castellan.server.net;

import io.netty.buffer.ByteBuf;

/** Finds the ends of length-prefixed frames in a stream, without copying or keeping any bytes. */
final class FrameBoundaries implements RequestBoundaryFinder {
  /**
   * The size at which a request counts as large. Such a request does not fit into one socket read,
   * so its length is known before its last bytes arrive.
   */
  static final int LARGE_BYTES = 64 * 1024;

  private final int requestsPerChunk;

  /**
   * How many bytes of the current frame's length prefix have been read so far. The {@code prefix}
   * field accumulates their value.
   */
  private int prefixBytes;

  private int prefix;

  /**
   * The number of bytes still to be read from the current frame's body; 0 while the length prefix
   * is being read.
   */
  private long bodyBytesLeft;

  private long bodyBytesSeen;

  FrameBoundaries(int requestsPerChunk) {
    this.requestsPerChunk = requestsPerChunk;
  }

  @Override
  public int nextChunkBytes(ByteBuf input) {
    int position = input.readerIndex();
    int end = input.writerIndex();
    int requests = 0;
    while (position < end && requests < requestsPerChunk) {
      if (bodyBytesLeft > 0) {
        int skipped = (int) Math.min(bodyBytesLeft, end - position);
        position += skipped;
        bodyBytesLeft -= skipped;
        bodyBytesSeen = bodyBytesLeft == 0 ? 0 : bodyBytesSeen + skipped;
      } else if (prefixBytes == 0 && end - position >= Integer.BYTES) {
        bodyBytesLeft = input.getUnsignedInt(position);
        position += Integer.BYTES;
      } else {
        prefix = (prefix << Byte.SIZE) | input.getUnsignedByte(position++);
        if (++prefixBytes == Integer.BYTES) {
          bodyBytesLeft = Integer.toUnsignedLong(prefix);
          prefixBytes = 0;
        }
      }
      if (bodyBytesLeft == 0 && prefixBytes == 0) {
        requests++;
      }
    }
    return position - input.readerIndex();
  }

  @Override
  public boolean completesLargeRequest(ByteBuf input) {
    return bodyBytesSeen + bodyBytesLeft >= LARGE_BYTES && bodyBytesLeft <= input.readableBytes();
  }

  @Override
  public long incompleteBytes() {
    return bodyBytesSeen;
  }

  @Override
  public long missingBytes() {
    return bodyBytesLeft;
  }
}
