package io.castellan.server.zk.tree;

import java.util.Arrays;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * An immutable AVL tree of znodes whose names have the same hash code, ordered by name so that
 * every operation takes logarithmic time.
 *
 * <p>A client can create any number of colliding names (all equal-length concatenations of "Aa" and
 * "BB" collide), and a plain list of them would monopolize the ensemble lane. Unlike a seeded hash,
 * an ordered tree needs no secret.
 *
 * @param node the znode at this position of the tree
 * @param left the subtree with smaller names
 * @param right the subtree with greater names
 * @param height one more than the height of the taller subtree
 */
record ZnodeHashCollisionBucket(
    Znode node,
    @Nullable ZnodeHashCollisionBucket left,
    @Nullable ZnodeHashCollisionBucket right,
    int height) {

  static ZnodeHashCollisionBucket of(Znode node) {
    return new ZnodeHashCollisionBucket(node, null, null, 1);
  }

  /**
   * Returns the znode with the given name in this hash collision bucket, or null if there is none.
   */
  static @Nullable Znode find(@Nullable ZnodeHashCollisionBucket tree, byte[] name) {
    ZnodeHashCollisionBucket current = tree;
    while (current != null) {
      int order = Arrays.compare(name, current.node.nameBytes());
      if (order == 0) {
        return current.node;
      }
      current = order < 0 ? current.left : current.right;
    }
    return null;
  }

  /**
   * Returns a copy of the hash collision bucket with the znode {@code added} inserted. It replaces
   * any znode with the same name.
   */
  static ZnodeHashCollisionBucket with(@Nullable ZnodeHashCollisionBucket tree, Znode added) {
    if (tree == null) {
      return of(added);
    }
    int order = Arrays.compare(added.nameBytes(), tree.node.nameBytes());
    if (order == 0) {
      return new ZnodeHashCollisionBucket(added, tree.left, tree.right, tree.height);
    }
    return order < 0
        ? balanced(tree.node, with(tree.left, added), tree.right)
        : balanced(tree.node, tree.left, with(tree.right, added));
  }

  /**
   * Returns a copy of the hash collision bucket without the named znode, or null if no znode
   * remains.
   */
  static @Nullable ZnodeHashCollisionBucket without(
      @Nullable ZnodeHashCollisionBucket tree, byte[] name) {
    if (tree == null) {
      return null;
    }
    int order = Arrays.compare(name, tree.node.nameBytes());
    if (order < 0) {
      return balanced(tree.node, without(tree.left, name), tree.right);
    } else if (order > 0) {
      return balanced(tree.node, tree.left, without(tree.right, name));
    } else if (tree.right == null) {
      return tree.left;
    }
    Znode next = first(tree.right);
    return balanced(next, tree.left, without(tree.right, next.nameBytes()));
  }

  /** Returns whether this hash collision bucket holds exactly one znode. */
  boolean isSingle() {
    return height == 1;
  }

  /** Visits the znodes in name order. */
  void forEach(Consumer<Znode> visitor) {
    if (left != null) {
      left.forEach(visitor);
    }
    visitor.accept(node);
    if (right != null) {
      right.forEach(visitor);
    }
  }

  private static Znode first(ZnodeHashCollisionBucket tree) {
    ZnodeHashCollisionBucket current = tree;
    while (current.left != null) {
      current = current.left;
    }
    return current.node;
  }

  /** Joins two subtrees whose heights differ by at most two, rotating to restore the balance. */
  private static ZnodeHashCollisionBucket balanced(
      Znode node,
      @Nullable ZnodeHashCollisionBucket left,
      @Nullable ZnodeHashCollisionBucket right) {
    int balance = height(left) - height(right);
    if (balance > 1 && left != null) {
      return height(left.left) >= height(left.right) || left.right == null
          ? join(left.node, left.left, join(node, left.right, right))
          : join(
              left.right.node,
              join(left.node, left.left, left.right.left),
              join(node, left.right.right, right));
    }
    if (balance < -1 && right != null) {
      return height(right.right) >= height(right.left) || right.left == null
          ? join(right.node, join(node, left, right.left), right.right)
          : join(
              right.left.node,
              join(node, left, right.left.left),
              join(right.node, right.left.right, right.right));
    }
    return join(node, left, right);
  }

  private static ZnodeHashCollisionBucket join(
      Znode node,
      @Nullable ZnodeHashCollisionBucket left,
      @Nullable ZnodeHashCollisionBucket right) {
    return new ZnodeHashCollisionBucket(
        node, left, right, 1 + Math.max(height(left), height(right)));
  }

  private static int height(@Nullable ZnodeHashCollisionBucket tree) {
    return tree == null ? 0 : tree.height;
  }
}
