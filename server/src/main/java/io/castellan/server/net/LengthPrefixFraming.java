package io.castellan.server.net;

import io.netty.buffer.ByteBuf;

/** Finds the ends of length-prefixed frames in a stream, without copying or keeping any bytes. */
final class LengthPrefixFraming implements Framing {
  private final int requestsPerChunk;

  /** How many bytes of the current length prefix have passed, and their value so far. */
  private int prefixBytes;

  private int prefix;

  /** What is left of the current frame's body; 0 within a prefix. */
  private long bodyBytesLeft;

  private long bodyBytesSeen;

  LengthPrefixFraming(int requestsPerChunk) {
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
  public long incompleteBytes() {
    return bodyBytesSeen;
  }
}
