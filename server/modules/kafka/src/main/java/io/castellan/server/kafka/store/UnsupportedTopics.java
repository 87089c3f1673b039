package io.castellan.server.kafka.store;

import io.castellan.server.config.TopicTiering;
import io.castellan.server.kafka.common.BrokerClusterJoinException;
import io.castellan.server.kafka.metadata.ClusterImage;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Knows the topics whose logs this broker must not touch: those whose config cannot be read and, on
 * a broker without tiered storage (KIP-405), those that are tiered. Thread-safe.
 *
 * <p>The log of a tiered topic starts before its first local segment. Opening it as a local log
 * would raise the log start offset and drop leader epochs, and the next leader would delete the
 * remote segments that these described.
 *
 * <p>{@code remote.storage.enable=true} alone does not prove that a topic is tiered, because
 * earlier releases, and Apache Kafka before 3.6, stored the key and ignored it. A topic that has it
 * at startup is served as long as nothing shows that the cluster uses tiered storage.
 */
public final class UnsupportedTopics {
  private static final Logger log = LoggerFactory.getLogger(UnsupportedTopics.class);

  /** A broker creates this topic before it uploads the first segment. */
  public static final String METADATA_TOPIC = "__remote_log_metadata";

  private final @Nullable String tieringOff;

  private final Set<String> enabledAtStartup = ConcurrentHashMap.newKeySet();
  private final Set<String> neverTiered = ConcurrentHashMap.newKeySet();

  /** The reason for each topic whose config could not be read at startup. */
  private final Map<String, String> unreadable = new ConcurrentHashMap<>();

  /** Creates the list of a broker, given why it has no tiered storage, or null if it has. */
  public UnsupportedTopics(@Nullable String tieringOff) {
    this.tieringOff = tieringOff;
  }

  /** Returns whether a topic's config overrides turn tiered storage on. */
  public static boolean enablesTiering(Map<String, String> config) {
    return Boolean.parseBoolean(config.getOrDefault(TopicTiering.KEY, "").trim());
  }

  /**
   * Reads the topic configs. Must complete before any log is opened.
   *
   * @param hasTraces tells whether this broker's files or config show that a topic may have been
   *     tiered; called only for topics that enable tiering
   * @return a future that fails with {@link BrokerClusterJoinException} if the configs cannot be
   *     listed
   */
  public CompletableFuture<Void> load(ConfigStore configs, Predicate<String> hasTraces) {
    return configs
        .readTopicConfigs(this::onRead, this::onUnreadable)
        .thenAccept(topics -> {
          if (tieringOff != null && !topics.contains(METADATA_TOPIC)) {
            enabledAtStartup.stream().filter(hasTraces.negate()).forEach(this::serveAsLocal);
          }
        });
  }

  private void onRead(String topic, Map<String, String> config) {
    if (enablesTiering(config)) {
      enabledAtStartup.add(topic);
    }
  }

  private void onUnreadable(String topic, String problem) {
    unreadable.put(
        topic,
        "the topic's config cannot be read ("
            + problem
            + "), and the broker's default retention could delete its records. Fix the znode and"
            + " restart the broker");
  }

  private void serveAsLocal(String topic) {
    neverTiered.add(topic);
    log.warn(
        "A topic sets {}=true, but the cluster shows no sign of tiered storage, so all its records"
            + " stay on local disks. Remove the key from the topic's config topic={}",
        TopicTiering.KEY,
        topic);
  }

  /** Returns why a topic's logs must not be opened at startup, or null if they may be. */
  public @Nullable String refusalAtStartup(String topic) {
    return refusal(topic, configAtStartup(topic));
  }

  /** Returns the overrides that decide how a topic's logs are opened at startup. */
  public Map<String, String> configAtStartup(String topic) {
    return enabledAtStartup.contains(topic)
        ? Map.of(TopicTiering.KEY, "true", "cleanup.policy", "delete")
        : Map.of();
  }

  /**
   * Returns why a topic must not be served, or null if it may be.
   *
   * @param config the topic's overrides, which are empty if they cannot be read
   */
  public @Nullable String refusal(String topic, Map<String, String> config) {
    if (isTiered(topic, config)) {
      return "the topic uses tiered storage (remote.storage.enable=true), but this broker does not: "
          + tieringOff
          + ". Turn it on, or keep the topic's replicas on brokers that have it";
    }
    return config.isEmpty() ? unreadable.get(topic) : null;
  }

  /**
   * Returns whether a topic with these overrides may have remote segments that are out of reach.
   */
  public boolean isTiered(String topic, Map<String, String> config) {
    return tieringOff != null && enablesTiering(config) && !neverTiered.contains(topic);
  }

  /**
   * Updates what was read at startup after the cluster metadata has changed.
   *
   * @param onTiered receives each topic that has just become tiered, with its overrides
   */
  public void onImage(
      ClusterImage before, ClusterImage after, BiConsumer<String, Map<String, String>> onTiered) {
    // What held at startup does not hold for a topic that is created, or tiered, anew.
    unreadable
        .keySet()
        .removeIf(topic -> before.topic(topic) != null && after.topic(topic) == null);
    neverTiered.removeIf(topic ->
        enablesTiering(before.topicConfig(topic)) && !enablesTiering(after.topicConfig(topic)));
    if (after.topic(METADATA_TOPIC) != null) {
      for (String topic : List.copyOf(neverTiered)) {
        neverTiered.remove(topic);
        onTiered.accept(topic, after.topicConfig(topic));
      }
    }
  }
}
