package io.castellan.server.zk.tree;

import java.util.Arrays;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The immutable state of a server at one zxid, from which a snapshot is written.
 *
 * @param zxid the last transaction that the state includes
 * @param sessions the session timeouts in milliseconds, by session id
 * @param tree the data tree
 */
public record ZkSnapshotContents(long zxid, Map<Long, Integer> sessions, ImmutableDataTree tree) {
  /** Compares the sessions and znodes, except the config, which belongs to the ensemble. */
  public boolean hasSameState(ZkSnapshotContents other) {
    if (!sessions.equals(other.sessions) || tree.count() != other.tree.count()) {
      return false;
    }
    for (var nodes = tree.walk(); nodes.hasNext(); ) {
      Map.Entry<String, Znode> next = nodes.next();
      String path = next.getKey().isEmpty() ? ImmutableDataTree.ROOT : next.getKey();
      if (!path.equals(ImmutableDataTree.CONFIG)
          && !isSame(next.getValue(), other.tree.find(path))) {
        return false;
      }
    }
    return true;
  }

  private static boolean isSame(Znode one, @Nullable Znode other) {
    return other != null
        && one.statPersisted().equals(other.statPersisted())
        && one.acl().equals(other.acl())
        && Arrays.equals(one.data(), other.data());
  }
}
