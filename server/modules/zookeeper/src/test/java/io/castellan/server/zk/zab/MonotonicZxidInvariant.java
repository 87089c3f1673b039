package io.castellan.server.zk.zab;

import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.HashMap;
import java.util.Map;

/**
 * Invariant: a server applies transactions in increasing zxid order, except after a restart or
 * truncation.
 */
final class MonotonicZxidInvariant {
  private final Map<Long, Long> last = new HashMap<>();

  void onApplied(long server, long zxid) {
    Long before = last.put(server, zxid);
    assertTrue(
        before == null || before < zxid,
        () ->
            "server " + server + " applied zxid " + Zxid.hex(zxid) + " after " + Zxid.hex(before));
  }

  /**
   * Resets the last applied zxid recorded for a server. Called after a restart, TRUNC or SNAP, each
   * of which may legitimately lower that zxid.
   */
  void resetTo(long server, long lastZxid) {
    last.put(server, lastZxid);
  }
}
