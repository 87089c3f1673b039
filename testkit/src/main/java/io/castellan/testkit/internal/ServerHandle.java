package io.castellan.testkit.internal;

import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Future;
import org.jspecify.annotations.Nullable;

/**
 * A handle to an embedded server, valid from one start until the next stop. Its methods use only
 * JDK types, because the application's class loader and the server's class loader share this
 * interface.
 */
public interface ServerHandle {
  /** Starts the node. A broker in a cluster blocks until there is a quorum. */
  void start() throws Exception;

  /**
   * Returns the ids of the brokers that this broker considers alive. The set is empty if the
   * cluster has no controller.
   */
  Set<Integer> liveBrokers();

  /** Returns a topic's partition leaders as this broker knows them, with -1 for no leader. */
  List<Integer> leaders(String topic);

  /**
   * Asks the controller to create a topic.
   *
   * @return a future that completes when the topic is stored
   * @throws IllegalArgumentException if the topic is invalid or exists
   */
  Future<?> createTopic(
      String name, int partitions, int replicationFactor, Map<String, String> config);

  /**
   * Asks the controller to create {@code __consumer_offsets}.
   *
   * @return false if the topic cannot be created with the broker's config, in which case the broker
   *     logs the reason
   */
  boolean createOffsetsTopic();

  /** Returns the fatal failure that has stopped the node, or null. */
  @Nullable Throwable failure();

  /** Shuts the node down cleanly, if it is running. */
  void stop();

  /** Stops the node without a clean shutdown, if it is running. */
  void kill();
}
