package io.castellan.server.kafka.share.runtime;

import io.castellan.server.config.ShareGroupDeadLetterSettings;
import io.castellan.server.kafka.metadata.ClusterImage;
import io.castellan.server.kafka.metadata.TopicImage;
import io.castellan.server.logs.LogCluster;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Looks up, validates and creates dead-letter topics. Thread-safe. */
public final class DeadLetterTopicManager {
  private static final String DLQ_ENABLE_CONFIG = "errors.deadletterqueue.group.enable";

  /** The default of {@code message.max.bytes}. */
  private static final int MAX_BATCH_BYTES = 1_048_588;

  private final Supplier<ShareGroupDeadLetterSettings> brokerConfig;
  private final Supplier<ClusterImage> cluster;
  private final Consumer<String> creator;

  /**
   * Creates a manager for dead-letter topics.
   *
   * @param brokerConfig supplies the current broker config
   */
  public DeadLetterTopicManager(
      Supplier<ShareGroupDeadLetterSettings> brokerConfig,
      Supplier<ClusterImage> cluster,
      Consumer<String> creator) {
    this.brokerConfig = brokerConfig;
    this.cluster = cluster;
    this.creator = creator;
  }

  /**
   * Returns the metadata of the dead-letter topic with this name, or null if the topic does not
   * exist.
   */
  @Nullable TopicImage find(String name) {
    return cluster.get().topic(name);
  }

  /**
   * Returns the reason why a topic cannot serve as a dead-letter topic. Returns null if the topic
   * is usable or can be created automatically.
   */
  @Nullable String validate(String name, @Nullable TopicImage topic) {
    ShareGroupDeadLetterSettings config = brokerConfig.get();
    if (LogCluster.isPrivate(name)) {
      return "the topic belongs to the AMQP server";
    }
    if (!name.startsWith(config.prefix())) {
      return "the topic name does not start with the required prefix " + config.prefix();
    }
    if (topic == null) {
      return config.autoCreateTopics()
          ? null
          : "the topic does not exist and automatic creation is disabled";
    }
    return Boolean.parseBoolean(cluster.get().topicConfig(name).get(DLQ_ENABLE_CONFIG))
        ? null
        : DLQ_ENABLE_CONFIG + " is not set to true on the topic";
  }

  /** Returns the size of the largest batch that the topic accepts. */
  int maxBatchBytes(String name) {
    String limit = cluster.get().topicConfig(name).get("max.message.bytes");
    return limit == null ? MAX_BATCH_BYTES : Integer.parseInt(limit);
  }

  /** Requests the creation of a dead-letter topic. */
  void create(String name) {
    creator.accept(name);
  }
}
