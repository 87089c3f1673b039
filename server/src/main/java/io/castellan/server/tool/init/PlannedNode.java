package io.castellan.server.tool.init;

import io.castellan.server.config.ConfigException;
import io.castellan.server.config.HostPort;
import io.netty.util.NetUtil;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;

/**
 * A node's id and addresses.
 *
 * @param offset what it adds to each default port
 */
record PlannedNode(int id, String host, int offset) {
  enum Port {
    KAFKA(9092),
    CONTROLLER(9093),
    CONSOLE(8048),
    REGISTRY(8081),
    AMQP(5671),
    MANAGEMENT(15671),
    AMQP_TOOLS(25672),
    MQTT(8883),
    WEB_MQTT(15676),
    STOMP(61614),
    WEB_STOMP(15673);

    final int standard;

    Port(int standard) {
      this.standard = standard;
    }

    static Set<Port> used(boolean amqp, boolean mqtt, boolean stomp) {
      Set<Port> ports = EnumSet.range(KAFKA, amqp ? AMQP_TOOLS : REGISTRY);
      if (mqtt) {
        ports.addAll(List.of(MQTT, WEB_MQTT));
      }
      if (stomp) {
        ports.addAll(List.of(STOMP, WEB_STOMP));
      }
      return ports;
    }
  }

  /** The distance between the ports of two nodes on one machine. */
  private static final int STEP = 100;

  private static final String LABEL = "\\w([\\w-]{0,61}\\w)?";

  /** Plans the node after {@code others}, from a host that may name its Kafka port. */
  static PlannedNode next(String text, List<PlannedNode> others, int portOffset, Set<Port> used) {
    int id = others.stream().mapToInt(PlannedNode::id).max().orElse(0) + 1;
    PlannedNode given = parse(id, text);
    List<PlannedNode> neighbors = others.stream().filter(given::sharesMachine).toList();
    if (others.stream().anyMatch(other -> other.isLocal() != given.isLocal())) {
      throw new ConfigException(
          "%s and %s cannot reach each other, because one is a loopback address. Use names that every machine resolves"
              .formatted(others.get(0).host, given.host));
    }
    boolean hasPort = text.matches("(\\[.*]|[^:]*):[^:]*");
    PlannedNode node =
        hasPort ? given : new PlannedNode(id, given.host, portOffset + STEP * neighbors.size());
    for (int port : node.ports(used)) {
      if (port < 1024 || port > 65_535) {
        throw new ConfigException(
            "Node %s would need the port %s, which is not from 1024 to 65535. Change its port or --port-offset"
                .formatted(id, port));
      }
      for (PlannedNode other : neighbors) {
        if (other.ports(used).contains(port)) {
          throw new ConfigException(
              "Nodes %s and %s would both use the port %s of %s. Give them ports that are %s apart"
                  .formatted(other.id, id, port, node.host, STEP));
        }
      }
    }
    return node;
  }

  static PlannedNode parse(int id, String text) {
    HostPort address = HostPort.parse("Node " + id, text, Port.KAFKA.standard);
    String host = address.host().toLowerCase(Locale.ROOT);
    byte[] ip = host.contains("%") ? null : NetUtil.createByteArrayFromIpAddressString(host);
    boolean valid =
        ip == null
            ? host.length() <= 253
                && host.matches(LABEL + "(\\." + LABEL + ")*")
                && !host.matches("[\\d.]+")
            : !Arrays.equals(ip, new byte[ip.length]);
    if (!valid) {
      throw new ConfigException(
          text + " is not a host name or IP address that clients can connect to");
    }
    return new PlannedNode(
        id, ip == null ? host : NetUtil.bytesToIpAddress(ip), address.port() - Port.KAFKA.standard);
  }

  /** Returns the name of the node's directory. */
  String name() {
    return "node-" + id;
  }

  /** Returns the name for rabbitmqctl, which takes no colon. */
  String amqpName() {
    return name() + "@" + (host.contains(":") ? "localhost" : host);
  }

  boolean isLocal() {
    return host.matches("localhost|127\\.[\\d.]+|::1");
  }

  HostPort address(Port port) {
    return new HostPort(host, port.standard + offset);
  }

  /**
   * Has no host, which means every interface, unless the node is local. Behind NAT, a machine does
   * not have its name's address.
   */
  HostPort bound(Port port) {
    return new HostPort(isLocal() ? host : "", port.standard + offset);
  }

  String url(Port port) {
    return "https://" + address(port);
  }

  private boolean sharesMachine(PlannedNode other) {
    return host.equals(other.host) || (isLocal() && other.isLocal());
  }

  private List<Integer> ports(Set<Port> used) {
    return used.stream().map(port -> port.standard + offset).toList();
  }
}
