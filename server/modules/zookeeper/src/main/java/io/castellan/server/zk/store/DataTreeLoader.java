package io.castellan.server.zk.store;

import io.castellan.server.zk.heap.BoundedTreeLoader;
import io.castellan.server.zk.tree.Znode;
import io.castellan.server.zk.tree.ZnodeTree;
import io.castellan.zk.protocol.data.Acl;
import io.castellan.zk.protocol.data.StatPersisted;
import io.castellan.zk.protocol.jute.JuteException;
import io.castellan.zk.protocol.txn.LoggedTxn;
import io.castellan.zk.protocol.txn.TxnDigest;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Loads a data tree from disk and verifies the stored digests. As in Apache ZooKeeper, a mismatch
 * is logged and counted but the server still starts, because the digest may be wrong rather than
 * the data and only the operator can decide.
 */
final class DataTreeLoader implements RecoveryVisitor {
  private static final Logger log = LoggerFactory.getLogger(DataTreeLoader.class);

  /**
   * The maximum number of data tree digest mismatches that get their own log line during recovery.
   */
  private static final int MAX_LOGGED_MISMATCHES = 10;

  private final ZnodeTree tree;
  private final BoundedTreeLoader loader;
  private final Consumer<LoggedTxn> onReplayed;
  private final List<String> pathsWithoutAcl = new ArrayList<>();
  private @Nullable TxnDigest snapshotDigest;
  private long snapshotDigestZxid;
  private boolean lastZxidKnown;

  DataTreeLoader(ZnodeTree tree) {
    this(tree, txn -> {});
  }

  /**
   * Creates a loader that rebuilds the given data tree from disk.
   *
   * @param onReplayed receives each transaction that is replayed from the log
   */
  DataTreeLoader(ZnodeTree tree, Consumer<LoggedTxn> onReplayed) {
    this.tree = tree;
    this.loader = new BoundedTreeLoader(tree);
    this.onReplayed = onReplayed;
  }

  @Override
  public void beginLoad(long zxid) {
    loader.beginLoad(zxid);
    pathsWithoutAcl.clear();
    snapshotDigest = null;
  }

  @Override
  public void loadSession(long sessionId, int timeoutMs) {
    loader.loadSession(sessionId, timeoutMs);
  }

  @Override
  @SuppressWarnings("ReferenceEquality") // A client may have set an equal ACL.
  public void loadNode(String path, byte @Nullable [] data, List<Acl> acl, StatPersisted stat) {
    if (acl == ZnodeTree.UNKNOWN_ACL) {
      pathsWithoutAcl.add(path);
    }
    try {
      loader.loadNode(path, data, acl, stat);
    } catch (IllegalArgumentException e) {
      // The snapshot is corrupt. For example, a flipped bit in the path can make the znode's parent
      // unknown.
      JuteException damaged = new JuteException("node " + path + ": " + e.getMessage());
      damaged.initCause(e);
      throw damaged;
    }
  }

  @Override
  public void loadDigest(long zxid, TxnDigest digest) {
    snapshotDigest = digest;
    snapshotDigestZxid = zxid;
  }

  @Override
  public void loadLastZxid(long zxid) {
    lastZxidKnown = true;
    tree.loadLastZxid(zxid);
  }

  /**
   * Returns whether the snapshot ended with the optional field that holds the last processed zxid.
   */
  boolean lastZxidKnown() {
    return lastZxidKnown;
  }

  @Override
  public void endLoad() {
    if (!loader.endLoad()) {
      snapshotDigest = null;
    }
  }

  @Override
  public List<Acl> loadAcl(List<Acl> acl) {
    return loader.loadAcl(acl);
  }

  @Override
  public void finish(Path source) {
    loader.check(source.toString());
    compareWithSnapshot();
    for (String path : pathsWithoutAcl) {
      Znode node = tree.image().find(path);
      if (node != null && node.acl().equals(ZnodeTree.UNKNOWN_ACL)) {
        log.warn(
            "A znode denies all access, because its ACL was set while the snapshot was taken, and the transaction log of that time is missing path={} source={}",
            path,
            source);
      }
    }
  }

  @Override
  public void replay(LoggedTxn txn) {
    // Up to the zxid of its digest, a fuzzy snapshot is ahead of the replay. It can even hold the
    // next transaction, whose digest is therefore the better check.
    boolean fuzzy = snapshotDigest != null && txn.zxid() <= snapshotDigestZxid;
    if (!fuzzy && txn.digest() != null) {
      snapshotDigest = null;
    }
    compareWithSnapshot();
    long before = tree.digestMismatchCount();
    if (!loader.replay(fuzzy ? new LoggedTxn(txn.header(), txn.txn(), null) : txn)) {
      snapshotDigest = null;
      return;
    }
    onReplayed.accept(txn);
    if (tree.digestMismatchCount() > before) {
      logMismatch("transaction log", txn.zxid());
    }
  }

  /**
   * Verifies the digest stored in the snapshot once log replay reaches the zxid at which that
   * digest was taken. In a fuzzy snapshot from Apache ZooKeeper, that zxid can be later than the
   * one in the file name.
   */
  private void compareWithSnapshot() {
    TxnDigest expected = snapshotDigest;
    if (expected == null || tree.lastZxid() < snapshotDigestZxid) {
      return;
    }
    snapshotDigest = null;
    if (tree.lastZxid() > snapshotDigestZxid) {
      log.error(
          "Skipping the digest check of a ZooKeeper snapshot, because the transaction logs do not reach the zxid at which the digest was computed"
              + " zxid=0x{}",
          Long.toHexString(snapshotDigestZxid));
    } else if (!tree.verifyDigest(expected)) {
      logMismatch("snapshot", snapshotDigestZxid);
    }
  }

  private void logMismatch(String source, long zxid) {
    if (tree.digestMismatchCount() <= MAX_LOGGED_MISMATCHES) {
      log.error(
          "Digest mismatch between the data tree and the {}; this server's ZooKeeper data may be"
              + " corrupt zxid=0x{}",
          source,
          Long.toHexString(zxid));
    }
  }
}
