/**
 * A small asynchronous ZooKeeper client. It connects to an Apache ZooKeeper or Castellan ensemble,
 * over TCP or in process. It has one session and one connection at a time.
 *
 * <p>Each {@link io.castellan.server.zkclient.ZkClient} has an executor (a lane). Results, watch
 * events and session state changes are delivered on that executor, in the order in which the server
 * sent them. A read's response therefore arrives before any event from the watch that it set. No
 * response from a session arrives after that session's expiry notification.
 *
 * <p>The client never retries. An operation that is in flight when the connection breaks fails with
 * {@code CONNECTION_LOSS}. Only the caller knows how to check whether the server applied it, for
 * example by reading the node. An operation that was not yet sent waits for the next connection.
 *
 * <p>Results are passed to callbacks instead of futures. An exception from a callback must stop the
 * lane, and a future would swallow it.
 */
@NullMarked
package io.castellan.server.zkclient;

import org.jspecify.annotations.NullMarked;
