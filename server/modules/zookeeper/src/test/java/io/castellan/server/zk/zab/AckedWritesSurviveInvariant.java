package io.castellan.server.zk.zab;

import static org.junit.jupiter.api.Assertions.assertNotNull;

import io.castellan.server.zk.tree.ZnodeTree;
import java.util.LinkedHashMap;
import java.util.Map;

/** Invariant: every write acknowledged to a client is in the history of every later leader. */
final class AckedWritesSurviveInvariant {
  /** The zxid of each acknowledged create, by path. */
  private final Map<String, Long> writes = new LinkedHashMap<>();

  void onAcknowledged(String path, long zxid) {
    writes.put(path, zxid);
  }

  /**
   * Checks that a server's tree contains every acknowledged write. Called for a new leader and for
   * a server that has caught up with its leader.
   */
  void check(long server, ZnodeTree tree) {
    writes.forEach(
        (path, zxid) ->
            assertNotNull(
                tree.image().find(path),
                () ->
                    "server "
                        + server
                        + " is missing the acknowledged write "
                        + path
                        + " "
                        + Zxid.hex(zxid)));
  }

  int count() {
    return writes.size();
  }
}
