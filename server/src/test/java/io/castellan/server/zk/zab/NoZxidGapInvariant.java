package io.castellan.server.zk.zab;

import static org.junit.jupiter.api.Assertions.assertFalse;

import java.util.regex.Pattern;

/**
 * Invariant: the transactions that a leader sends to a learner have no zxid gap, because a
 * connection either delivers everything or breaks. Learners detect most gaps and resync, so
 * comparing trees would not reveal them.
 */
final class NoZxidGapInvariant {
  private static final Pattern GAP = Pattern.compile("zxid out of sequence");

  private NoZxidGapInvariant() {}

  /** Fails if a server leaves its Zab role because it detected a zxid gap. */
  static void check(long server, String reason) {
    assertFalse(GAP.matcher(reason).find(), () -> "server " + server + " left its role: " + reason);
  }
}
