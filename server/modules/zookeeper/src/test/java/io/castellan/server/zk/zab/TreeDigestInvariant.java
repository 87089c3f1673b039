package io.castellan.server.zk.zab;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.zk.tree.ZnodeTree;
import java.util.HashMap;
import java.util.Map;

/**
 * Invariant: data trees at the same zxid have the same digest on all servers. Of any two servers'
 * histories, one is therefore a prefix of the other.
 */
final class TreeDigestInvariant {
  private final Map<Long, Long> digests = new HashMap<>();

  void onApplied(long server, long zxid, ZnodeTree tree) {
    Long digest = digests.putIfAbsent(zxid, tree.image().digest());
    assertTrue(
        digest == null || digest == tree.image().digest(),
        () ->
            "server "
                + server
                + " has a different digest from other servers at zxid "
                + Zxid.hex(zxid));
  }
}
