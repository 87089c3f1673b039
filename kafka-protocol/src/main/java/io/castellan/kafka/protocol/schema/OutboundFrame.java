package io.castellan.kafka.protocol.schema;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.RequestHeader;
import io.castellan.kafka.protocol.ResponseHeader;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.util.ReferenceCountUtil;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A whole frame to be sent, length included: one buffer, and the records that go between its bytes.
 * Owned by one holder at a time, who calls {@link #transferTo} or {@link #release}, once, or {@link
 * #whole} before it.
 */
public final class OutboundFrame {

  /**
   * Records and their place.
   *
   * @param position the buffer's index that they come before
   * @param records what is sent there
   */
  record Inset(int position, RecordsPayload records) {}

  private final ByteBuf buffer;
  private final List<Inset> insets;
  private final int sizeInBytes;

  private OutboundFrame(ByteBuf buffer, List<Inset> insets, int sizeInBytes) {
    this.buffer = buffer;
    this.insets = insets;
    this.sizeInBytes = sizeInBytes;
  }

  /**
   * Writes the answer to a request.
   *
   * @param version the version of the request that is answered
   * @param codec of the response at that version
   * @throws RuntimeException when the message cannot be written; then its records still belong to
   *     the caller
   */
  public static <T extends Record> OutboundFrame response(
      ByteBufAllocator allocator,
      ApiKey apiKey,
      short version,
      int correlationId,
      Codec<T> codec,
      T body) {
    return response(allocator, apiKey, version, correlationId, codec, body, Integer.MAX_VALUE);
  }

  /**
   * Writes a response of limited size.
   *
   * @param maxBytes how large it may be, not counting records and shared buffers; checked after
   *     each element of an array
   * @throws LimitExceededException when it is larger; then its records still belong to the caller
   */
  public static <T extends Record> OutboundFrame response(
      ByteBufAllocator allocator,
      ApiKey apiKey,
      short version,
      int correlationId,
      Codec<T> codec,
      T body,
      int maxBytes) {
    ByteBuf buffer = allocator.buffer(codec.expectedBytes()).writeInt(0);
    try {
      new ResponseHeader(correlationId).write(buffer, apiKey.responseHeaderVersion(version));
      return finish(buffer, codec, body, maxBytes);
    } catch (RuntimeException | Error e) {
      buffer.release();
      throw e;
    }
  }

  /**
   * Writes a request.
   *
   * @param codec of the request at the header's version
   * @throws RuntimeException when the message cannot be written; then its records still belong to
   *     the caller
   */
  public static <T extends Record> OutboundFrame request(
      ByteBufAllocator allocator, RequestHeader header, Codec<T> codec, T body) {
    ByteBuf buffer = allocator.buffer(codec.expectedBytes()).writeInt(0);
    try {
      header.write(buffer);
      return finish(buffer, codec, body, Integer.MAX_VALUE);
    } catch (RuntimeException | Error e) {
      buffer.release();
      throw e;
    }
  }

  /** A frame of bytes that are no message: the tokens of SASL before Kafka 1.0. */
  public static OutboundFrame of(ByteBufAllocator allocator, byte[] content) {
    ByteBuf buffer = allocator.buffer(Integer.BYTES + content.length);
    buffer.writeInt(content.length).writeBytes(content);
    return new OutboundFrame(buffer, List.of(), buffer.readableBytes());
  }

  private static <T extends Record> OutboundFrame finish(
      ByteBuf buffer, Codec<T> codec, T body, int maxBytes) {
    WireWriter writer = new WireWriter(buffer, true, maxBytes);
    codec.write(body, writer);
    long size = buffer.readableBytes();
    for (Inset inset : writer.insets()) {
      size += inset.records().sizeInBytes();
    }
    if (size > Integer.MAX_VALUE) {
      throw new IllegalArgumentException(
          codec.schema()
              + ": frame of "
              + size
              + " bytes (expected: <= "
              + Integer.MAX_VALUE
              + ")");
    }
    buffer.setInt(0, (int) size - 4);
    return new OutboundFrame(buffer, writer.insets(), (int) size);
  }

  /** The bytes on the wire, with the four of the length. */
  public int sizeInBytes() {
    return sizeInBytes;
  }

  /**
   * Hands everything over if it is one buffer.
   *
   * @return the buffer, which is then the receiver's to release; null when there are records, and
   *     nothing has been handed over
   */
  public @Nullable ByteBuf whole() {
    return insets.isEmpty() ? buffer : null;
  }

  /**
   * Hands everything over, in wire order.
   *
   * @param parts receives {@code ByteBuf}s and what the records become, see {@link
   *     RecordsPayload#transfer}; each is then the receiver's to release. If that fails it receives
   *     nothing, and all is released
   */
  public void transferTo(List<Object> parts) {
    int before = parts.size();
    int recordsBytes = sizeInBytes - buffer.readableBytes();
    int taken = 0;
    try {
      for (Inset inset : insets) {
        int bytes = inset.position() - buffer.readerIndex();
        if (bytes > 0) {
          parts.add(buffer.readRetainedSlice(bytes));
        }
        if (inset.records().sizeInBytes() > 0) {
          parts.add(inset.records().transfer(recordsBytes));
        } else {
          inset.records().release();
        }
        taken++;
      }
    } catch (RuntimeException | Error e) {
      List<Object> done = parts.subList(before, parts.size());
      done.forEach(OutboundFrame::discard);
      done.clear();
      insets.subList(taken, insets.size()).forEach(inset -> inset.records().release());
      buffer.release();
      throw e;
    }
    if (buffer.isReadable()) {
      parts.add(buffer);
    } else {
      buffer.release();
    }
  }

  private static void discard(Object part) {
    if (part instanceof RecordsStream stream) {
      stream.release();
    } else {
      ReferenceCountUtil.release(part);
    }
  }

  /** Gives everything up, unsent. */
  public void release() {
    buffer.release();
    for (Inset inset : insets) {
      inset.records().release();
    }
  }
}
