package io.castellan.server.ops.client;

import io.castellan.server.config.HostPort;
import io.castellan.server.config.ServerLine;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Finds the client addresses of an ensemble's members. */
final class EnsembleAddresses {
  private static final Set<String> WILDCARDS = Set.of("", "0.0.0.0", "::", "0:0:0:0:0:0:0:0");

  private EnsembleAddresses() {}

  /**
   * Maps the client address of each ZooKeeper ensemble member to its server id.
   *
   * <p>A {@code server.N} line may lack a client port. If that member is the only one on its host,
   * the port is taken from the connect string. If several members share the host, their ports
   * cannot be told apart, so the connect string's addresses are returned with null ids.
   *
   * @param configured the addresses of the connect string; at least one
   */
  static Map<HostPort, @Nullable Long> of(List<ServerLine> members, List<HostPort> configured) {
    Map<HostPort, @Nullable Long> ids = new LinkedHashMap<>();
    boolean isLocal = configured.stream().anyMatch(server -> isLoopback(server.host()));
    for (ServerLine member : members) {
      String host = host(member);
      if (WILDCARDS.contains(host) || (isLoopback(host) && !isLocal)) {
        // Skip this ensemble member. Connecting to a wildcard or loopback address would reach the
        // client's own machine instead.
        continue;
      }
      ServerLine.Client client = member.client();
      if (client != null) {
        boolean onQuorumHost = WILDCARDS.contains(client.host()) || isLoopback(client.host());
        ids.put(new HostPort(onQuorumHost ? host : client.host(), client.port()), member.id());
      } else if (members.stream().filter(other -> isSameHost(host(other), host)).count() == 1) {
        HostPort sameHost =
            configured.stream()
                .filter(server -> isSameHost(server.host(), host))
                .findFirst()
                .orElse(configured.get(0));
        ids.put(new HostPort(host, sameHost.port()), member.id());
      }
    }
    if (members.isEmpty() || ids.size() < members.size()) {
      for (HostPort server : configured) {
        if (ids.keySet().stream().noneMatch(known -> isSameAddress(known, server))) {
          ids.put(server, null);
        }
      }
    }
    // If the connect string lists the same server under another host name, prefer that name, which
    // is known to work.
    Map<HostPort, @Nullable Long> preferred = new LinkedHashMap<>();
    ids.forEach((address, id) ->
        preferred.put(
            configured.stream()
                .filter(server -> isSameAddress(server, address))
                .findFirst()
                .orElse(address),
            id));
    return preferred;
  }

  private static String host(ServerLine member) {
    return member.addresses().get(0).host();
  }

  private static boolean isSameAddress(HostPort a, HostPort b) {
    return a.port() == b.port() && isSameHost(a.host(), b.host());
  }

  private static boolean isSameHost(String a, String b) {
    return a.equalsIgnoreCase(b) || (isLoopback(a) && isLoopback(b));
  }

  private static boolean isLoopback(String host) {
    return host.equals("localhost") || host.equals("127.0.0.1");
  }
}
