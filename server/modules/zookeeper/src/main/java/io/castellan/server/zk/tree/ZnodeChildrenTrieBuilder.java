package io.castellan.server.zk.tree;

import java.util.List;

/**
 * Builds the hash trie of a znode's children in bulk. Each branch is allocated once at its final
 * size, instead of being copied for every insertion. The children are radix-sorted by name hash,
 * five bits per trie level, using scratch arrays.
 */
final class ZnodeChildrenTrieBuilder {
  private static final int SLOTS = 1 << ZnodeChildren.BITS;

  private int count;

  private ZnodeChildrenTrieBuilder() {}

  static ZnodeChildren build(List<Znode> nodes) {
    Znode[] from = nodes.toArray(Znode[]::new);
    int[] hashes = new int[from.length];
    for (int i = 0; i < from.length; i++) {
      hashes[i] = ZnodeNames.hash(from[i].nameBytes());
    }
    ZnodeChildrenTrieBuilder builder = new ZnodeChildrenTrieBuilder();
    ZnodeChildren.Branch root =
        builder.branch(
            from, hashes, new Znode[from.length], new int[from.length], 0, from.length, 0);
    return ZnodeChildren.of(builder.count, root);
  }

  /**
   * Builds one branch of the hash trie from the znodes at indexes {@code begin} to {@code end} of
   * {@code nodes}. It overwrites that index range in all four arrays.
   *
   * @param shift the number of hash bits that the parent branches have used
   */
  private ZnodeChildren.Branch branch(
      Znode[] nodes,
      int[] hashes,
      Znode[] scratchNodes,
      int[] scratchHashes,
      int begin,
      int end,
      int shift) {
    int[] next = new int[SLOTS + 1];
    for (int i = begin; i < end; i++) {
      next[(hashes[i] >>> shift & SLOTS - 1) + 1]++;
    }
    int bitmap = 0;
    for (int slot = 0; slot < SLOTS; slot++) {
      if (next[slot + 1] > 0) {
        bitmap |= 1 << slot;
      }
      next[slot + 1] += next[slot];
    }
    for (int i = begin; i < end; i++) {
      int position = begin + next[hashes[i] >>> shift & SLOTS - 1]++;
      scratchNodes[position] = nodes[i];
      scratchHashes[position] = hashes[i];
    }
    Object[] slots = new Object[Integer.bitCount(bitmap)];
    int slotBegin = begin;
    int index = 0;
    for (int slot = 0; slot < SLOTS; slot++) {
      // The loop above sorted the znodes by trie slot. next[slot] now holds the index at which this
      // slot's znodes end, relative to begin.
      int slotEnd = begin + next[slot];
      if (slotEnd > slotBegin) {
        slots[index++] =
            slot(
                scratchNodes,
                scratchHashes,
                nodes,
                hashes,
                slotBegin,
                slotEnd,
                shift + ZnodeChildren.BITS);
      }
      slotBegin = slotEnd;
    }
    return new ZnodeChildren.Branch(bitmap, slots);
  }

  private Object slot(
      Znode[] nodes,
      int[] hashes,
      Znode[] scratchNodes,
      int[] scratchHashes,
      int begin,
      int end,
      int shift) {
    if (end - begin == 1) {
      count++;
      return nodes[begin];
    }
    if (shift < ZnodeChildren.HASH_BITS) {
      return branch(nodes, hashes, scratchNodes, scratchHashes, begin, end, shift);
    }
    ZnodeHashCollisionBucket collisions = ZnodeHashCollisionBucket.of(nodes[begin]);
    for (int i = begin + 1; i < end; i++) {
      collisions = ZnodeHashCollisionBucket.with(collisions, nodes[i]);
    }
    int[] found = {0};
    collisions.forEach(node -> found[0]++);
    count += found[0];
    return collisions.isSingle() ? collisions.node() : collisions;
  }
}
