package io.castellan.server.zk.tree;

import io.castellan.zk.protocol.data.Acl;
import io.castellan.zk.protocol.data.StatPersisted;
import io.castellan.zk.protocol.txn.CloseSessionTxn;
import io.castellan.zk.protocol.txn.CreateSessionTxn;
import io.castellan.zk.protocol.txn.LoggedTxn;
import io.castellan.zk.protocol.txn.Txn;
import io.castellan.zk.protocol.txn.TxnDigest;
import io.castellan.zk.protocol.txn.TxnHeader;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The applied state of a server: the data tree and the sessions as of the last applied transaction.
 * Owned by the ensemble lane, and by the starting thread during startup.
 */
public final class ZnodeTree {
  /** The version that Apache ZooKeeper gives the {@code /zookeeper/config} znode. */
  private static final int CONFIG_NODE_VERSION = -1;

  private AclTable acls = new AclTable();
  private Ephemerals ephemerals = new Ephemerals();
  private Map<Long, Integer> sessionTimeoutsMs = new HashMap<>();
  private Set<String> selfDeleting = new HashSet<>();
  private final DigestHistory digests = new DigestHistory();
  private TreeImage image;
  private @Nullable TreeLoader loader;
  private long lastZxid;
  private long digestMismatchCount;

  /** Creates the empty tree of a new server. */
  public ZnodeTree(TreeRules rules) {
    this.image = TreeImage.empty(rules);
  }

  /** Returns the current tree image. */
  public TreeImage image() {
    return image;
  }

  /** Returns the zxid of the last applied transaction. */
  public long lastZxid() {
    return lastZxid;
  }

  /** Returns the ephemeral znodes by owning session. */
  public Ephemerals ephemerals() {
    return ephemerals;
  }

  /** Returns a copy of the paths of all container and TTL znodes. */
  public List<String> selfDeleting() {
    return new ArrayList<>(selfDeleting);
  }

  /**
   * Returns whether the znode is an empty container or an expired TTL znode. A container that never
   * had a child is kept unless {@code maxNeverUsedMs} has passed.
   *
   * @param path a path from {@link #selfDeleting}, which may have been deleted since
   * @param nowMs the wall-clock time in epoch milliseconds
   * @param maxNeverUsedMs how long to keep a container that never had a child, or 0 to keep it
   *     forever
   */
  public boolean isOverdue(String path, long nowMs, long maxNeverUsedMs) {
    Znode node = image.find(path);
    if (node == null || node.children().count() > 0) {
      return false;
    }
    long unchangedMs = nowMs - node.mtimeMs();
    return switch (node.kind()) {
      case TTL -> unchangedMs > NodeKind.ttlMs(node.ephemeralOwner());
      case CONTAINER -> node.cversion() > 0 || (maxNeverUsedMs > 0 && unchangedMs > maxNeverUsedMs);
      case PERSISTENT, EPHEMERAL -> false;
    };
  }

  /** Returns the recent tree digests. */
  public DigestHistory digests() {
    return digests;
  }

  /** Returns the session timeouts in milliseconds, by session id. */
  public Map<Long, Integer> sessions() {
    return Collections.unmodifiableMap(sessionTimeoutsMs);
  }

  /** Returns the interner for this tree's ACLs. */
  public AclTable acls() {
    return acls;
  }

  /** Returns how many times a digest from the log or a snapshot did not match the tree. */
  public long digestMismatchCount() {
    return digestMismatchCount;
  }

  /**
   * Applies a transaction from the log or from the leader, and verifies its digest.
   *
   * @return the changes that it made
   */
  public List<Change> apply(LoggedTxn txn) {
    List<Change> changes = commit(txn.header(), txn.txn(), plan(txn));
    TxnDigest digest = txn.digest();
    if (digest != null) {
      compare(digest);
    }
    return changes;
  }

  /** Computes the result of a transaction that another server prepared, without applying it. */
  public TreeEdit.Done plan(LoggedTxn txn) {
    TreeEdit edit = new TreeEdit(image);
    TxnEffect.apply(edit, txn.header(), txn.txn(), acls, ephemerals);
    return edit.done();
  }

  /**
   * Compares the tree's digest with the expected one and counts a mismatch in {@link
   * #digestMismatchCount}. The check is skipped if digests are disabled or the digest version
   * differs.
   *
   * @return false on a mismatch
   */
  public boolean compare(TxnDigest expected) {
    boolean differs =
        image.rules().digesting()
            && expected.version() == TxnDigest.VERSION
            && expected.treeDigest() != image.digest();
    if (differs) {
      digestMismatchCount++;
    }
    return !differs;
  }

  /**
   * Installs the result of a transaction, which must have been computed from the current image.
   *
   * @return the changes that it made
   */
  public List<Change> commit(TxnHeader header, Txn txn, TreeEdit.Done done) {
    image = done.image();
    done.changes().forEach(this::index);
    if (txn instanceof CreateSessionTxn created) {
      sessionTimeoutsMs.put(header.sessionId(), created.timeoutMs());
    } else if (txn instanceof CloseSessionTxn) {
      sessionTimeoutsMs.remove(header.sessionId());
    }
    lastZxid = header.zxid();
    if (image.rules().digesting()) {
      digests.onApplied(lastZxid, image.digest());
    }
    return done.changes();
  }

  private void index(Change change) {
    NodeKind kind = change.node().kind();
    if (kind == NodeKind.PERSISTENT) {
      return;
    }
    boolean ephemeral = kind == NodeKind.EPHEMERAL;
    switch (change.kind()) {
      case CREATED -> {
        if (ephemeral) {
          ephemerals.add(change.node().ephemeralOwner(), change.path());
        } else {
          selfDeleting.add(change.path());
        }
      }
      case DELETED -> {
        if (ephemeral) {
          ephemerals.remove(change.node().ephemeralOwner(), change.path());
        } else {
          selfDeleting.remove(change.path());
        }
      }
      case DATA_SET, ACL_SET -> {}
    }
  }

  /**
   * Clears the state before a snapshot is loaded with {@link #loadSession} and {@link #loadNode}.
   */
  public void beginLoad(long zxid) {
    loader = new TreeLoader(image.rules(), this::indexLoaded);
    digests.clear();
    sessionTimeoutsMs.clear();
    ephemerals.clear();
    selfDeleting.clear();
    lastZxid = zxid;
  }

  /**
   * Sets the last zxid from the end of a snapshot. It is used only if there is no log to replay and
   * the snapshot's file name has zxid 0.
   */
  public void loadLastZxid(long zxid) {
    if (lastZxid == 0) {
      lastZxid = zxid;
    }
  }

  /**
   * Takes over the znodes and sessions of another tree, at the given zxid.
   *
   * @param other must not be used afterwards
   */
  public void become(ZnodeTree other, long zxid) {
    image = other.image;
    acls = other.acls;
    ephemerals = other.ephemerals;
    sessionTimeoutsMs = other.sessionTimeoutsMs;
    selfDeleting = other.selfDeleting;
    digests.clear();
    lastZxid = zxid;
  }

  /** Replaces the state with a snapshot image from another server. */
  public void load(SnapshotImage other) {
    beginLoad(other.zxid());
    sessionTimeoutsMs = new HashMap<>(other.sessions());
    TreeImage.forEachFrom(
        "",
        other.tree().root(),
        (path, node) -> {
          if (node.kind() != NodeKind.PERSISTENT) {
            indexLoaded(path, node);
          }
        });
    endLoad(other.tree());
  }

  /**
   * Writes the ensemble's configuration to {@code /zookeeper/config}. As in Apache ZooKeeper, each
   * server does this locally without a transaction, and the digest excludes the znode.
   *
   * @param version the configuration version
   */
  public void showConfig(byte[] text, long version, long nowMs) {
    TreeEdit edit = new TreeEdit(image);
    edit.setData(TreeImage.CONFIG, text, CONFIG_NODE_VERSION, version, nowMs);
    image = edit.done().image();
  }

  /** Advances the last zxid to the start of a new epoch, which has no transactions yet. */
  public void beginEpoch(long zxid) {
    lastZxid = zxid;
  }

  /** Adds a session from a snapshot. */
  public void loadSession(long sessionId, int timeoutMs) {
    sessionTimeoutsMs.put(sessionId, timeoutMs);
  }

  /**
   * Adds a znode from a snapshot. Its parent must already be loaded. The root's path is {@code ""}
   * or {@code /}.
   */
  public void loadNode(String path, byte @Nullable [] data, List<Acl> acl, StatPersisted stat) {
    loader().add(path, data, acls.intern(acl), stat);
  }

  /** Finishes loading a snapshot. */
  public void endLoad() {
    endLoad(loader().end());
  }

  private void endLoad(TreeImage loaded) {
    image = Quotas.recountAll(TreeImage.withReservedNodes(loaded));
    loader = null;
  }

  private TreeLoader loader() {
    if (loader == null) {
      throw new IllegalStateException("No snapshot is being loaded; call beginLoad first");
    }
    return loader;
  }

  private void indexLoaded(String path, Znode node) {
    if (node.isEphemeral()) {
      ephemerals.add(node.ephemeralOwner(), path);
    } else {
      selfDeleting.add(path);
    }
  }

  /**
   * Deletes the ephemeral znodes whose sessions no longer exist. A server that is about to lead
   * calls this after replaying the log. As in Apache ZooKeeper, no transaction is logged for these
   * deletions.
   *
   * @return the deletions
   */
  public List<Change> deleteOrphans() {
    List<String> orphans = new ArrayList<>();
    ephemerals
        .bySession()
        .forEach(
            (session, paths) -> {
              if (!sessionTimeoutsMs.containsKey(session)) {
                orphans.addAll(paths);
              }
            });
    TreeEdit edit = new TreeEdit(image);
    for (String path : orphans) {
      edit.delete(path, lastZxid);
    }
    TreeEdit.Done done = edit.done();
    image = done.image();
    for (Change change : done.changes()) {
      ephemerals.remove(change.node().ephemeralOwner(), change.path());
    }
    return done.changes();
  }
}
