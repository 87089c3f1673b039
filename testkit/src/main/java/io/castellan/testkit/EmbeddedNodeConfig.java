package io.castellan.testkit;

import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The complete config of one embedded node, which stays the same across restarts.
 *
 * @param clientPort the port of ZooKeeper, or in KRaft mode of the controller
 * @param zooCfg empty in KRaft mode
 * @param zooKeeperProperties the config that ZooKeeper reads only from system properties
 * @param broker the broker's config; empty if the node runs only ZooKeeper
 * @param listeners maps each Kafka listener's name to its {@code host:port}, in config order
 * @param amqp the addresses of the AMQP server, or null if it is off
 */
record EmbeddedNodeConfig(
    int id,
    Path directory,
    int clientPort,
    Map<String, String> zooCfg,
    Map<String, String> zooKeeperProperties,
    Map<String, String> broker,
    Map<String, String> listeners,
    @Nullable EmbeddedAmqp amqp) {
  static final String HOST = "127.0.0.1";
  static final String REGISTRY_LISTENER = "castellan.schema.registry.listener";

  // Uses 127.0.0.1 explicitly, because the servers listen there and the JVM's default loopback
  // address may be ::1.
  @SuppressWarnings("AddressSelection")
  static InetSocketAddress address(int port) {
    return new InetSocketAddress(HOST, port);
  }
}
