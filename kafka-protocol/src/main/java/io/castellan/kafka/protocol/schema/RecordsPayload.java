package io.castellan.kafka.protocol.schema;

import io.netty.buffer.ByteBuf;

/**
 * Record batches that a message carries without copying them: a buffer slice, a file region, or a
 * stream that is produced as it is sent.
 *
 * <p>The holder of the message owns the payload. A decoded payload is a view of the frame and needs
 * no release; retain its buffer to keep it longer. A payload passed to a {@link WireWriter} belongs
 * to the caller until the frame is complete. It then belongs to the {@link OutboundFrame}, which
 * sends or releases it exactly once.
 */
public interface RecordsPayload {

  /** Returns the number of bytes that {@link #transfer} sends. The value never changes. */
  int sizeInBytes();

  /**
   * Transfers ownership of the bytes so that they can be written to a channel. May be called once;
   * if it fails, the caller still owns the payload.
   *
   * @param frameBytes the total size of all record batches in the enclosing frame. It is an upper
   *     bound on the memory that those batches occupy if they are read into memory, where they stay
   *     until the peer has received them
   * @return a {@code ByteBuf}, a Netty {@code FileRegion} or a {@link RecordsStream} of exactly
   *     {@link #sizeInBytes} bytes, which the caller must release
   */
  Object transfer(int frameBytes);

  /** Releases the payload without sending it, as an alternative to {@link #transfer}. */
  void release();

  /**
   * Returns a payload of the buffer's readable bytes. Releasing the payload releases the buffer.
   */
  static BufferedRecords of(ByteBuf buffer) {
    return new BufferedRecords(buffer);
  }
}
