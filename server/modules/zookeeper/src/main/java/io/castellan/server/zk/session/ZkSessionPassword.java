package io.castellan.server.zk.session;

import java.security.MessageDigest;
import java.util.Random;

/**
 * Derives a session's password from its id, so that any server can verify a reconnecting client.
 * The password prevents accidents but not attacks, because anyone who knows the session id can
 * compute it.
 */
public final class ZkSessionPassword {
  /** The length of a session password in bytes. */
  public static final int BYTES = 16;

  private static final long SECRET = 0xB3415C00L;

  private ZkSessionPassword() {}

  /** Returns the password of a session. */
  public static byte[] of(long sessionId) {
    byte[] password = new byte[BYTES];
    // Random's algorithm is part of its specification, so every server derives the same bytes.
    new Random(sessionId ^ SECRET).nextBytes(password);
    return password;
  }

  /** Returns whether the password belongs to the session. Session id 0 is never valid. */
  public static boolean isValid(long sessionId, byte[] password) {
    return sessionId != 0 && MessageDigest.isEqual(of(sessionId), password);
  }
}
