package io.castellan.kafka.protocol;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * The header that precedes every Kafka request.
 *
 * @param apiVersion the version of the request body, which may be unsupported; see {@link
 *     ApiKey#serves}
 * @param correlationId the id that the broker echoes in the response
 * @param clientId the client's self-declared id, used for logging and quotas, or null
 */
public record RequestHeader(
    ApiKey apiKey, short apiVersion, int correlationId, @Nullable String clientId) {

  /**
   * Reads a header and leaves the reader index at the start of the body.
   *
   * <p>An unsupported version is not an error here, because ApiVersions must respond to one
   * (KIP-511). Check {@link ApiKey#serves} before reading the body.
   *
   * @throws DecodeException if the API key is unknown or the header is truncated
   */
  public static RequestHeader read(ByteBuf in) {
    return read(in, null);
  }

  /**
   * Reads a header like {@link #read(ByteBuf)}, reusing the previous client id string if it is
   * unchanged.
   *
   * @param lastClientId the client id of the connection's previous request, or null
   */
  public static RequestHeader read(ByteBuf in, @Nullable String lastClientId) {
    try {
      requireReadable(in, 8);
      short id = in.readShort();
      ApiKey apiKey = ApiKey.forId(id);
      if (apiKey == null) {
        throw new DecodeException(
            "unknown API key: " + id + " (expected: a key that this broker supports)");
      }
      short apiVersion = in.readShort();
      if (apiVersion < 0) {
        throw new DecodeException("invalid API version: " + apiVersion + " (expected: >= 0)");
      }
      int correlationId = in.readInt();
      short headerVersion = apiKey.requestHeaderVersion(apiVersion);
      String clientId = headerVersion >= 1 ? readClientId(in, lastClientId) : null;
      if (headerVersion >= 2) {
        HeaderTaggedFields.skip(in);
      }
      return new RequestHeader(apiKey, apiVersion, correlationId, clientId);
    } catch (DecodeException e) {
      throw e.in("RequestHeader");
    }
  }

  /** Writes the header, using the header version that its API key and API version require. */
  public void write(ByteBuf out) {
    short headerVersion = apiKey.requestHeaderVersion(apiVersion);
    out.writeShort(apiKey.id()).writeShort(apiVersion).writeInt(correlationId);
    if (headerVersion >= 1) {
      writeClientId(out);
    }
    if (headerVersion >= 2) {
      HeaderTaggedFields.writeEmpty(out);
    }
  }

  private static @Nullable String readClientId(ByteBuf in, @Nullable String lastClientId) {
    requireReadable(in, 2);
    short length = in.readShort();
    if (length < 0) {
      return null;
    }
    requireReadable(in, length);
    if (lastClientId != null && nextBytesEqual(lastClientId, in, length)) {
      in.skipBytes(length);
      return lastClientId;
    }
    String clientId = in.readCharSequence(length, StandardCharsets.UTF_8).toString();
    if (ByteBufUtil.utf8Bytes(clientId) > Short.MAX_VALUE) {
      // The client id contained invalid UTF-8. Each invalid byte was decoded as U+FFFD, which
      // encodes to three bytes, so the id would now exceed the 32767-byte string limit if it were
      // serialized again.
      throw new DecodeException("invalid client id: " + length + " bytes (expected: UTF-8)");
    }
    return clientId;
  }

  /**
   * Returns whether the buffer's next {@code length} bytes are all ASCII and equal the given text.
   */
  private static boolean nextBytesEqual(String text, ByteBuf in, int length) {
    int start = in.readerIndex();
    if (text.length() != length) {
      return false;
    }
    for (int i = 0; i < length; i++) {
      if (in.getByte(start + i) != text.charAt(i)) {
        // A non-ASCII byte is negative in Java, so it never equals a char and needs no separate
        // check.
        return false;
      }
    }
    return true;
  }

  private void writeClientId(ByteBuf out) {
    if (clientId == null) {
      out.writeShort(-1);
      return;
    }
    int length = ByteBufUtil.utf8Bytes(clientId);
    if (length > Short.MAX_VALUE) {
      throw new IllegalArgumentException(
          "Client id is too long: " + length + " bytes (expected: <= " + Short.MAX_VALUE + ")");
    }
    out.writeShort(length);
    ByteBufUtil.reserveAndWriteUtf8(out, clientId, length);
  }

  private static void requireReadable(ByteBuf in, int bytes) {
    if (bytes > in.readableBytes()) {
      throw DecodeException.length(bytes, in.readableBytes());
    }
  }
}
