package io.castellan.zk.protocol.message;

import io.castellan.zk.protocol.jute.JuteReader;
import io.castellan.zk.protocol.jute.JuteWriter;

/**
 * The createSession operation (opcode -10), which a server sends to the leader when a client opens
 * a session.
 */
public final class CreateSession {
  private CreateSession() {}

  /**
   * The createSession request.
   *
   * @param timeoutMs the session timeout
   */
  public record Request(int timeoutMs) {
    public static Request read(JuteReader reader) {
      return new Request(reader.readInt("timeOut"));
    }

    public void write(JuteWriter writer) {
      writer.writeInt(timeoutMs);
    }
  }
}
