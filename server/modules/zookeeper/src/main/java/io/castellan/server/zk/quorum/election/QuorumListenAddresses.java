package io.castellan.server.zk.quorum.election;

import io.castellan.server.config.ServerLine;
import java.net.InetSocketAddress;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.function.ToIntFunction;

/** Derives the addresses of a server's quorum and election ports from its {@code server.N} line. */
public final class QuorumListenAddresses {
  private QuorumListenAddresses() {}

  /**
   * Returns the addresses to bind. Host names stay unresolved, because a new container's name may
   * not resolve yet.
   *
   * @param localServer this server's line
   * @param port selects the port from each address
   * @param onAllInterfaces whether to bind the wildcard address ({@code quorumListenOnAllIPs})
   */
  public static Set<InetSocketAddress> toListen(
      ServerLine localServer, ToIntFunction<ServerLine.Address> port, boolean onAllInterfaces) {
    Set<InetSocketAddress> addresses = new LinkedHashSet<>();
    for (ServerLine.Address address : localServer.addresses()) {
      int number = port.applyAsInt(address);
      addresses.add(
          onAllInterfaces
              ? new InetSocketAddress(number)
              : InetSocketAddress.createUnresolved(address.host(), number));
    }
    return addresses;
  }

  static String format(InetSocketAddress address) {
    String host = address.getHostString();
    return (host.indexOf(':') >= 0 ? "[" + host + "]" : host) + ":" + address.getPort();
  }
}
