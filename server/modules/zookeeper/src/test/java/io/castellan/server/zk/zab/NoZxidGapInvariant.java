package io.castellan.server.zk.zab;

import static org.junit.jupiter.api.Assertions.assertFalse;

import java.util.regex.Pattern;

/**
 * Invariant: the transactions that a leader sends to a learner have no zxid gap. A lost message
 * cannot explain a gap, because a connection either delivers everything or breaks. This needs its
 * own check: a learner that detects a gap resyncs, after which its data tree looks correct.
 */
final class NoZxidGapInvariant {
  private static final Pattern GAP = Pattern.compile("zxid out of sequence");

  private NoZxidGapInvariant() {}

  /** Fails the test if a server's reason for leaving its Zab role reports a zxid gap. */
  static void check(long server, String reason) {
    assertFalse(GAP.matcher(reason).find(), () -> "server " + server + " left its role: " + reason);
  }
}
