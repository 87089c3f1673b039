package io.castellan.server;

import static java.util.Objects.requireNonNull;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.config.BrokerConfig;
import io.castellan.server.kafka.admin.AutoTopicCreationManager;
import io.castellan.server.kafka.admin.InvalidAdminRequestException;
import io.castellan.server.kafka.admin.TopicNames;
import io.castellan.server.kafka.admin.ValidatedNewTopic;
import io.castellan.server.kafka.broker.KafkaBroker;
import io.castellan.server.kafka.metadata.ClusterImage;
import io.castellan.server.lifecycle.EmbeddedModeFlag;
import io.castellan.server.startup.ServerConfig;
import io.netty.util.concurrent.GlobalEventExecutor;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Gives the test kit direct access to a {@link Node} that is embedded in a test's JVM (see {@link
 * EmbeddedModeFlag}). Calls bypass the network listeners, so they need no authentication or ACLs.
 * Thread-safe.
 *
 * <p>This class is internal. Applications use {@code castellan-testkit} or {@link Node}.
 */
public final class EmbeddedServer {
  private final Node node;
  private final @Nullable BrokerConfig brokerConfig;

  private EmbeddedServer(Node node, @Nullable BrokerConfig brokerConfig) {
    this.node = node;
    this.brokerConfig = brokerConfig;
  }

  /** Starts a node, as {@link Node#start} does. */
  public static EmbeddedServer start(ServerConfig config) throws Exception {
    EmbeddedModeFlag.enable();
    try {
      return new EmbeddedServer(Node.startEmbedded(config), config.broker());
    } catch (Exception e) {
      endGlobalExecutorThread();
      throw e;
    }
  }

  /** Returns the broker's view of the cluster, or null if no broker is running. */
  public @Nullable ClusterImage clusterImage() {
    KafkaBroker broker = node.broker();
    return broker == null ? null : broker.lifecycle().metadataCache().image();
  }

  /**
   * Validates a topic as CreateTopics does, and hands it to the controller.
   *
   * @throws IllegalArgumentException if the topic is invalid or exists
   */
  public CompletableFuture<ErrorCode> createTopic(
      String name, int partitions, int replicationFactor, Map<String, String> config) {
    KafkaBroker broker = requireNonNull(node.broker(), "The broker is not running");
    ValidatedNewTopic topic;
    try {
      topic =
          ValidatedNewTopic.validate(
              new ValidatedNewTopic.Spec(
                  name, partitions, replicationFactor, Map.of(), new HashMap<>(config)),
              broker.lifecycle().metadataCache().image(),
              requireNonNull(brokerConfig));
    } catch (InvalidAdminRequestException e) {
      throw new IllegalArgumentException(
          "Cannot create topic " + name + ": " + e.error().message(), e);
    }
    CompletableFuture<ErrorCode> written = new CompletableFuture<>();
    broker
        .lifecycle()
        .store()
        .topics()
        .createTopic(name, topic.replicas(), topic.config(), written::complete);
    return written;
  }

  /**
   * Starts creating {@code __consumer_offsets}, as the first FindCoordinator request would.
   *
   * @return false if it cannot be created, for example with too few brokers; the reason is logged
   */
  public boolean createOffsetsTopic() {
    var lifecycle = requireNonNull(node.broker(), "The broker is not running").lifecycle();
    AutoTopicCreationManager autoCreation =
        new AutoTopicCreationManager(
            lifecycle.metadataCache(), lifecycle.store().topics(), requireNonNull(brokerConfig));
    return autoCreation.create(TopicNames.CONSUMER_OFFSETS) == ErrorCode.LEADER_NOT_AVAILABLE;
  }

  /** Returns the fatal failure that is stopping or has stopped the node, or null. */
  public @Nullable Throwable failure() {
    return node.fatalFailure();
  }

  /** Shuts the node down cleanly. */
  public void stop() {
    node.close();
    endGlobalExecutorThread();
  }

  /** Stops the node without a clean shutdown; see {@link KafkaBroker#markKilled}. */
  public void kill() {
    node.kill();
    endGlobalExecutorThread();
  }

  /**
   * Stops the thread of Netty's GlobalEventExecutor, which would otherwise stay alive for a second
   * after shutdown. The interrupted thread exits as soon as its queue is empty. Netty starts a new
   * thread for the next task.
   */
  private static void endGlobalExecutorThread() {
    GlobalEventExecutor executor = GlobalEventExecutor.INSTANCE;
    try {
      // Interrupt Netty's executor thread repeatedly until it exits. A single interrupt is not
      // enough if another task is submitted just afterwards.
      for (int attempt = 0; attempt < 100; attempt++) {
        executor.execute(() -> Thread.currentThread().interrupt());
        if (executor.awaitInactivity(10, TimeUnit.MILLISECONDS)) {
          return;
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
