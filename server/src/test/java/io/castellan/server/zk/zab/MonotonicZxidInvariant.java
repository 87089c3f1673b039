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
   * Sets the last zxid that this invariant remembers for a server, because a restart, TRUNC or SNAP
   * may legitimately move that zxid backwards.
   */
  void resetTo(long server, long lastZxid) {
    last.put(server, lastZxid);
  }
}
