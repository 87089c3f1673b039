package io.castellan.kafka.protocol.schema;

import io.netty.buffer.ByteBuf;

/**
 * The record batches in a Kafka message, held without copying as a buffer slice, a file region or a
 * stream that is produced while it is sent.
 *
 * <p>Whichever code holds the message owns this payload. In a decoded message, the payload is a
 * view of the received frame and needs no release. Retain its buffer to use it after the frame is
 * released.
 *
 * <p>A payload that is passed to a {@link WireWriter} still belongs to the caller until the frame
 * is complete. It then belongs to the {@link OutboundFrame}, which sends or releases it exactly
 * once.
 */
public interface RecordsPayload {

  /** Returns the number of bytes that {@link #transfer} sends. The value never changes. */
  int sizeInBytes();

  /**
   * Returns the record bytes in a form that can be written to a Netty channel, and transfers their
   * ownership to the caller. May be called only once. If the call fails, the caller must still
   * release this payload.
   *
   * @param frameBytes the total size of all record batches in the message, which is the most memory
   *     that they can occupy while being sent
   * @return a {@code ByteBuf}, a Netty {@code FileRegion} or a {@link RecordsStream} of exactly
   *     {@link #sizeInBytes} bytes, which the caller must release
   */
  Object transfer(int frameBytes);

  /**
   * Appends the bytes to a frame's buffer, as an alternative to {@link #transfer} for small
   * payloads. The payload must still be released.
   *
   * @return false, with nothing appended, if the payload is to be transferred instead
   */
  default boolean copyTo(ByteBuf frame) {
    return false;
  }

  /** Releases the payload without sending it, as an alternative to {@link #transfer}. */
  void release();

  /**
   * Returns a payload of the buffer's readable bytes. Releasing the payload releases the buffer.
   */
  static BufferedRecords of(ByteBuf buffer) {
    return new BufferedRecords(buffer);
  }
}
