package io.castellan.server.zk.tree;

import io.castellan.zk.protocol.data.Acl;
import io.castellan.zk.protocol.data.StatPersisted;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Builds a data tree from the znodes of a snapshot. Used by a single thread.
 *
 * <p>A snapshot lists znodes depth-first, so only the latest znode and its ancestors can still
 * receive children. Every other znode is complete and is built exactly once, whereas a {@link
 * DataTreeEditor} would copy a parent for each of its children. If the order turns out not to be
 * depth-first, the remaining znodes are inserted one by one into the tree built so far. Parents
 * must still precede their children.
 */
final class SnapshotDataTreeBuilder {
  private final DataTreeOptions options;
  private final BiConsumer<String, Znode> onNonPersistent;
  private final List<OpenZnode> open = new ArrayList<>();
  private @Nullable ImmutableDataTree built;
  private long digest;
  private int count = 1;
  private long pathAndDataBytes;
  private long heapBytes;
  private long ephemeralBytes;

  /** The latest znode's path. Open znodes have its prefixes, and keep only their lengths. */
  private String lastPath = "";

  /** A znode whose children are still being read from the snapshot. The root's path is empty. */
  private static final class OpenZnode {
    private final int pathLength;
    private final Znode.Builder builder;
    private @Nullable List<Znode> children;

    OpenZnode(String path, Znode.Builder builder) {
      this.pathLength = path.length();
      this.builder = builder;
    }

    boolean isParentOf(String other, int nameStart, String lastPath) {
      return pathLength == nameStart - 1 && other.regionMatches(0, lastPath, 0, pathLength);
    }

    void add(Znode child) {
      if (children == null) {
        children = new ArrayList<>();
      }
      children.add(child);
    }
  }

  /**
   * Creates a builder.
   *
   * @param onNonPersistent called for each znode that is not {@link ZnodeType#PERSISTENT}
   */
  SnapshotDataTreeBuilder(DataTreeOptions options, BiConsumer<String, Znode> onNonPersistent) {
    this.options = options;
    this.onNonPersistent = onNonPersistent;
    Znode.Builder root = Znode.builder(ZnodeNames.of("", 0, 0));
    root.data = ImmutableDataTree.NO_DATA;
    root.acl = Acl.OPEN;
    open.add(new OpenZnode("", root));
  }

  /**
   * Adds a znode with its complete stat.
   *
   * @param path the znode's path; {@code ""} or {@code /} for the root
   * @throws IllegalArgumentException if its parent has not been added
   */
  void add(String path, byte @Nullable [] data, List<Acl> acl, StatPersisted stat) {
    if (built != null) {
      put(built, path, data, acl, stat);
      return;
    }
    if (path.length() <= 1) {
      addRoot(data, acl, stat);
      return;
    }
    int nameStart = path.lastIndexOf('/') + 1;
    if (!closeUntilParent(path, nameStart)) {
      put(build(), path, data, acl, stat);
      return;
    }
    Znode.Builder builder = Znode.builder(ZnodeNames.of(path, nameStart, path.length()));
    builder.data = data;
    builder.acl = acl;
    builder.stat(stat);
    open.add(new OpenZnode(path, builder));
    lastPath = path;
    count++;
    pathAndDataBytes += path.length() + (data == null ? 0 : data.length);
  }

  private void addRoot(byte @Nullable [] data, List<Acl> acl, StatPersisted stat) {
    if (count > 1) {
      put(build(), ImmutableDataTree.ROOT, data, acl, stat);
      return;
    }
    Znode.Builder builder = open.get(0).builder;
    builder.data = data;
    builder.acl = acl;
    builder.stat(stat);
    pathAndDataBytes = data == null ? 0 : data.length;
  }

  /** Returns the tree of all znodes added so far. */
  ImmutableDataTree build() {
    if (built == null) {
      while (open.size() > 1) {
        closeLast();
      }
      OpenZnode rootNode = open.remove(0);
      built =
          new ImmutableDataTree(
              finishNode(rootNode, ImmutableDataTree.ROOT),
              digest,
              options,
              count,
              pathAndDataBytes,
              heapBytes,
              ephemeralBytes);
    }
    return built;
  }

  private void put(
      ImmutableDataTree image,
      String path,
      byte @Nullable [] data,
      List<Acl> acl,
      StatPersisted stat) {
    DataTreeEditor editor = new DataTreeEditor(image);
    editor.put(path, data, acl, stat);
    built = editor.image();
    Znode node = built.find(path);
    if (node != null) {
      notifyIfNonPersistent(path, node);
    }
  }

  /**
   * Finishes the znodes that are still collecting children, except the ancestors of {@code path}. A
   * snapshot is in depth-first order, so the finished znodes can get no more children. Returns
   * false if the parent of {@code path} is already finished or unknown, which means that the order
   * is not depth-first.
   */
  private boolean closeUntilParent(String path, int nameStart) {
    int parent = open.size() - 1;
    while (!open.get(parent).isParentOf(path, nameStart, lastPath)) {
      if (--parent < 0) {
        return false;
      }
    }
    while (open.size() > parent + 1) {
      closeLast();
    }
    return true;
  }

  private void closeLast() {
    OpenZnode last = open.remove(open.size() - 1);
    open.get(open.size() - 1).add(finishNode(last, lastPath.substring(0, last.pathLength)));
  }

  private Znode finishNode(OpenZnode finished, String path) {
    if (finished.children != null) {
      finished.builder.children = ZnodeChildren.of(finished.children);
    }
    Znode node = finished.builder.build(path, options);
    long bytes = HeapSizes.of(node) + HeapSizes.indexEntry(path, node);
    heapBytes += bytes;
    ephemeralBytes += node.isEphemeral() ? bytes : 0;
    digest +=
        Integer.toUnsignedLong(
            node instanceof FullZnode full
                ? full.digest(path, options)
                : DataTreeDigest.of(path, finished.builder, options));
    notifyIfNonPersistent(path, node);
    return node;
  }

  private void notifyIfNonPersistent(String path, Znode node) {
    if (node.kind() != ZnodeType.PERSISTENT) {
      onNonPersistent.accept(path, node);
    }
  }
}
