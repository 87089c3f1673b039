/**
 * A small asynchronous ZooKeeper client. It has one session over one connection at a time, to an
 * Apache or Castellan ensemble, over TCP or in process.
 *
 * <p>Callers use a {@link io.castellan.server.zkclient.ZkClient} with an executor (a lane). Every
 * result, watch event and session state change is delivered on that executor in the order in which
 * the server sent it. A caller that reads a node and sets a watch therefore sees the response
 * before the event, and never sees a session's response after it was notified that the session
 * expired.
 *
 * <p>Nothing is retried, by design: an operation that was in flight when the connection broke fails
 * with {@code CONNECTION_LOSS}. The server may or may not have applied it, and only the caller
 * knows how to find out (read the node, compare the owner). An operation that was not yet sent
 * waits for the next connection.
 *
 * <p>Futures were rejected as results. A callback that throws must stop its lane, and a future
 * would swallow the exception.
 */
@NullMarked
package io.castellan.server.zkclient;

import org.jspecify.annotations.NullMarked;
