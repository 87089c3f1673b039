package io.castellan.server.zk.tree;

import io.castellan.zk.protocol.data.Acl;
import io.castellan.zk.protocol.data.Id;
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
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The applied state of a server: the data tree and the sessions as of the last applied transaction.
 * Owned by the ensemble lane, and by the starting thread during startup. Any thread may call {@link
 * #image}.
 */
public final class ZnodeTree {
  private static final Logger log = LoggerFactory.getLogger(ZnodeTree.class);

  /**
   * The data version that Apache ZooKeeper reports in the stat of the {@code /zookeeper/config}
   * znode.
   */
  private static final int CONFIG_NODE_VERSION = -1;

  /**
   * Stands for an ACL that was first used after a fuzzy snapshot had written its ACL table. It
   * grants nothing, and the transaction that set the real ACL replaces it.
   */
  public static final List<Acl> UNKNOWN_ACL = List.of(new Acl(0, Id.ANYONE));

  private AclInterner acls = new AclInterner();
  private AclUsage aclUsage = new AclUsage();
  private final HeldVersions heldVersions = new HeldVersions();
  private EphemeralIndex ephemerals = new EphemeralIndex();
  private Map<Long, Integer> sessionTimeoutsMs = new HashMap<>();
  private Set<String> containerAndTtlPaths = new HashSet<>();
  private final DataTreeDigestHistory digests = new DataTreeDigestHistory();
  private volatile ImmutableDataTree image;
  private @Nullable SnapshotDataTreeBuilder loader;
  private long lastZxid;
  private long digestMismatchCount;

  /** Creates the empty tree of a new server. */
  public ZnodeTree(DataTreeOptions options) {
    this.image = ImmutableDataTree.empty(options);
  }

  /** Returns the current immutable version of the data tree. */
  public ImmutableDataTree image() {
    return image;
  }

  /** Returns the zxid of the last applied transaction. */
  public long lastZxid() {
    return lastZxid;
  }

  /** Returns the ephemeral znodes by owning session. */
  public EphemeralIndex ephemerals() {
    return ephemerals;
  }

  /** Returns a copy of the paths of all container and TTL znodes. */
  public List<String> containerAndTtlPaths() {
    return new ArrayList<>(containerAndTtlPaths);
  }

  /**
   * Returns whether the znode is an empty container or an expired TTL znode. A container that never
   * had a child is kept unless {@code maxNeverUsedMs} has passed.
   *
   * @param path a path from {@link #containerAndTtlPaths}, which may have been deleted since
   * @param nowMs the wall-clock time in epoch milliseconds
   * @param maxNeverUsedMs how long to keep a container that never had a child, or 0 to keep it
   *     forever
   */
  public boolean isEligibleForDeletion(String path, long nowMs, long maxNeverUsedMs) {
    Znode node = image.find(path);
    if (node == null || node.children().count() > 0) {
      return false;
    }
    long unchangedMs = nowMs - node.mtimeMs();
    return switch (node.kind()) {
      case TTL -> unchangedMs > ZnodeType.ttlMs(node.ephemeralOwner());
      case CONTAINER -> node.cversion() > 0 || (maxNeverUsedMs > 0 && unchangedMs > maxNeverUsedMs);
      case PERSISTENT, EPHEMERAL -> false;
    };
  }

  /** Returns the history of recent data tree digests, each with its zxid. */
  public DataTreeDigestHistory digests() {
    return digests;
  }

  /** Returns the session timeouts in milliseconds, by session id. */
  public Map<Long, Integer> sessions() {
    return Collections.unmodifiableMap(sessionTimeoutsMs);
  }

  /** Returns the cache that lets znodes with equal ACLs share one ACL object. */
  public AclInterner acls() {
    return acls;
  }

  /** Returns the estimated heap of all znodes and their ACLs. */
  public long heapBytes() {
    return image.heapBytes() + aclUsage.heapBytes();
  }

  /** Returns the heap that a znode with this interned ACL adds for it: none if another has it. */
  public long newAclBytes(List<Acl> acl) {
    return aclUsage.contains(acl) ? 0 : HeapSizes.acl(acl);
  }

  /** Records that another thread reads the current version for as long as the condition holds. */
  public void holdWhile(BooleanSupplier held) {
    heldVersions.add(lastZxid, image.heapBytes(), held);
  }

  /** Returns the estimated heap that only the versions from {@link #holdWhile} keep alive. */
  public long heldBytes() {
    return heldVersions.heapBytes();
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
  public List<ZnodeChange> apply(LoggedTxn txn) {
    List<ZnodeChange> changes = commit(txn.header(), txn.txn(), computeResult(txn));
    TxnDigest digest = txn.digest();
    if (digest != null) {
      verifyDigest(digest);
    }
    return changes;
  }

  /** Computes the result of a transaction that another server prepared, without applying it. */
  public DataTreeEditor.EditResult computeResult(LoggedTxn txn) {
    DataTreeEditor editor = new DataTreeEditor(image);
    DataTreeTxnApplier.apply(editor, txn.header(), txn.txn(), acls, ephemerals);
    return editor.finish();
  }

  /**
   * Compares the tree's digest with the expected one and counts a mismatch in {@link
   * #digestMismatchCount}. The check is skipped if digests are disabled or the digest version
   * differs.
   *
   * @return false on a mismatch
   */
  public boolean verifyDigest(TxnDigest expected) {
    boolean mismatch =
        image.options().digestEnabled()
            && expected.version() == TxnDigest.VERSION
            && expected.treeDigest() != image.digest();
    if (mismatch) {
      digestMismatchCount++;
    }
    return !mismatch;
  }

  /**
   * Commits a transaction by replacing the current data tree with the tree that was computed when
   * the transaction was prepared. That computation must have started from the current tree.
   *
   * @return the znode changes that the transaction made
   */
  public List<ZnodeChange> commit(TxnHeader header, Txn txn, DataTreeEditor.EditResult result) {
    for (ZnodeChange change : result.changes()) {
      index(change);
      count(change);
    }
    image = result.image();
    if (txn instanceof CreateSessionTxn created) {
      sessionTimeoutsMs.put(header.sessionId(), created.timeoutMs());
    } else if (txn instanceof CloseSessionTxn) {
      sessionTimeoutsMs.remove(header.sessionId());
    }
    lastZxid = header.zxid();
    if (image.options().digestEnabled()) {
      digests.onApplied(lastZxid, image.digest());
    }
    return result.changes();
  }

  /** Counts the heap of a change that is not in {@link #image} yet. */
  private void count(ZnodeChange change) {
    heldVersions.onChange(image, change);
    switch (change.kind()) {
      case CREATED -> aclUsage.add(change.node().acl());
      case DELETED -> aclUsage.remove(change.node().acl());
      case ACL_SET -> {
        aclUsage.add(change.node().acl());
        Znode before = image.find(change.path());
        if (before != null) {
          aclUsage.remove(before.acl());
        }
      }
      case DATA_SET -> {}
    }
  }

  private void index(ZnodeChange change) {
    ZnodeType kind = change.node().kind();
    if (kind == ZnodeType.PERSISTENT) {
      return;
    }
    boolean ephemeral = kind == ZnodeType.EPHEMERAL;
    switch (change.kind()) {
      case CREATED -> {
        if (ephemeral) {
          ephemerals.add(change.node().ephemeralOwner(), change.path());
        } else {
          containerAndTtlPaths.add(change.path());
        }
      }
      case DELETED -> {
        if (ephemeral) {
          ephemerals.remove(change.node().ephemeralOwner(), change.path());
        } else {
          containerAndTtlPaths.remove(change.path());
        }
      }
      case DATA_SET, ACL_SET -> {}
    }
  }

  /**
   * Clears the tree's sessions and znode indexes, and prepares to load a snapshot through {@link
   * #loadSession} and {@link #loadNode}.
   */
  public void beginLoad(long zxid) {
    loader = new SnapshotDataTreeBuilder(image.options(), this::indexLoaded);
    digests.clear();
    sessionTimeoutsMs.clear();
    ephemerals.clear();
    containerAndTtlPaths.clear();
    aclUsage = new AclUsage();
    lastZxid = zxid;
  }

  /**
   * Sets the tree's last zxid to the zxid stored at the end of the snapshot being loaded. Does
   * nothing if the snapshot's file name already supplied a non-zero zxid.
   */
  public void loadLastZxid(long zxid) {
    if (lastZxid == 0) {
      lastZxid = zxid;
    }
  }

  /**
   * Replaces this tree's znodes and sessions with those of another tree, and sets the last zxid to
   * the given value.
   *
   * @param other must not be used afterwards
   */
  public void replaceWith(ZnodeTree other, long zxid) {
    image = other.image;
    acls = other.acls;
    aclUsage = other.aclUsage;
    ephemerals = other.ephemerals;
    sessionTimeoutsMs = other.sessionTimeoutsMs;
    containerAndTtlPaths = other.containerAndTtlPaths;
    digests.clear();
    lastZxid = zxid;
  }

  /** Replaces this server's data tree and sessions with those in a snapshot from another server. */
  public void load(ZkSnapshotContents snapshot) {
    beginLoad(snapshot.zxid());
    sessionTimeoutsMs = new HashMap<>(snapshot.sessions());
    ImmutableDataTree.forEachFrom(
        "",
        snapshot.tree().root(),
        (path, node) -> {
          aclUsage.add(node.acl());
          if (node.kind() != ZnodeType.PERSISTENT) {
            indexLoaded(path, node);
          }
        });
    endLoad(snapshot.tree());
  }

  /**
   * Writes the ensemble's configuration to {@code /zookeeper/config}. As in Apache ZooKeeper, each
   * server does this locally without a transaction, and the digest excludes the znode.
   *
   * @param version the configuration version
   */
  public void updateConfigZnode(byte[] text, long version, long nowMs) {
    DataTreeEditor editor = new DataTreeEditor(image);
    editor.setData(ImmutableDataTree.CONFIG, text, CONFIG_NODE_VERSION, version, nowMs);
    image = editor.finish().image();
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
    List<Acl> interned = acls.intern(acl);
    loader().add(path, data, interned, stat);
    aclUsage.add(interned);
  }

  /** Finishes loading a snapshot. */
  public void endLoad() {
    endLoad(loader().build());
  }

  private void endLoad(ImmutableDataTree loaded) {
    image = ZnodeQuotaTracker.recountAll(ImmutableDataTree.withSystemZnodes(loaded));
    loader = null;
  }

  private SnapshotDataTreeBuilder loader() {
    if (loader == null) {
      throw new IllegalStateException("No snapshot is being loaded; call beginLoad first");
    }
    return loader;
  }

  private void indexLoaded(String path, Znode node) {
    if (node.isEphemeral()) {
      ephemerals.add(node.ephemeralOwner(), path);
    } else {
      containerAndTtlPaths.add(path);
    }
  }

  /**
   * Deletes the ephemeral znodes whose sessions no longer exist. A server that is about to lead
   * calls this after replaying the log. As in Apache ZooKeeper, no transaction is logged for these
   * deletions.
   *
   * @return the deletions
   */
  public List<ZnodeChange> deleteOrphanedEphemerals() {
    List<String> orphans = new ArrayList<>();
    // Without extendedTypesEnabled, a TTL znode looks like an ephemeral one whose session is gone.
    List<String> ttlZnodes = new ArrayList<>();
    ephemerals
        .bySession()
        .forEach((session, paths) -> {
          if (sessionTimeoutsMs.containsKey(session)) {
            return;
          }
          (ZnodeType.isTtlOwner(session) ? ttlZnodes : orphans).addAll(paths);
        });
    if (!ttlZnodes.isEmpty()) {
      log.warn(
          "Found TTL znodes, but TTL support is off; they are kept and do not expire. Set"
              + " extendedTypesEnabled=true count={} example={}",
          ttlZnodes.size(),
          ttlZnodes.get(0));
    }
    DataTreeEditor editor = new DataTreeEditor(image);
    for (String path : orphans) {
      editor.delete(path, lastZxid);
    }
    DataTreeEditor.EditResult result = editor.finish();
    image = result.image();
    for (ZnodeChange change : result.changes()) {
      aclUsage.remove(change.node().acl());
      ephemerals.remove(change.node().ephemeralOwner(), change.path());
    }
    return result.changes();
  }
}
