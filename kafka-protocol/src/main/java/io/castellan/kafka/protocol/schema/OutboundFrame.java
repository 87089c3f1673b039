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
 * A complete outgoing frame, including its length prefix. It consists of one buffer of encoded
 * fields, plus the record batches to insert at given positions in that buffer.
 *
 * <p>The frame has a single owner, which must dispose of it exactly once by calling {@link
 * #transferTo} or {@link #release}. A call to {@link #whole} that returns a buffer also disposes of
 * the frame.
 */
public final class OutboundFrame {

  /**
   * Record batches to insert into the frame without copying.
   *
   * @param position the buffer index at which the batches are inserted
   */
  record RecordsInsertion(int position, RecordsPayload records) {}

  private final ByteBuf buffer;
  private final List<RecordsInsertion> insertions;
  private final int sizeInBytes;
  private final ErrorCounts errorCounts;

  private OutboundFrame(
      ByteBuf buffer, List<RecordsInsertion> insertions, int sizeInBytes, ErrorCounts errorCounts) {
    this.errorCounts = errorCounts;
    this.buffer = buffer;
    this.insertions = insertions;
    this.sizeInBytes = sizeInBytes;
  }

  /**
   * Serializes a response into a frame.
   *
   * @param version the version of the corresponding request
   * @param codec the response codec for that version
   * @throws RuntimeException if the message cannot be written, in which case the caller still owns
   *     its record batches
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
   * Serializes a response into a frame, with a size limit.
   *
   * @param maxBytes the maximum size, checked after each array element. Record batches and
   *     pre-encoded buffers that are sent without copying do not count
   * @throws MessageLimitExceededException if the response is too large, in which case the caller
   *     still owns the response's record batches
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
   * Serializes a request into a frame.
   *
   * @param codec the request codec for the header's API version
   * @throws RuntimeException if the message cannot be written, in which case the caller still owns
   *     its record batches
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

  /** Returns a frame of raw bytes with no header, as used for SASL tokens before Kafka 1.0. */
  public static OutboundFrame of(ByteBufAllocator allocator, byte[] content) {
    ByteBuf buffer = allocator.buffer(Integer.BYTES + content.length);
    buffer.writeInt(content.length).writeBytes(content);
    return new OutboundFrame(buffer, List.of(), buffer.readableBytes(), new ErrorCounts());
  }

  private static <T extends Record> OutboundFrame finish(
      ByteBuf buffer, Codec<T> codec, T body, int maxBytes) {
    WireWriter writer = new WireWriter(buffer, true, maxBytes);
    codec.write(body, writer);
    long size = buffer.readableBytes();
    for (RecordsInsertion insertion : writer.insertions()) {
      size += insertion.records().sizeInBytes();
    }
    if (size > Integer.MAX_VALUE) {
      throw new IllegalArgumentException(
          codec.schema()
              + ": frame is too large: "
              + size
              + " bytes (expected: <= "
              + Integer.MAX_VALUE
              + ")");
    }
    buffer.setInt(0, (int) size - 4);
    writer.releaseCopied();
    return new OutboundFrame(buffer, writer.insertions(), (int) size, writer.errorCounts());
  }

  /** Returns the size of the frame on the wire, including the four-byte length prefix. */
  public int sizeInBytes() {
    return sizeInBytes;
  }

  /** Returns the counts of the error codes in the message. */
  public ErrorCounts errorCounts() {
    return errorCounts;
  }

  /** Returns the size of the record batches that are inserted without copying. */
  public int insertedBytes() {
    return sizeInBytes - buffer.readableBytes();
  }

  /**
   * Returns the frame's buffer and passes its ownership to the caller, provided that the frame
   * consists of a single buffer.
   *
   * @return the buffer, which the caller must release, or null if the frame contains record
   *     batches, in which case the frame keeps its buffers
   */
  public @Nullable ByteBuf whole() {
    return insertions.isEmpty() ? buffer : null;
  }

  /**
   * Transfers ownership of all parts of the frame, in wire order. On failure, nothing is added to
   * the list and all parts are released.
   *
   * @param parts receives {@code ByteBuf}s and the results of {@link RecordsPayload#transfer}; the
   *     caller must release each of them
   */
  public void transferTo(List<Object> parts) {
    int initialSize = parts.size();
    int recordsBytes = insertedBytes();
    int transferred = 0;
    try {
      for (RecordsInsertion insertion : insertions) {
        int bytes = insertion.position() - buffer.readerIndex();
        if (bytes > 0) {
          parts.add(buffer.readRetainedSlice(bytes));
        }
        parts.add(insertion.records().transfer(recordsBytes));
        transferred++;
      }
    } catch (RuntimeException | Error e) {
      List<Object> addedParts = parts.subList(initialSize, parts.size());
      addedParts.forEach(OutboundFrame::discard);
      addedParts.clear();
      insertions
          .subList(transferred, insertions.size())
          .forEach(insertion -> insertion.records().release());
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

  /** Releases the frame and its record batches without sending them. */
  public void release() {
    buffer.release();
    for (RecordsInsertion insertion : insertions) {
      insertion.records().release();
    }
  }
}
