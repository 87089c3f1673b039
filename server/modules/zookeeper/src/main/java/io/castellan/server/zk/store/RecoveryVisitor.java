package io.castellan.server.zk.store;

import io.castellan.zk.protocol.data.Acl;
import io.castellan.zk.protocol.data.StatPersisted;
import io.castellan.zk.protocol.txn.LoggedTxn;
import io.castellan.zk.protocol.txn.TxnDigest;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Receives a server's state as it is read from disk: a snapshot, then transactions.
 *
 * <p>If a snapshot turns out to be corrupt partway through, {@link #beginLoad} is called again, and
 * the visitor must discard what it has loaded so far.
 */
public interface RecoveryVisitor {
  /**
   * Starts loading a snapshot and discards any previous state.
   *
   * @param zxid the last transaction that the snapshot fully contains; a fuzzy snapshot may partly
   *     contain later ones, which are replayed afterwards
   */
  void beginLoad(long zxid);

  /** Loads one session from the snapshot. */
  void loadSession(long sessionId, int timeoutMs);

  /** Returns the list to pass to {@link #loadNode} for an entry of the ACL table. */
  default List<Acl> loadAcl(List<Acl> acl) {
    return acl;
  }

  /**
   * Loads one node from the snapshot. Parents come before their children.
   *
   * @param path the node's path; {@code /} for the root
   * @param data the node's data, which the visitor may keep
   * @param acl the ACL; nodes with the same ACL ID share one list
   */
  void loadNode(String path, byte @Nullable [] data, List<Acl> acl, StatPersisted stat);

  /**
   * Receives the tree digest stored in the snapshot. The tree must have this digest once log replay
   * reaches {@code zxid}. Not every snapshot has a digest.
   *
   * @param zxid the zxid at which the digest was computed, which is not lower than the snapshot's
   *     zxid
   */
  void loadDigest(long zxid, TxnDigest digest);

  /**
   * Receives the last processed zxid, which ZooKeeper 3.9 and later write at the end of a snapshot.
   * It can be higher than the zxid in the file name, because transactions continue while a snapshot
   * is written.
   */
  default void loadLastZxid(long zxid) {}

  /** Finishes loading a snapshot whose checksums are valid. */
  void endLoad();

  /** Applies the next transaction from the log. */
  void replay(LoggedTxn txn);

  /** Called after the last snapshot or transaction from the given file or directory. */
  default void finish(Path source) {}
}
