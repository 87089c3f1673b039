package io.castellan.server.zk.tree;

import java.util.AbstractList;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The immutable set of a znode's children, keyed by name. It is a hash array mapped trie (Bagwell,
 * 2001) whose leaves are the znodes.
 *
 * <p>A branch has a bitmap of 32 slots and an array that holds only the occupied ones. A slot holds
 * a znode, a deeper branch indexed by the next five hash bits, or, once all bits are used, a {@link
 * ZnodeHashCollisionBucket} of znodes with equal hashes.
 */
public final class ZnodeChildren {
  /** The empty set of children. */
  public static final ZnodeChildren NONE = new ZnodeChildren(0, 0, 1, new Branch(0, new Object[0]));

  static final int BITS = 5;
  private static final int MASK = (1 << BITS) - 1;
  static final int HASH_BITS = 32;

  /**
   * The largest number of children for which a znode's child list has the same order as in Apache
   * ZooKeeper.
   */
  private static final int MAX_CHILDREN_IN_APACHE_ORDER = 96;

  private final int count;
  private final int descendantCount;
  private final int branchCount;
  private final Branch root;

  private ZnodeChildren(int count, int descendantCount, int branchCount, Branch root) {
    this.branchCount = branchCount;
    this.count = count;
    this.descendantCount = descendantCount;
    this.root = root;
  }

  /** Returns a set of the given znodes. If two have the same name, the later one wins. */
  static ZnodeChildren of(List<Znode> nodes) {
    return nodes.isEmpty() ? NONE : ZnodeChildrenTrieBuilder.build(nodes);
  }

  /** Returns the set of child znodes that is stored in the given, already built hash trie. */
  static ZnodeChildren of(int count, Branch root) {
    int[] descendantCount = {0};
    root.forEach(child -> descendantCount[0] += subtreeSize(child));
    return new ZnodeChildren(count, descendantCount[0], root.branchCount(), root);
  }

  private static int subtreeSize(@Nullable Znode node) {
    return node == null ? 0 : 1 + node.children().descendantCount;
  }

  /** Returns the number of descendants at all depths. */
  int descendantCount() {
    return descendantCount;
  }

  /** Returns the size of the trie without its znodes. Names with similar hashes need more. */
  long heapBytes() {
    return count == 0 ? 0 : 32 + 48L * branchCount + 4L * count;
  }

  /** Returns the number of children. */
  public int count() {
    return count;
  }

  /** Returns the child with the given name, or null. */
  public @Nullable Znode find(String name) {
    return find(name, 0, name.length());
  }

  /** Returns the child whose name is the given range of {@code path}, or null. */
  @Nullable Znode find(String path, int from, int end) {
    Object slot = slot(ZnodeNames.hash(path, from, end));
    if (slot instanceof Znode node) {
      return ZnodeNames.matches(node.nameBytes(), path, from, end) ? node : null;
    }
    return slot == null
        ? null
        : ZnodeHashCollisionBucket.find(
            (ZnodeHashCollisionBucket) slot, ZnodeNames.of(path, from, end));
  }

  private @Nullable Znode findSameName(Znode target, int hash) {
    Object slot = slot(hash);
    if (slot instanceof Znode node) {
      return sameName(node, target) ? node : null;
    }
    return slot == null
        ? null
        : ZnodeHashCollisionBucket.find((ZnodeHashCollisionBucket) slot, target.nameBytes());
  }

  /**
   * Returns the content of the trie slot for this hash: a znode, a tree of znodes whose name hashes
   * collide, or null if the slot is empty.
   */
  private @Nullable Object slot(int hash) {
    Branch branch = root;
    for (int shift = 0; ; shift += BITS) {
      int bit = 1 << (hash >>> shift & MASK);
      if ((branch.bitmap & bit) == 0) {
        return null;
      }
      Object slot = branch.slots[branch.index(bit)];
      if (!(slot instanceof Branch subBranch)) {
        return slot;
      }
      branch = subBranch;
    }
  }

  private static boolean sameName(Znode first, Znode second) {
    return ZnodeNames.equal(first.nameBytes(), second.nameBytes());
  }

  /** Returns a copy with {@code node} added, replacing any child with the same name. */
  ZnodeChildren with(Znode node) {
    int hash = ZnodeNames.hash(node.nameBytes());
    Znode replaced = findSameName(node, hash);
    Branch changed = root.with(node, hash, 0);
    return new ZnodeChildren(
        replaced == null ? count + 1 : count,
        descendantCount + subtreeSize(node) - subtreeSize(replaced),
        replaced == null ? branchCountOf(changed, hash) : branchCount,
        changed);
  }

  /** Returns a copy without the child that has the given znode's name. */
  ZnodeChildren without(Znode node) {
    int hash = ZnodeNames.hash(node.nameBytes());
    Znode removed = findSameName(node, hash);
    if (removed == null) {
      return this;
    }
    if (count == 1) {
      return NONE;
    }
    Branch changed = root.without(node, hash, 0);
    return new ZnodeChildren(
        count - 1, descendantCount - subtreeSize(removed), branchCountOf(changed, hash), changed);
  }

  /** Returns the number of branches in a trie that differs from this one only along a hash. */
  private int branchCountOf(Branch changed, int hash) {
    return branchCount + changed.depth(hash, 0) - root.depth(hash, 0);
  }

  /**
   * Visits each child znode. The order depends only on the children's names, not on the order in
   * which they were added.
   */
  public void forEach(Consumer<Znode> visitor) {
    root.forEach(visitor);
  }

  /**
   * Returns the child names. Short lists are put in the iteration order of Apache ZooKeeper's
   * HashSet, because some clients, such as the 3.4 shell, print them unsorted.
   */
  public List<String> names() {
    List<Znode> nodes = new ArrayList<>(count);
    forEach(nodes::add);
    if (count > 1 && count <= MAX_CHILDREN_IN_APACHE_ORDER) {
      int mask = apacheHashSetCapacity() - 1;
      nodes.sort(
          Comparator.<Znode>comparingInt(node -> bucket(node.nameBytes(), mask))
              .thenComparingLong(Znode::czxid));
    }
    // Decode each name when it is read. All names of a large parent may not fit in the heap twice.
    return new AbstractList<>() {
      @Override
      public String get(int index) {
        return nodes.get(index).name();
      }

      @Override
      public int size() {
        return nodes.size();
      }
    };
  }

  /**
   * Returns the serialized size of the child names, including their length prefixes. The result is
   * an estimate if a name is not ASCII.
   */
  public long nameListBytes() {
    long[] bytes = {0};
    forEach(child -> bytes[0] += Integer.BYTES + child.nameBytes().length);
    return bytes[0];
  }

  /**
   * Returns the table capacity that Apache ZooKeeper's child set, a {@code new HashSet<>(8)}, would
   * have for this number of children. The capacity determines the order in which Apache ZooKeeper
   * lists the children.
   */
  private int apacheHashSetCapacity() {
    int capacity = 8;
    while (count > capacity / 4 * 3) {
      capacity *= 2;
    }
    return capacity;
  }

  private static int bucket(byte[] name, int mask) {
    int hash = ZnodeNames.hash(name);
    return (hash ^ hash >>> 16) & mask;
  }

  /**
   * An inner node of the hash trie that stores a znode's children.
   *
   * @param bitmap has one bit set for each occupied slot
   * @param slots the contents of the occupied slots, in bit order
   */
  record Branch(int bitmap, Object[] slots) {
    int index(int bit) {
      return Integer.bitCount(bitmap & bit - 1);
    }

    int depth(int hash, int shift) {
      int bit = 1 << (hash >>> shift & MASK);
      return (bitmap & bit) != 0 && slots[index(bit)] instanceof Branch subBranch
          ? 1 + subBranch.depth(hash, shift + BITS)
          : 1;
    }

    int branchCount() {
      int branches = 1;
      for (Object slot : slots) {
        if (slot instanceof Branch subBranch) {
          branches += subBranch.branchCount();
        }
      }
      return branches;
    }

    Branch with(Znode node, int hash, int shift) {
      int bit = 1 << (hash >>> shift & MASK);
      int index = index(bit);
      if ((bitmap & bit) == 0) {
        Object[] grown = new Object[slots.length + 1];
        System.arraycopy(slots, 0, grown, 0, index);
        grown[index] = node;
        System.arraycopy(slots, index, grown, index + 1, slots.length - index);
        return new Branch(bitmap | bit, grown);
      }
      Object[] copy = slots.clone();
      copy[index] = slotWith(slots[index], node, hash, shift + BITS);
      return new Branch(bitmap, copy);
    }

    private static Object slotWith(Object slot, Znode node, int hash, int shift) {
      if (slot instanceof Branch subBranch) {
        return subBranch.with(node, hash, shift);
      }
      if (slot instanceof Znode other) {
        if (sameName(node, other)) {
          return node;
        }
        if (shift >= HASH_BITS) {
          return ZnodeHashCollisionBucket.with(ZnodeHashCollisionBucket.of(other), node);
        }
        return new Branch(0, new Object[0])
            .with(other, ZnodeNames.hash(other.nameBytes()), shift)
            .with(node, hash, shift);
      }
      return ZnodeHashCollisionBucket.with((ZnodeHashCollisionBucket) slot, node);
    }

    /**
     * Returns a copy of this trie branch without the given znode. The branch must contain a znode
     * with that name.
     */
    Branch without(Znode toRemove, int hash, int shift) {
      int bit = 1 << (hash >>> shift & MASK);
      int index = index(bit);
      Object remaining = slotWithout(slots[index], toRemove, hash, shift + BITS);
      if (remaining == null) {
        Object[] shrunk = new Object[slots.length - 1];
        System.arraycopy(slots, 0, shrunk, 0, index);
        System.arraycopy(slots, index + 1, shrunk, index, shrunk.length - index);
        return new Branch(bitmap & ~bit, shrunk);
      }
      Object[] copy = slots.clone();
      copy[index] = remaining;
      return new Branch(bitmap, copy);
    }

    private static @Nullable Object slotWithout(Object slot, Znode toRemove, int hash, int shift) {
      if (slot instanceof Znode) {
        return null;
      }
      if (slot instanceof Branch subBranch) {
        Branch remaining = subBranch.without(toRemove, hash, shift);
        // Replace a trie branch that holds only one znode with that znode, so that equal sets of
        // children always have the same trie structure.
        return remaining.slots.length == 1 && remaining.slots[0] instanceof Znode last
            ? last
            : remaining;
      }
      ZnodeHashCollisionBucket remaining =
          ZnodeHashCollisionBucket.without((ZnodeHashCollisionBucket) slot, toRemove.nameBytes());
      return remaining != null && remaining.isSingle() ? remaining.node() : remaining;
    }

    /** Visits each znode. The recursion depth is bounded by the number of hash bits. */
    void forEach(Consumer<Znode> visitor) {
      for (Object slot : slots) {
        if (slot instanceof Znode node) {
          visitor.accept(node);
        } else if (slot instanceof Branch subBranch) {
          subBranch.forEach(visitor);
        } else {
          ((ZnodeHashCollisionBucket) slot).forEach(visitor);
        }
      }
    }
  }
}
