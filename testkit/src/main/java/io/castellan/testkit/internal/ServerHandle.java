package io.castellan.testkit.internal;

import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Future;
import org.jspecify.annotations.Nullable;

/**
 * One run of a node, from its start to its stop. Both class loaders share this interface, so its
 * methods use only the JDK's types.
 */
public interface ServerHandle {
  /** Starts the node. A broker in a cluster blocks until ZooKeeper has a quorum. */
  void start() throws Exception;

  /** Returns the ids of the live brokers, as this broker knows them. Empty without a controller. */
  Set<Integer> liveBrokers();

  /** Returns a topic's partition leaders as this broker knows them, with -1 for no leader. */
  List<Integer> leaders(String topic);

  /**
   * Asks the controller to create a topic.
   *
   * @return a future that completes when the topic is stored in ZooKeeper
   * @throws IllegalArgumentException if the topic is invalid or exists
   */
  Future<?> createTopic(
      String name, int partitions, int replicationFactor, Map<String, String> config);

  /**
   * Asks the controller to create {@code __consumer_offsets}.
   *
   * @return false if the broker's config does not allow it, which the broker logs
   */
  boolean createOffsetsTopic();

  /** Returns the fatal failure that has stopped the node, or null. */
  @Nullable Throwable failure();

  /** Shuts the node down cleanly, if it is running. */
  void stop();

  /** Stops the node without a clean shutdown, if it is running. */
  void kill();
}
