package io.castellan.server.net;

import io.netty.channel.ChannelHandler;

/**
 * One port that carries ZooKeeper's client, quorum and election protocols, for an embedded
 * ZooKeeper server that binds no ports itself. The component that binds the port handles encryption
 * and authentication before passing a connection to the server. Thread-safe.
 */
public interface MultiplexedZooKeeperPort {
  /** The ZooKeeper protocols that are multiplexed on the same port. */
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
   * Returns the channel initializer for an outgoing connection to another server's multiplexed
   * ZooKeeper port. The initializer secures the connection and announces which protocol it will
   * use.
   */
  ChannelSecurityInitializer connecting(Protocol protocol);
}
