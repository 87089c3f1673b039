package io.castellan.server.zk.metrics.jmx;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import javax.management.MalformedObjectNameException;
import javax.management.ObjectName;

/**
 * Builds the MBean object names of one server in Apache ZooKeeper's format, which has one key
 * ({@code name0}, {@code name1}, ...) for each segment of the MBean's path.
 *
 * @param path the path of the server's own MBean, such as {@code StandaloneServer_port2181}
 */
record ZkMBeanNames(List<String> path) {
  private static final String DOMAIN = "org.apache.ZooKeeperService";

  static ZkMBeanNames standalone(int clientPort) {
    return new ZkMBeanNames(List.of("StandaloneServer_port" + clientPort));
  }

  /**
   * Returns the MBean name builder for an ensemble member.
   *
   * @param role the member's role, such as {@code leader}; a LOOKING member serves no clients and
   *     has no server MBean
   */
  static ZkMBeanNames member(long id, String role) {
    String title = role.substring(0, 1).toUpperCase(Locale.ROOT) + role.substring(1);
    return new ZkMBeanNames(List.of("ReplicatedServer_id" + id, "replica." + id, title));
  }

  /** Returns the MBean name builder for the quorum MBean of the server with the given id. */
  static ZkMBeanNames quorum(long id) {
    return new ZkMBeanNames(List.of("ReplicatedServer_id" + id));
  }

  /** Returns the name of a peer's MBean under the quorum MBean. */
  ObjectName replica(long id) {
    return child("replica." + id);
  }

  /**
   * Returns the name of a learner's MBean under the leader's MBean.
   *
   * @param peer the learner's address as {@code /address:port}
   */
  ObjectName learner(String peer, long id) {
    return child(
        "Learner_Connections",
        ObjectName.quote(peer.substring(peer.indexOf('/') + 1)),
        ObjectName.quote("id:" + id));
  }

  ObjectName server() {
    return child();
  }

  ObjectName tree() {
    return child("InMemoryDataTree");
  }

  /**
   * Returns the name of a client connection's MBean.
   *
   * @param peer the client's address as {@code /address:port}; an IPv6 address is quoted because it
   *     contains colons
   */
  ObjectName connection(String peer, long sessionId) {
    String address = peer.substring(1, Math.max(1, peer.lastIndexOf(':')));
    if (address.startsWith("[")) {
      address = address.substring(1, address.length() - 1);
    }
    return child(
        "Connections",
        address.indexOf(':') < 0 ? address : ObjectName.quote(address),
        "0x" + Long.toHexString(sessionId));
  }

  private ObjectName child(String... suffix) {
    List<String> segments = new ArrayList<>(path);
    segments.addAll(List.of(suffix));
    StringBuilder text = new StringBuilder(DOMAIN);
    for (int i = 0; i < segments.size(); i++) {
      text.append(i == 0 ? ':' : ',').append("name").append(i).append('=').append(segments.get(i));
    }
    try {
      return ObjectName.getInstance(text.toString());
    } catch (MalformedObjectNameException e) {
      throw new IllegalArgumentException(text.toString(), e);
    }
  }
}
