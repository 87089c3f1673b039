package io.castellan.server.zk.request;

import io.castellan.zk.protocol.jute.JuteReader;

/**
 * Handles one ZooKeeper operation. Handlers are stateless and shared by all connections.
 *
 * @param <R> the operation's request record
 */
public sealed interface ZkRequestHandler<R> permits ZkReadRequestHandler, ZkWriteRequestHandler {
  /**
   * Decodes a request body. Called on an event loop.
   *
   * @throws io.castellan.zk.protocol.jute.JuteException if the body is malformed
   */
  R decode(JuteReader reader);

  /** Returns the operation's abbreviated name in the output of {@code cons}. */
  String shortName();
}
