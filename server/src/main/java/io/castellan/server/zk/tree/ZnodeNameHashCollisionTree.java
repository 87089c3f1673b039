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
record ZnodeNameHashCollisionTree(
    Znode node,
    @Nullable ZnodeNameHashCollisionTree left,
    @Nullable ZnodeNameHashCollisionTree right,
    int height) {

  static ZnodeNameHashCollisionTree of(Znode node) {
    return new ZnodeNameHashCollisionTree(node, null, null, 1);
  }

  /** Returns the znode with the given name, or null. */
  static @Nullable Znode find(@Nullable ZnodeNameHashCollisionTree nodes, byte[] name) {
    ZnodeNameHashCollisionTree current = nodes;
    while (current != null) {
      int order = Arrays.compare(name, current.node.nameBytes());
      if (order == 0) {
        return current.node;
      }
      current = order < 0 ? current.left : current.right;
    }
    return null;
  }

  /** Returns a copy with {@code added} inserted, replacing any znode with the same name. */
  static ZnodeNameHashCollisionTree with(@Nullable ZnodeNameHashCollisionTree nodes, Znode added) {
    if (nodes == null) {
      return of(added);
    }
    int order = Arrays.compare(added.nameBytes(), nodes.node.nameBytes());
    if (order == 0) {
      return new ZnodeNameHashCollisionTree(added, nodes.left, nodes.right, nodes.height);
    }
    return order < 0
        ? balanced(nodes.node, with(nodes.left, added), nodes.right)
        : balanced(nodes.node, nodes.left, with(nodes.right, added));
  }

  /** Returns a copy without the named znode, or null if that leaves the tree empty. */
  static @Nullable ZnodeNameHashCollisionTree without(
      @Nullable ZnodeNameHashCollisionTree nodes, byte[] name) {
    if (nodes == null) {
      return null;
    }
    int order = Arrays.compare(name, nodes.node.nameBytes());
    if (order < 0) {
      return balanced(nodes.node, without(nodes.left, name), nodes.right);
    } else if (order > 0) {
      return balanced(nodes.node, nodes.left, without(nodes.right, name));
    } else if (nodes.right == null) {
      return nodes.left;
    }
    Znode next = first(nodes.right);
    return balanced(next, nodes.left, without(nodes.right, next.nameBytes()));
  }

  /** Returns whether the tree holds exactly one znode. */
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

  private static Znode first(ZnodeNameHashCollisionTree nodes) {
    ZnodeNameHashCollisionTree current = nodes;
    while (current.left != null) {
      current = current.left;
    }
    return current.node;
  }

  /** Joins two subtrees whose heights differ by at most two, rotating to restore the balance. */
  private static ZnodeNameHashCollisionTree balanced(
      Znode node,
      @Nullable ZnodeNameHashCollisionTree left,
      @Nullable ZnodeNameHashCollisionTree right) {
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

  private static ZnodeNameHashCollisionTree join(
      Znode node,
      @Nullable ZnodeNameHashCollisionTree left,
      @Nullable ZnodeNameHashCollisionTree right) {
    return new ZnodeNameHashCollisionTree(
        node, left, right, 1 + Math.max(height(left), height(right)));
  }

  private static int height(@Nullable ZnodeNameHashCollisionTree nodes) {
    return nodes == null ? 0 : nodes.height;
  }
}
