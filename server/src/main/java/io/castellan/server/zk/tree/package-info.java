/**
 * ZooKeeper's data tree: immutable tree images, the edits between them, ephemerals, watches, quotas
 * and the tree digest.
 *
 * <p>This package is pure logic, with no clock, I/O or threads. A {@link
 * io.castellan.server.zk.tree.ImmutableDataTree} is a persistent data structure. A change copies
 * only the znodes on the path from the root and a few trie branches of each one's children, and
 * shares everything else with the previous image. This has several benefits:
 *
 * <ul>
 *   <li>A snapshot is a reference to an image. It is taken instantly, can be written on any thread,
 *       and is exact although the format allows a fuzzy snapshot.
 *   <li>The leader validates requests against the image that includes all outstanding changes. The
 *       predicted digest therefore needs no second model of the tree, and a failed multi is rolled
 *       back by discarding an image.
 *   <li>A commit swaps one reference, so a reader never sees a partially applied multi.
 *   <li>A response can reference the znode itself, and the event loop encodes it later.
 * </ul>
 *
 * <p>Most znodes in a large tree are never modified after creation. {@link
 * io.castellan.server.zk.tree.CompactZnode} stores only those of their fields that cannot be
 * derived, and names are stored as byte arrays instead of strings, so a znode needs much less heap
 * than in Apache ZooKeeper.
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
