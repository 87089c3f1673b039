/**
 * Bounds the heap that clients can fill with lasting state, such as groups, topics and znodes.
 *
 * <p>Sizes are estimates that the owners of the state keep as it changes. The collector's own
 * figures were rejected: they include garbage until a full collection, and do not say which kind of
 * state to stop.
 *
 * <p>Only the server that decides on a request asks for room. State that is replicated or loaded
 * from disk is always counted and never refused, so replicas stay identical.
 */
@NullMarked
package io.castellan.server.heap;

import org.jspecify.annotations.NullMarked;
