package io.castellan.server.net;

import io.netty.channel.ChannelHandler;

/**
 * A port that carries all three of ZooKeeper's protocols, for a server that binds no port of its
 * own. The port's owner encrypts and authenticates each connection before the server sees it.
 * Thread-safe.
 */
public interface SharedPort {
  /** The protocols that share the port. */
  enum Protocol {
    CLIENT,
    QUORUM,
    ELECTION
  }

  /**
   * Passes the accepted connections of a protocol to the server from now on.
   *
   * @param initializer completes the pipeline of each connection
   */
  void serve(Protocol protocol, ChannelHandler initializer);

  /** Returns the initializer for connections with this protocol to another server's shared port. */
  ChannelSecurityInitializer connecting(Protocol protocol);
}
