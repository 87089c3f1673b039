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
 * <p>A snapshot lists znodes depth-first, so only the ancestors of the latest znode can still
 * receive children. Only those stay open; every other znode is built exactly once, whereas a {@link
 * TreeEdit} would copy each parent for every child. If the znodes arrive in another order, with
 * parents still before their children, the tree built so far is finished and the remaining znodes
 * are inserted one by one.
 */
final class TreeLoader {
  private final TreeRules rules;
  private final BiConsumer<String, Znode> onSpecial;
  private final List<Open> open = new ArrayList<>();
  private @Nullable TreeImage closed;
  private long digest;
  private int count = 1;
  private long pathAndDataBytes;

  /** A znode that may still receive children. The root's path is empty. */
  private static final class Open {
    private final String path;
    private final Znode.Draft draft;
    private @Nullable List<Znode> children;

    Open(String path, Znode.Draft draft) {
      this.path = path;
      this.draft = draft;
    }

    boolean isParentOf(String other, int nameFrom) {
      return path.length() == nameFrom - 1 && other.startsWith(path);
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
   * @param onSpecial called for each znode that is not {@link NodeKind#PERSISTENT}
   */
  TreeLoader(TreeRules rules, BiConsumer<String, Znode> onSpecial) {
    this.rules = rules;
    this.onSpecial = onSpecial;
    Znode.Draft root = Znode.draft(NodeName.of("", 0, 0));
    root.data = TreeImage.NO_DATA;
    root.acl = Acl.OPEN;
    open.add(new Open("", root));
  }

  /**
   * Adds a znode with its complete stat.
   *
   * @param path the znode's path; {@code ""} or {@code /} for the root
   * @throws IllegalArgumentException if its parent has not been added
   */
  void add(String path, byte @Nullable [] data, List<Acl> acl, StatPersisted stat) {
    if (closed != null) {
      put(closed, path, data, acl, stat);
      return;
    }
    if (path.length() <= 1) {
      addRoot(data, acl, stat);
      return;
    }
    int nameFrom = path.lastIndexOf('/') + 1;
    if (!closeUntilParent(path, nameFrom)) {
      put(end(), path, data, acl, stat);
      return;
    }
    Znode.Draft draft = Znode.draft(NodeName.of(path, nameFrom, path.length()));
    draft.data = data;
    draft.acl = acl;
    draft.stat(stat);
    open.add(new Open(path, draft));
    count++;
    pathAndDataBytes += path.length() + (data == null ? 0 : data.length);
  }

  private void addRoot(byte @Nullable [] data, List<Acl> acl, StatPersisted stat) {
    if (count > 1) {
      put(end(), TreeImage.ROOT, data, acl, stat);
      return;
    }
    Znode.Draft draft = open.get(0).draft;
    draft.data = data;
    draft.acl = acl;
    draft.stat(stat);
    pathAndDataBytes = data == null ? 0 : data.length;
  }

  /** Returns the tree of all znodes added so far. */
  TreeImage end() {
    if (closed == null) {
      while (open.size() > 1) {
        closeLast();
      }
      Open top = open.remove(0);
      closed = new TreeImage(node(top, TreeImage.ROOT), digest, rules, count, pathAndDataBytes);
    }
    return closed;
  }

  private void put(
      TreeImage image, String path, byte @Nullable [] data, List<Acl> acl, StatPersisted stat) {
    TreeEdit edit = new TreeEdit(image);
    edit.put(path, data, acl, stat);
    closed = edit.image();
    Znode node = closed.find(path);
    if (node != null) {
      tellIfSpecial(path, node);
    }
  }

  /**
   * Finishes the open znodes that are not ancestors of the path. Returns false if no open znode is
   * its parent.
   */
  private boolean closeUntilParent(String path, int nameFrom) {
    int parent = open.size() - 1;
    while (!open.get(parent).isParentOf(path, nameFrom)) {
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
    Open last = open.remove(open.size() - 1);
    open.get(open.size() - 1).add(node(last, last.path));
  }

  private Znode node(Open done, String path) {
    if (done.children != null) {
      done.draft.children = Children.of(done.children);
    }
    Znode node = done.draft.done(path, rules);
    digest +=
        Integer.toUnsignedLong(
            node instanceof FullZnode full
                ? full.digest(path, rules)
                : TreeDigest.of(path, done.draft, rules));
    tellIfSpecial(path, node);
    return node;
  }

  private void tellIfSpecial(String path, Znode node) {
    if (node.kind() != NodeKind.PERSISTENT) {
      onSpecial.accept(path, node);
    }
  }
}
