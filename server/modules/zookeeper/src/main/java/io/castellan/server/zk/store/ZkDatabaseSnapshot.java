package io.castellan.server.zk.store;

import io.castellan.zk.protocol.data.Acl;
import io.castellan.zk.protocol.data.StatPersisted;
import io.castellan.zk.protocol.txn.TxnDigest;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * An immutable point-in-time view of a server's state, which another thread reads to write a
 * snapshot.
 */
public interface ZkDatabaseSnapshot {
  /** Returns the zxid of the last applied transaction. */
  long zxid();

  /** Returns the open sessions and their timeouts in milliseconds. */
  Map<Long, Integer> sessions();

  /** Visits every node, parents before children. Each call visits the same nodes. */
  void forEachNode(Visitor visitor);

  /** Visits the ACL of every node. */
  default void forEachAcl(Consumer<List<Acl>> visitor) {
    forEachNode((path, data, acl, stat) -> visitor.accept(acl));
  }

  /** Returns the tree's digest, or null if digests are disabled. */
  @Nullable TxnDigest digest();

  /** Callback for iterating over nodes. */
  @FunctionalInterface
  interface Visitor {
    /** Visits one node. The root's path is {@code /} or empty. */
    void node(String path, byte @Nullable [] data, List<Acl> acl, StatPersisted stat);
  }
}
