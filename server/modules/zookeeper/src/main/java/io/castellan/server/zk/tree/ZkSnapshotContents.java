package io.castellan.server.zk.tree;

import java.util.Arrays;
import java.util.Map;

/**
 * The immutable state of a server at one zxid, from which a snapshot is written.
 *
 * @param zxid the last transaction that the state includes
 * @param sessions the session timeouts in milliseconds, by session id
 * @param tree the data tree
 */
public record ZkSnapshotContents(long zxid, Map<Long, Integer> sessions, ImmutableDataTree tree) {
  /**
   * Returns whether the other state has exactly these znodes, except those that have expired. The
   * config belongs to the ensemble, and a quota's usage follows from the znodes.
   */
  public boolean isRestoredIn(ZkSnapshotContents other, long wallClockMs) {
    int found = 0;
    for (var nodes = tree.walk(); nodes.hasNext(); ) {
      Map.Entry<String, Znode> next = nodes.next();
      String path = next.getKey().isEmpty() ? ImmutableDataTree.ROOT : next.getKey();
      Znode current = other.tree.find(path);
      if (current == null) {
        if (!other.hasExpired(next.getValue(), wallClockMs)) {
          return false;
        }
      } else if (isSame(next.getValue(), current)
          || path.equals(ImmutableDataTree.CONFIG)
          || ZnodeQuotaTracker.isStatsPath(path)) {
        found++;
      } else {
        return false;
      }
    }
    return found == ImmutableDataTree.descendantCount(other.tree.root()) + 1;
  }

  /** Returns whether the server would delete this znode by itself, once it has no children. */
  private boolean hasExpired(Znode node, long wallClockMs) {
    return switch (node.kind()) {
      case PERSISTENT -> false;
      case EPHEMERAL -> !sessions.containsKey(node.ephemeralOwner());
      case CONTAINER -> node.cversion() > 0;
      case TTL -> wallClockMs - node.mtimeMs() > ZnodeType.ttlMs(node.ephemeralOwner());
    };
  }

  /** Leaves out pzxid, which changes when a child expires. */
  private static boolean isSame(Znode one, Znode other) {
    return one.czxid() == other.czxid()
        && one.mzxid() == other.mzxid()
        && one.ctimeMs() == other.ctimeMs()
        && one.mtimeMs() == other.mtimeMs()
        && one.version() == other.version()
        && one.cversion() == other.cversion()
        && one.aversion() == other.aversion()
        && one.ephemeralOwner() == other.ephemeralOwner()
        && one.acl().equals(other.acl())
        && Arrays.equals(one.data(), other.data());
  }
}
