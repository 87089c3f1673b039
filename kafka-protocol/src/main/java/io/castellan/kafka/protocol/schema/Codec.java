package io.castellan.kafka.protocol.schema;

import io.castellan.kafka.protocol.DecodeException;
import io.netty.buffer.ByteBuf;

/**
 * Serializes and deserializes one message type at one version. Thread-safe.
 *
 * @param <T> the message's record type
 */
public interface Codec<T extends Record> {

  /** Returns the schema of the message at this codec's version. */
  MessageSchema schema();

  /**
   * Reads a message and leaves the reader positioned after it. Trailing bytes are ignored, as in
   * Apache Kafka.
   *
   * <p>Strings and {@code Bytes} are copied, whereas record batches are views of the buffer; see
   * {@link RecordsPayload}. The buffer is not retained, and the caller still owns it.
   *
   * @throws DecodeException if the message is malformed; the exception names the field
   */
  T read(WireReader in);

  /** Reads a message at the buffer's reader index; see {@link #read(WireReader)}. */
  default T read(ByteBuf in) {
    return read(new WireReader(in));
  }

  /**
   * Writes a message.
   *
   * @throws IllegalArgumentException if a field is null but not nullable in this version, or has a
   *     non-default value but is absent from this version and not {@link Ignorable}
   */
  void write(T message, WireWriter out);

  /**
   * Writes a message that contains no record batches to a buffer; see {@link #write(Record,
   * WireWriter)}.
   */
  default void write(T message, ByteBuf out) {
    WireWriter writer = new WireWriter(out);
    write(message, writer);
    if (!writer.insertions().isEmpty()) {
      throw new IllegalArgumentException(
          schema() + " contains record batches and must be written with OutboundFrame");
    }
  }

  /** Returns an estimate of the next message's size, for use as a buffer's initial capacity. */
  default int expectedBytes() {
    return 256;
  }
}
