package io.castellan.server.zk.session;

import java.security.MessageDigest;

/**
 * Derives a session's password from its id, so that any server can verify a reconnecting client.
 * The password prevents accidents but not attacks, because anyone who knows the session id can
 * compute it.
 */
public final class ZkSessionPassword {
  /** The length of a session password in bytes. */
  public static final int BYTES = 16;

  private static final long SECRET = 0xB3415C00L;
  private static final long MULTIPLIER = 0x5DEECE66DL;
  private static final long ADDEND = 0xBL;
  private static final long STATE_MASK = (1L << 48) - 1;

  private ZkSessionPassword() {}

  /** Returns the password of a session. */
  public static byte[] of(long sessionId) {
    byte[] password = new byte[BYTES];
    // This is java.util.Random's algorithm. It is inlined because every server of an ensemble must
    // derive exactly the same password bytes.
    long state = ((sessionId ^ SECRET) ^ MULTIPLIER) & STATE_MASK;
    for (int at = 0; at < BYTES; ) {
      state = (state * MULTIPLIER + ADDEND) & STATE_MASK;
      int word = (int) (state >>> 16);
      for (int i = 0; i < Integer.BYTES; i++) {
        password[at++] = (byte) word;
        word >>= Byte.SIZE;
      }
    }
    return password;
  }

  /** Returns whether the password belongs to the session. Session id 0 is never valid. */
  public static boolean isValid(long sessionId, byte[] password) {
    return sessionId != 0 && MessageDigest.isEqual(of(sessionId), password);
  }
}
