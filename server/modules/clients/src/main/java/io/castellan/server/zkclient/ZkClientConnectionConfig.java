package io.castellan.server.zkclient;

import io.castellan.server.net.ChannelSecurityInitializer;
import io.castellan.server.net.NettyTransport;
import io.netty.channel.Channel;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.local.LocalAddress;
import io.netty.channel.local.LocalChannel;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/**
 * The addresses of a client's ZooKeeper servers, and the Netty transport used to connect to them.
 *
 * @param eventLoops the event loop group, from which the client takes one event loop
 * @param channel the channel class, which must match the event loops
 * @param addresses the servers, tried in turn
 * @param description the servers as text, for log lines
 * @param security adds the security handlers, such as TLS, at the start of each TCP connection's
 *     pipeline
 */
public record ZkClientConnectionConfig(
    EventLoopGroup eventLoops,
    Class<? extends Channel> channel,
    List<SocketAddress> addresses,
    String description,
    ChannelSecurityInitializer security) {

  /** Makes a defensive copy of the addresses. */
  public ZkClientConnectionConfig {
    addresses = List.copyOf(addresses);
  }

  /**
   * Returns the config for connecting to the given servers over TCP. The servers are shuffled, so
   * that clients spread over the ensemble. Unresolved host names are resolved again for every
   * connection.
   */
  public static ZkClientConnectionConfig tcp(
      NettyTransport transport, List<InetSocketAddress> servers) {
    List<SocketAddress> addresses = new ArrayList<>(servers);
    Collections.shuffle(addresses);
    StringBuilder description = new StringBuilder();
    for (InetSocketAddress server : servers) {
      description.append(description.isEmpty() ? "" : ",");
      description.append(server.getHostString()).append(':').append(server.getPort());
    }
    return new ZkClientConnectionConfig(
        transport.eventLoops(),
        transport.clientChannel(),
        addresses,
        description.toString(),
        transport.security());
  }

  /**
   * Returns the config for connecting to a ZooKeeper server that runs in this process.
   *
   * @param eventLoops event loops for Netty's local transport
   * @param address the server's local address
   */
  public static ZkClientConnectionConfig inProcess(
      EventLoopGroup eventLoops, LocalAddress address) {
    return new ZkClientConnectionConfig(
        eventLoops,
        LocalChannel.class,
        List.of(address),
        address.toString(),
        ChannelSecurityInitializer.NONE);
  }
}
