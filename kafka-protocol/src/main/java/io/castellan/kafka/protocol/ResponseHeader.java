package io.castellan.kafka.protocol;

import io.netty.buffer.ByteBuf;

/**
 * The header that precedes every Kafka response.
 *
 * @param correlationId the correlation id of the request
 */
public record ResponseHeader(int correlationId) {

  /**
   * Reads a header and leaves the reader index at the start of the body.
   *
   * @param headerVersion the {@link ApiKey#responseHeaderVersion} of the request that was sent
   * @throws DecodeException if the header is truncated
   */
  public static ResponseHeader read(ByteBuf in, short headerVersion) {
    try {
      if (in.readableBytes() < 4) {
        throw DecodeException.length(4, in.readableBytes());
      }
      ResponseHeader header = new ResponseHeader(in.readInt());
      if (headerVersion >= 1) {
        HeaderTaggedFields.skip(in);
      }
      return header;
    } catch (DecodeException e) {
      throw e.in("ResponseHeader");
    }
  }

  /**
   * Writes the header.
   *
   * @param headerVersion the {@link ApiKey#responseHeaderVersion} of the corresponding request
   */
  public void write(ByteBuf out, short headerVersion) {
    out.writeInt(correlationId);
    if (headerVersion >= 1) {
      HeaderTaggedFields.writeEmpty(out);
    }
  }
}
