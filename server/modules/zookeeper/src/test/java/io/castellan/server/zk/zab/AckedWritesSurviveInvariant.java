package io.castellan.server.zk.zab;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.zk.tree.ZkSnapshotContents;
import io.castellan.server.zk.tree.Znode;
import io.castellan.server.zk.tree.ZnodeTree;
import io.castellan.zk.protocol.OpCode;
import io.castellan.zk.protocol.data.Acl;
import io.castellan.zk.protocol.txn.CreateTxn;
import io.castellan.zk.protocol.txn.LoggedTxn;
import io.castellan.zk.protocol.txn.TxnHeader;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Invariant: every write acknowledged to a client is in the history of every later leader. Only a
 * restore removes writes: all before it, and none after it.
 */
final class AckedWritesSurviveInvariant {
  private static final String RESTORED = "/restored";

  /** The zxid of each acknowledged create, by path. */
  private final Map<String, Long> writes = new LinkedHashMap<>();

  private long restoredZxid;

  /** Returns a state whose only znode shows at which zxid it was restored. */
  static ZkSnapshotContents restoredState(ZnodeTree empty, long zxid) {
    empty.apply(
        new LoggedTxn(
            new TxnHeader(1, 0, zxid, 0, OpCode.CREATE.code()),
            new CreateTxn(RESTORED, null, Acl.OPEN, false, 1),
            null));
    return new ZkSnapshotContents(zxid, Map.of(), empty.image());
  }

  void onRestored(long zxid) {
    restoredZxid = Math.max(restoredZxid, zxid);
  }

  void onAcknowledged(String path, long zxid) {
    writes.put(path, zxid);
  }

  /**
   * Checks that a server's tree contains every acknowledged write. Called for a new leader and for
   * a server that has caught up with its leader.
   */
  void check(long server, ZnodeTree tree) {
    Znode mark = tree.image().find(RESTORED);
    long startZxid = mark == null ? 0 : mark.czxid();
    assertTrue(startZxid >= restoredZxid, () -> "server " + server + " lacks a confirmed restore");
    writes.forEach((path, zxid) ->
        assertEquals(
            zxid > startZxid,
            tree.image().find(path) != null,
            () ->
                "server " + server + " has the acknowledged write " + path + " " + Zxid.hex(zxid)));
  }

  int count() {
    return writes.size();
  }
}
