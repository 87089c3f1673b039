package io.castellan.server.kafka.network;

import io.castellan.server.auth.Principal;
import java.net.InetSocketAddress;

/**
 * The origin and principal of a client connection.
 *
 * @param listenerName the listener that accepted the connection, such as {@code PLAINTEXT}
 * @param clientHost the address as group coordinators show and store it, such as {@code /10.1.2.3}
 * @param principal the principal as authenticated so far
 */
public record KafkaConnectionIdentity(
    String listenerName, InetSocketAddress remoteAddress, String clientHost, Principal principal) {

  /** Creates the identity of a connection, deriving {@code clientHost} from the remote address. */
  public KafkaConnectionIdentity(
      String listenerName, InetSocketAddress remoteAddress, Principal principal) {
    this(listenerName, remoteAddress, "/" + hostAddress(remoteAddress), principal);
  }

  /** Returns a copy with the authenticated principal. */
  public KafkaConnectionIdentity withPrincipal(Principal authenticated) {
    return new KafkaConnectionIdentity(listenerName, remoteAddress, clientHost, authenticated);
  }

  /** Returns the remote address for log lines, such as {@code 10.1.2.3:51234}. */
  public String peer() {
    return host() + ":" + remoteAddress.getPort();
  }

  /** Returns the remote address without the port, such as {@code 10.1.2.3}. */
  public String host() {
    return clientHost.substring(1);
  }

  private static String hostAddress(InetSocketAddress address) {
    return address.isUnresolved() ? address.getHostString() : address.getAddress().getHostAddress();
  }
}
