package io.castellan.zk.protocol.message;

import io.castellan.zk.protocol.jute.JuteReader;
import io.castellan.zk.protocol.jute.JuteWriter;
import org.jspecify.annotations.Nullable;

/** The sasl operation (opcode 102), which performs one step of a SASL exchange. */
public final class Sasl {
  private Sasl() {}

  /**
   * The sasl request.
   *
   * @param token the client's token, which may be empty
   */
  public record Request(byte @Nullable [] token) {
    public static Request read(JuteReader reader) {
      return new Request(reader.readBuffer("token"));
    }

    public void write(JuteWriter writer) {
      writer.writeBuffer(token);
    }
  }

  /**
   * The sasl response.
   *
   * @param token the server's token, or null if authentication failed
   */
  public record Response(byte @Nullable [] token) {
    public static Response read(JuteReader reader) {
      return new Response(reader.readBuffer("token"));
    }

    public void write(JuteWriter writer) {
      writer.writeBuffer(token);
    }
  }
}
