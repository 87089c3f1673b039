package io.castellan.server.net;

import io.netty.channel.ChannelHandler;

/**
 * One port that carries ZooKeeper's client, quorum and election protocols, for an embedded
 * ZooKeeper server that binds no ports itself. The component that binds the port handles encryption
 * and authentication before passing a connection to the server. Thread-safe.
 */
public interface MultiplexedZooKeeperPort {
  /** The protocols that share the port. */
  enum Protocol {
    CLIENT,
    QUORUM,
    ELECTION
  }

  /**
   * Starts passing accepted connections that use the given protocol to the ZooKeeper server.
   *
   * @param initializer completes the pipeline of each connection
   */
  void serve(Protocol protocol, ChannelHandler initializer);

  /**
   * Returns the security initializer for outgoing connections that use the given protocol on
   * another server's shared port.
   */
  ChannelSecurityInitializer connecting(Protocol protocol);
}
