/**
 * ZooKeeper's data tree, together with its ephemerals, watches, quotas and digest. The tree is
 * immutable: each change produces a new version of it, called an image.
 *
 * <p>This package is pure logic, with no clock, I/O or threads. A {@link
 * io.castellan.server.zk.tree.ImmutableDataTree} is a persistent data structure. A change copies
 * only the znodes on the path from the root, and a few branches of the hash tries that hold their
 * children. Everything else is shared with the previous image. This has several benefits:
 *
 * <ul>
 *   <li>A snapshot is a reference to an image. It is taken instantly, can be written on any thread,
 *       and is never fuzzy.
 *   <li>The leader validates requests against the image that includes all outstanding changes, and
 *       takes each transaction's digest from that image too. A failed multi is rolled back by
 *       discarding an image.
 *   <li>A commit swaps one reference, so a reader never sees a partially applied multi.
 *   <li>A response can reference the znode itself, and the event loop encodes it later.
 * </ul>
 *
 * <p>Most znodes in a large tree are never modified after creation. For those, {@link
 * io.castellan.server.zk.tree.CompactZnode} stores only the fields that cannot be derived. Names
 * are stored as byte arrays instead of strings. A znode therefore needs much less heap than in
 * Apache ZooKeeper.
 *
 * <p>Rejected alternative: a single hash map keyed by full path, as in Apache ZooKeeper. It finds a
 * deep znode with one lookup instead of one per path segment, but it stores every path in full,
 * needs a separate set of child names, and has none of the benefits above. Mutating unshared trie
 * branches in place was also rejected: it saves only short-lived garbage and loses the guarantee
 * that an image never changes.
 *
 * <p>No code here recurses along a path, because a path can have half a million segments and would
 * overflow the stack.
 */
@NullMarked
package io.castellan.server.zk.tree;

import org.jspecify.annotations.NullMarked;
