package io.castellan.server.ops;

import io.castellan.server.config.HostPort;
import io.castellan.server.health.HealthSource;
import io.castellan.server.heap.StateBudget;
import io.castellan.server.http.HttpApi;
import io.castellan.server.metrics.ServerMetricsReader;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * What operations need to know about the servers in their own process. The console starts before
 * them, so the results change over time. Any thread may call these methods, and none may block.
 */
public interface LocalServerStatusProvider {
  /** For a command or a standalone console, whose process has no servers. */
  LocalServerStatusProvider NONE = new LocalServerStatusProvider() {};

  default HealthSource nodeHealth() {
    return HealthSource.HEALTHY;
  }

  /** Returns whether the local broker is running and knows of no topic in its cluster. */
  default boolean isClusterEmpty() {
    return false;
  }

  /** Returns the ACLs that the local broker applies, or null if no local broker is running. */
  default @Nullable List<KafkaAcl> kafkaAcls() {
    return null;
  }

  /** Returns the principals in the local broker's {@code super.users}. */
  default Set<String> superUsers() {
    return Set.of();
  }

  /**
   * Returns the budget for the state that clients create, or null if no server is in this process.
   */
  default @Nullable StateBudget stateBudget() {
    return null;
  }

  /** Returns why the local broker cannot use remote storage or its metadata topic, or null. */
  default @Nullable String tieringProblem() {
    return null;
  }

  /** Returns a partition's size in remote storage, or null if the local broker does not know it. */
  default @Nullable Long remoteBytes(String topic, int partition) {
    return null;
  }

  /** Returns the name by which operators know this node, such as {@code broker 1}. */
  default String nodeName() {
    return "this node";
  }

  /** Returns the metrics of the servers that are running. */
  default List<ServerMetricsReader> metrics() {
    return List.of();
  }

  /** Returns the addresses of a listener of the local broker; none while it is not running. */
  default List<HostPort> brokerAddresses(String listenerName) {
    return List.of();
  }

  /** Returns the management API of the local AMQP server, or null if this node has none. */
  default @Nullable HttpApi managementApi() {
    return null;
  }

  /** Returns the API of this node's schema registry, or null if it has none. */
  default @Nullable HttpApi schemaRegistry() {
    return null;
  }

  /** Returns the name that this node's config gives the schema registry's topic, or null. */
  default @Nullable String registryTopic() {
    return null;
  }

  /** Returns whether a stream or a queue uses a topic, or null if no AMQP server runs here. */
  default @Nullable Boolean isAmqpTopic(String topic) {
    return null;
  }

  /** Returns whether this node is configured with a ZooKeeper server or as a controller. */
  default boolean hasZooKeeper() {
    return false;
  }

  /** Returns the bound addresses of the local ZooKeeper server; none while it is not running. */
  default List<InetSocketAddress> zooKeeperListeners() {
    return List.of();
  }

  /**
   * Runs a four-letter word on the local ZooKeeper server, regardless of its whitelist and of any
   * ACL. Returns null while no server is running.
   */
  default @Nullable CompletableFuture<String> inspectZooKeeper(String word) {
    return null;
  }

  /** Returns the client address of the local ZooKeeper server; none while it is not running. */
  default List<HostPort> zooKeeperAddresses() {
    return List.of();
  }
}
