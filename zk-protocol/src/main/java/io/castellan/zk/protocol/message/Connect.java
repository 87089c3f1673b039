package io.castellan.zk.protocol.message;

import io.castellan.zk.protocol.jute.JuteReader;
import io.castellan.zk.protocol.jute.JuteWriter;
import org.jspecify.annotations.Nullable;

/**
 * The connect handshake, which creates or resumes a session. It is the first frame in each
 * direction and has no header.
 *
 * <p>Clients older than 3.4, and some minimal clients, omit the read-only flag and do not expect it
 * in the response. The records therefore track whether it is present.
 */
public final class Connect {
  /** The length of a session password. */
  public static final int PASSWORD_BYTES = 16;

  private static final byte[] NO_BYTES = {};

  private Connect() {}

  private static byte[] readPassword(JuteReader reader) {
    byte[] password = reader.readBuffer("passwd");
    return password == null ? NO_BYTES : password;
  }

  private static @Nullable Boolean readFlag(JuteReader reader) {
    return reader.remaining() > 0 ? Boolean.valueOf(reader.readBoolean("readOnly")) : null;
  }

  /**
   * The connect request.
   *
   * @param protocolVersion always 0
   * @param lastZxidSeen the highest zxid that the client has seen on any server
   * @param timeoutMs the requested session timeout
   * @param sessionId the session to resume, or 0 for a new session
   * @param password the session's password; ignored for a new session
   * @param readOnly whether the client accepts a read-only server, or null if it omitted the flag
   */
  public record Request(
      int protocolVersion,
      long lastZxidSeen,
      int timeoutMs,
      long sessionId,
      byte[] password,
      @Nullable Boolean readOnly) {
    public static Request read(JuteReader reader) {
      return new Request(
          reader.readInt("protocolVersion"),
          reader.readLong("lastZxidSeen"),
          reader.readInt("timeOut"),
          reader.readLong("sessionId"),
          readPassword(reader),
          readFlag(reader));
    }

    public void write(JuteWriter writer) {
      writer.writeInt(protocolVersion);
      writer.writeLong(lastZxidSeen);
      writer.writeInt(timeoutMs);
      writer.writeLong(sessionId);
      writer.writeBuffer(password);
      if (readOnly != null) {
        writer.writeBoolean(readOnly);
      }
    }
  }

  /**
   * The connect response.
   *
   * @param protocolVersion always 0
   * @param timeoutMs the negotiated session timeout, or 0 if the requested session is invalid
   * @param sessionId the session id, or 0 if the requested session is invalid
   * @param password the password needed to resume the session
   * @param readOnly whether the server is read-only, or null if the request omitted the flag
   */
  public record Response(
      int protocolVersion,
      int timeoutMs,
      long sessionId,
      byte[] password,
      @Nullable Boolean readOnly) {
    public static Response read(JuteReader reader) {
      return new Response(
          reader.readInt("protocolVersion"),
          reader.readInt("timeOut"),
          reader.readLong("sessionId"),
          readPassword(reader),
          readFlag(reader));
    }

    public void write(JuteWriter writer) {
      writer.writeInt(protocolVersion);
      writer.writeInt(timeoutMs);
      writer.writeLong(sessionId);
      writer.writeBuffer(password);
      if (readOnly != null) {
        writer.writeBoolean(readOnly);
      }
    }
  }
}
