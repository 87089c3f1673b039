package io.castellan.server.zk.tree;

import io.castellan.zk.protocol.data.Acl;
import io.castellan.zk.protocol.data.StatPersisted;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Applies the changes of one transaction to an immutable data tree, producing a new tree. Used by a
 * single thread; discarding the editor rolls everything back.
 *
 * <p>No method checks permissions, because they were checked when the transaction was prepared.
 * When the log is replayed over a fuzzy snapshot, a change may already be in the tree. Such a
 * change is skipped, except that the parent's cversion and pzxid are still advanced.
 */
public final class DataTreeEditor {
  private ImmutableDataTree image;
  private long recountedNodes;
  private final List<ZnodeChange> changes = new ArrayList<>(1);

  /** Creates an editor that starts from the given immutable data tree. */
  public DataTreeEditor(ImmutableDataTree image) {
    this.image = image;
  }

  /**
   * The result of a transaction.
   *
   * @param image the tree after the transaction
   * @param changes the changes that it made, in order
   */
  public record EditResult(ImmutableDataTree image, List<ZnodeChange> changes) {}

  /** Returns the tree with all changes made so far. */
  public ImmutableDataTree image() {
    return image;
  }

  /**
   * Returns the number of znodes that this editor has traversed to compute the initial usage of
   * newly created quotas.
   */
  public long recountedNodes() {
    return recountedNodes;
  }

  /** Returns the edited data tree and the list of znode changes that were made. */
  public EditResult finish() {
    return new EditResult(image, changes);
  }

  /**
   * Creates a znode.
   *
   * @param owner the stored ephemeralOwner: 0, a session id, or a container or TTL marker
   * @param parentCversion the parent's stored cversion after the create
   * @return false if the parent is missing or the znode already exists
   */
  public boolean create(
      String path,
      byte @Nullable [] data,
      List<Acl> acl,
      long owner,
      int parentCversion,
      long zxid,
      long timeMs) {
    String parentPath = ImmutableDataTree.parentOf(path);
    Znode[] ancestors = image.nodesOnPath(parentPath);
    if (ancestors == null) {
      return false;
    }
    Znode parent = ancestors[ancestors.length - 1];
    int nameStart = path.lastIndexOf('/') + 1;
    Znode existing = parent.children().find(path, nameStart, path.length());
    if (existing != null) {
      advanceParentCounters(ancestors, parentPath, parentCversion, zxid);
      if (existing.acl().equals(ZnodeTree.UNKNOWN_ACL)) {
        setAcl(path, acl, existing.aversion());
      }
      return false;
    }
    Znode.Builder builder = Znode.builder(ZnodeNames.of(path, nameStart, path.length()));
    builder.data = data;
    builder.acl = acl;
    builder.czxid = zxid;
    builder.mzxid = zxid;
    builder.pzxid = zxid;
    builder.ctimeMs = timeMs;
    builder.mtimeMs = timeMs;
    builder.ephemeralOwner = owner;
    Znode node = finish(builder, path);
    Znode.Builder parentBuilder = parent.toBuilder();
    parentBuilder.children = parent.children().with(node);
    // During log replay, the parent may already be newer than this transaction, so never lower its
    // cversion and pzxid. As a result, both values stop changing once cversion overflows, and all
    // later sequential znodes get the same number. Apache ZooKeeper behaves the same way.
    if (parentCversion > parent.cversion()) {
      parentBuilder.cversion = parentCversion;
      parentBuilder.pzxid = zxid;
    }
    Znode newParent = finish(parentBuilder, parentPath);
    replace(
        ancestors,
        newParent,
        digestOf(node, path) + digestOf(newParent, parentPath) - digestOf(parent, parentPath),
        1,
        path,
        node);
    changes.add(new ZnodeChange(ZnodeChange.Kind.CREATED, path, node, newParent.acl()));
    recountedNodes += ZnodeQuotaTracker.recountCost(image, path);
    image = ZnodeQuotaTracker.afterCreate(image, path, node);
    return true;
  }

  /**
   * Deletes a znode. It has children only if a fuzzy snapshot holds a later znode of the same path.
   * They are deleted too, and the replay creates them again.
   *
   * @return false if the znode does not exist
   */
  public boolean delete(String path, long zxid) {
    String parentPath = ImmutableDataTree.parentOf(path);
    Znode[] ancestors = image.nodesOnPath(parentPath);
    if (ancestors == null) {
      return false;
    }
    Znode parent = ancestors[ancestors.length - 1];
    Znode node = parent.children().find(path, path.lastIndexOf('/') + 1, path.length());
    if (node == null) {
      if (zxid > parent.pzxid()) {
        Znode.Builder builder = parent.toBuilder();
        builder.pzxid = zxid;
        replaceExisting(ancestors, parent, finish(builder, parentPath), parentPath);
      }
      return false;
    }
    if (node.children().count() > 0) {
      Deque<String> childrenFirst = new ArrayDeque<>();
      ImmutableDataTree.forEachFrom(path, node, (each, _) -> childrenFirst.push(each));
      childrenFirst.forEach(each -> delete(each, zxid));
      return true;
    }
    Znode.Builder parentBuilder = parent.toBuilder();
    parentBuilder.children = parent.children().without(node);
    parentBuilder.pzxid = Math.max(parent.pzxid(), zxid);
    Znode newParent = finish(parentBuilder, parentPath);
    replace(
        ancestors,
        newParent,
        digestOf(newParent, parentPath) - digestOf(parent, parentPath) - digestOf(node, path),
        -1,
        path,
        node);
    changes.add(new ZnodeChange(ZnodeChange.Kind.DELETED, path, node, newParent.acl()));
    image = ZnodeQuotaTracker.afterDelete(image, path, node);
    return true;
  }

  /**
   * Replaces a znode's data.
   *
   * @param version the new version
   * @return false if the znode does not exist
   */
  public boolean setData(String path, byte @Nullable [] data, int version, long zxid, long timeMs) {
    Znode[] ancestors = image.nodesOnPath(path);
    if (ancestors == null) {
      return false;
    }
    Znode before = ancestors[ancestors.length - 1];
    Znode.Builder builder = before.toBuilder();
    builder.data = data;
    builder.version = version;
    builder.mzxid = zxid;
    builder.mtimeMs = timeMs;
    Znode after = finish(builder, path);
    replaceExisting(ancestors, before, after, path);
    changes.add(new ZnodeChange(ZnodeChange.Kind.DATA_SET, path, after, List.of()));
    image =
        ZnodeQuotaTracker.afterSetData(image, path, (long) after.dataBytes() - before.dataBytes());
    return true;
  }

  /**
   * Replaces a znode's ACL. Only aversion changes in its stat.
   *
   * @param aversion the new aversion
   * @return false if the znode does not exist
   */
  public boolean setAcl(String path, List<Acl> acl, int aversion) {
    Znode[] ancestors = image.nodesOnPath(path);
    if (ancestors == null) {
      return false;
    }
    Znode before = ancestors[ancestors.length - 1];
    Znode.Builder builder = before.toBuilder();
    builder.acl = acl;
    builder.aversion = aversion;
    Znode after = finish(builder, path);
    replaceExisting(ancestors, before, after, path);
    changes.add(new ZnodeChange(ZnodeChange.Kind.ACL_SET, path, after, List.of()));
    return true;
  }

  /** Inserts a znode from a snapshot with its complete stat. Its parent must already exist. */
  void put(String path, byte @Nullable [] data, List<Acl> acl, StatPersisted stat) {
    if (path.length() <= 1) {
      Znode.Builder builder = image.root().toBuilder();
      builder.data = data;
      builder.acl = acl;
      builder.stat(stat);
      replaceExisting(
          new Znode[] {image.root()},
          image.root(),
          finish(builder, ImmutableDataTree.ROOT),
          ImmutableDataTree.ROOT);
      return;
    }
    String parentPath = ImmutableDataTree.parentOf(path);
    Znode[] ancestors = image.nodesOnPath(parentPath);
    if (ancestors == null) {
      throw new IllegalArgumentException(
          "Cannot load znode " + path + " because its parent has not been loaded");
    }
    Znode parent = ancestors[ancestors.length - 1];
    Znode.Builder builder =
        Znode.builder(ZnodeNames.of(path, path.lastIndexOf('/') + 1, path.length()));
    builder.data = data;
    builder.acl = acl;
    builder.stat(stat);
    Znode node = finish(builder, path);
    replace(
        ancestors,
        withChildren(parent, parentPath, parent.children().with(node)),
        digestOf(node, path),
        1,
        path,
        node);
  }

  /**
   * Replaces a znode's data without changing its version, zxids or timestamps. Used only for znodes
   * under {@code /zookeeper}, which are not part of the tree digest.
   */
  void setDataWithoutStatChange(String path, byte[] data) {
    Znode[] ancestors = image.nodesOnPath(path);
    if (ancestors != null) {
      Znode before = ancestors[ancestors.length - 1];
      Znode.Builder builder = before.toBuilder();
      builder.data = data;
      replaceExisting(ancestors, before, finish(builder, path), path);
    }
  }

  /** Creates a system znode if it does not exist. */
  void createSystemZnode(String path, List<Acl> acl, int aversion) {
    if (image.find(path) == null) {
      put(
          path,
          ImmutableDataTree.NO_DATA,
          acl,
          new StatPersisted(0, 0, 0, 0, 0, 0, aversion, 0, 0));
    }
  }

  /**
   * Advances the parent's cversion and pzxid when a create is replayed for a child that the fuzzy
   * snapshot already contains. Does nothing if the parent's cversion already covers that create.
   */
  private void advanceParentCounters(
      Znode[] ancestors, String parentPath, int parentCversion, long zxid) {
    Znode parent = ancestors[ancestors.length - 1];
    if (parentCversion > parent.cversion()) {
      Znode.Builder builder = parent.toBuilder();
      builder.cversion = parentCversion;
      builder.pzxid = zxid;
      replaceExisting(ancestors, parent, finish(builder, parentPath), parentPath);
    }
  }

  private Znode finish(Znode.Builder builder, String path) {
    return builder.build(path, image.options());
  }

  private Znode withChildren(Znode parent, String path, ZnodeChildren children) {
    if (parent instanceof FullZnode full) {
      return full.withChildren(children);
    }
    Znode.Builder builder = parent.toBuilder();
    builder.children = children;
    return finish(builder, path);
  }

  private long digestOf(Znode node, String path) {
    return Integer.toUnsignedLong(node.digest(path, image.options()));
  }

  private void replaceExisting(Znode[] ancestors, Znode before, Znode after, String path) {
    long growth = HeapSizes.of(after) - HeapSizes.of(before);
    image =
        new ImmutableDataTree(
            copyPathToRoot(ancestors, after),
            image.digest() + digestOf(after, path) - digestOf(before, path),
            image.options(),
            image.count(),
            image.pathAndDataBytes() + after.dataBytes() - before.dataBytes(),
            image.heapBytes() + growth,
            image.ephemeralBytes() + (after.isEphemeral() ? growth : 0));
  }

  private void replace(
      Znode[] ancestors, Znode newLast, long digestDelta, int countDelta, String path, Znode node) {
    long growth = countDelta * (HeapSizes.of(node) + HeapSizes.indexEntry(path, node));
    long parentGrowth = HeapSizes.of(newLast) - HeapSizes.of(ancestors[ancestors.length - 1]);
    image =
        new ImmutableDataTree(
            copyPathToRoot(ancestors, newLast),
            image.digest() + digestDelta,
            image.options(),
            image.count() + countDelta,
            image.pathAndDataBytes() + (long) countDelta * (path.length() + node.dataBytes()),
            image.heapBytes() + growth + parentGrowth,
            image.ephemeralBytes() + (node.isEphemeral() ? growth : 0));
  }

  /**
   * Replaces a znode in the immutable tree and returns the new root. Every ancestor of that znode
   * is copied, so the old tree is unchanged.
   */
  private static Znode copyPathToRoot(Znode[] ancestors, Znode newLast) {
    Znode node = newLast;
    for (int i = ancestors.length - 2; i >= 0; i--) {
      FullZnode parent =
          // The cast is safe, because a znode with a child is always a FullZnode.
          (FullZnode) ancestors[i];
      node = parent.withChildren(parent.children().with(node));
    }
    return node;
  }
}
