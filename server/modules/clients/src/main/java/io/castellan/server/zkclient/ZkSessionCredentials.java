package io.castellan.server.zkclient;

import io.castellan.zk.protocol.message.Connect;
import java.util.HexFormat;
import org.jspecify.annotations.Nullable;

/**
 * The id and password with which a ZooKeeper session can be resumed or closed.
 *
 * @param sessionId the session id
 * @param password the password that the server issued for it
 */
public record ZkSessionCredentials(long sessionId, byte[] password) {

  /** Returns the id and password in hexadecimal, on one line. */
  public String toLine() {
    return HexFormat.of().toHexDigits(sessionId) + " " + HexFormat.of().formatHex(password);
  }

  /** Parses the format of {@link #toLine}, or returns null if the line is malformed. */
  public static @Nullable ZkSessionCredentials fromLine(String line) {
    String[] parts = line.strip().split(" ", -1);
    if (parts.length != 2 || parts[1].length() != 2 * Connect.PASSWORD_BYTES) {
      return null;
    }
    try {
      long sessionId = HexFormat.fromHexDigitsToLong(parts[0]);
      return sessionId == 0
          ? null
          : new ZkSessionCredentials(sessionId, HexFormat.of().parseHex(parts[1]));
    } catch (IllegalArgumentException notHexadecimal) {
      return null;
    }
  }
}
