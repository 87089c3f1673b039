package io.castellan.zk.protocol.message;

import io.castellan.zk.protocol.jute.JuteReader;
import io.castellan.zk.protocol.jute.JuteWriter;
import org.jspecify.annotations.Nullable;

/**
 * The auth operation (opcode 100), which adds an authenticated identity to the connection. The
 * response is only a reply header.
 */
public final class Auth {
  private Auth() {}

  /**
   * The auth request.
   *
   * @param type always 0
   * @param scheme the authentication scheme
   * @param auth the scheme-specific credentials, or null
   */
  public record Request(int type, String scheme, byte @Nullable [] auth) {
    public static Request read(JuteReader reader) {
      return new Request(
          reader.readInt("type"), reader.readStringOrMarker("scheme"), reader.readBuffer("auth"));
    }

    public void write(JuteWriter writer) {
      writer.writeInt(type);
      writer.writeString(scheme);
      writer.writeBuffer(auth);
    }
  }
}
