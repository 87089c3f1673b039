package io.castellan.server.zk.txn;

import io.castellan.server.zk.tree.DataTreeEditor;
import io.castellan.server.zk.tree.EphemeralIndex;
import io.castellan.server.zk.tree.ImmutableDataTree;
import io.castellan.server.zk.tree.Znode;
import io.castellan.server.zk.tree.ZnodeChange;
import io.castellan.server.zk.tree.ZnodeTree;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Tracks the znode changes that the leader has prepared but not yet applied. This class holds a
 * version of the data tree that includes those changes, and the paths of the ephemeral znodes that
 * they create. Owned by the leader's ensemble lane.
 */
public final class OutstandingZnodeChanges {
  private final ZnodeTree applied;
  private final Map<Long, Deque<PendingEphemeral>> ephemeralsBySession = new HashMap<>();
  private final Deque<PreparedZkTxn> committed = new ArrayDeque<>();
  private ImmutableDataTree image;

  private record PendingEphemeral(long zxid, String path) {}

  /**
   * Creates a tracker of uncommitted znode changes on top of the given data tree. It starts with no
   * changes.
   */
  public OutstandingZnodeChanges(ZnodeTree applied) {
    this.applied = applied;
    this.image = applied.image();
  }

  /**
   * Returns the data tree as it will be once all prepared but uncommitted transactions are applied.
   */
  public ImmutableDataTree image() {
    return image;
  }

  /**
   * Returns the server's current data tree, without the changes that are prepared but not yet
   * applied.
   */
  ZnodeTree applied() {
    return applied;
  }

  /**
   * Records the znode changes of a transaction that the leader has just prepared but not yet
   * committed.
   */
  void onPrepared(long zxid, DataTreeEditor.EditResult result) {
    removeApplied();
    image = result.image();
    for (ZnodeChange change : result.changes()) {
      if (change.kind() == ZnodeChange.Kind.CREATED && change.node().isEphemeral()) {
        ephemeralsBySession
            .computeIfAbsent(change.node().ephemeralOwner(), id -> new ArrayDeque<>(2))
            .add(new PendingEphemeral(zxid, change.path()));
      }
    }
  }

  /**
   * Records that a transaction has been committed. Its ephemeral znodes stay tracked here until the
   * transaction is applied to the tree, because the leader may prepare the client's next request
   * before then.
   */
  public void onCommitted(PreparedZkTxn prepared) {
    committed.add(prepared);
    removeApplied();
  }

  private void removeApplied() {
    while (!committed.isEmpty() && committed.element().zxid() <= applied.lastZxid()) {
      removeEphemeralsOf(committed.remove());
    }
  }

  private void removeEphemeralsOf(PreparedZkTxn prepared) {
    for (ZnodeChange change : prepared.result().changes()) {
      if (change.kind() == ZnodeChange.Kind.CREATED && change.node().isEphemeral()) {
        long owner = change.node().ephemeralOwner();
        Deque<PendingEphemeral> created = ephemeralsBySession.get(owner);
        while (created != null && !created.isEmpty() && created.element().zxid <= prepared.zxid()) {
          created.remove();
        }
        if (created != null && created.isEmpty()) {
          ephemeralsBySession.remove(owner);
        }
      }
    }
  }

  /**
   * Returns the ephemeral znodes that the session will own once all outstanding changes are
   * applied.
   */
  List<String> ephemeralsOf(long sessionId) {
    EphemeralIndex appliedEphemerals = applied.ephemerals();
    Set<String> candidates = new LinkedHashSet<>(appliedEphemerals.of(sessionId));
    for (PendingEphemeral created :
        ephemeralsBySession.getOrDefault(sessionId, new ArrayDeque<>())) {
      candidates.add(created.path);
    }
    List<String> paths = new ArrayList<>(candidates.size());
    for (String path : candidates) {
      Znode node = image.find(path);
      if (node != null && node.ephemeralOwner() == sessionId) {
        paths.add(path);
      }
    }
    return paths;
  }
}
