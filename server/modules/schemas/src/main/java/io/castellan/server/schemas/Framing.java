package io.castellan.server.schemas;

import java.nio.ByteBuffer;
import java.util.OptionalInt;

/** Confluent's framing of a key or value: a zero byte, the schema id, and the payload. */
public final class Framing {
  private static final int HEADER_BYTES = 5;

  private Framing() {}

  /** Returns the schema id, if the bytes can be a framed record. Other data may look like one. */
  public static OptionalInt schemaId(ByteBuffer data) {
    if (data.remaining() < HEADER_BYTES || data.get(data.position()) != 0) {
      return OptionalInt.empty();
    }
    int id = data.getInt(data.position() + 1);
    return id > 0 ? OptionalInt.of(id) : OptionalInt.empty();
  }

  /** Returns what follows the schema id. */
  public static ByteBuffer payload(ByteBuffer data) {
    return data.slice(data.position() + HEADER_BYTES, data.remaining() - HEADER_BYTES);
  }

  public static byte[] frame(int schemaId, byte[] payload) {
    return ByteBuffer.allocate(HEADER_BYTES + payload.length)
        .put((byte) 0)
        .putInt(schemaId)
        .put(payload)
        .array();
  }
}
