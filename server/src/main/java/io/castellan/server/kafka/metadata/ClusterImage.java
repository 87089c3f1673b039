package io.castellan.server.kafka.metadata;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.kafka.zk.data.ConfigEntityNameSanitizer;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * An immutable snapshot of the cluster metadata known to a broker. An event loop takes one image
 * and serves a whole request from it.
 */
public final class ClusterImage {
  private final String clusterId;
  private final int controllerId;
  private final SortedMap<Integer, BrokerImage> brokers;
  private final Map<String, TopicImage> topics;
  private final Map<Uuid, String> topicNames;
  private final Map<String, Map<String, String>> topicConfigs;
  private final Map<String, Map<String, String>> brokerConfigs;
  private final Map<String, Map<String, String>> userConfigs;
  private final Map<String, Map<String, String>> entityConfigs;
  private final FinalizedFeatures features;

  private ClusterImage(
      String clusterId,
      int controllerId,
      SortedMap<Integer, BrokerImage> brokers,
      Map<String, TopicImage> topics,
      Map<Uuid, String> topicNames,
      Map<String, Map<String, String>> topicConfigs,
      Map<String, Map<String, String>> brokerConfigs,
      Map<String, Map<String, String>> userConfigs,
      Map<String, Map<String, String>> entityConfigs,
      FinalizedFeatures features) {
    this.clusterId = clusterId;
    this.controllerId = controllerId;
    this.brokers = brokers;
    this.topics = topics;
    this.topicNames = topicNames;
    this.topicConfigs = topicConfigs;
    this.brokerConfigs = brokerConfigs;
    this.userConfigs = userConfigs;
    this.entityConfigs = entityConfigs;
    this.features = features;
  }

  /** Returns an image that contains only the cluster ID. */
  public static ClusterImage empty(String clusterId) {
    return new ClusterImage(
        clusterId,
        PartitionImage.NO_LEADER,
        Collections.emptySortedMap(),
        Map.of(),
        Map.of(),
        Map.of(),
        Map.of(),
        Map.of(),
        Map.of(),
        FinalizedFeatures.UNKNOWN);
  }

  public String clusterId() {
    return clusterId;
  }

  /** Returns the controller's broker ID, or -1. */
  public int controllerId() {
    return controllerId;
  }

  /** Returns the live brokers by ID. The same map instance is returned until a broker changes. */
  public SortedMap<Integer, BrokerImage> brokers() {
    return brokers;
  }

  /** Returns the live broker with this ID, or null. */
  public @Nullable BrokerImage broker(int id) {
    return brokers.get(id);
  }

  /**
   * Returns all topics by name, unordered. The same map instance is returned until a topic changes.
   */
  public Map<String, TopicImage> topics() {
    return topics;
  }

  /** Returns the topic with this name, or null. */
  public @Nullable TopicImage topic(String name) {
    return topics.get(name);
  }

  /** Returns the topic with this ID, or null. */
  public @Nullable TopicImage topic(Uuid id) {
    String name = topicNames.get(id);
    return name == null ? null : topics.get(name);
  }

  /** Returns the partition, or null if it is unknown. */
  public @Nullable PartitionImage partition(String topic, int partition) {
    TopicImage topicImage = topics.get(topic);
    return topicImage == null ? null : topicImage.partition(partition);
  }

  /**
   * Returns the config overrides of all topics that have any. The same map instance is returned
   * until one changes.
   */
  public Map<String, Map<String, String>> topicConfigs() {
    return topicConfigs;
  }

  /** Returns a topic's config overrides, which may be empty. */
  public Map<String, String> topicConfig(String topic) {
    return topicConfigs.getOrDefault(topic, Map.of());
  }

  /**
   * Returns a broker's dynamic config, which may be empty.
   *
   * @param brokerId the broker ID, or {@code <default>} for the cluster-wide default
   */
  public Map<String, String> brokerConfig(String brokerId) {
    return brokerConfigs.getOrDefault(brokerId, Map.of());
  }

  /** Returns the configs of all users that have one, by user name. */
  public Map<String, Map<String, String>> userConfigs() {
    return userConfigs;
  }

  /**
   * Returns the configs of clients, user-client pairs, IP addresses, groups and client metrics, by
   * their path under {@code /config}, such as {@code groups/g}.
   */
  public Map<String, Map<String, String>> entityConfigs() {
    return entityConfigs;
  }

  /** Returns a group's config overrides, which may be empty. */
  public Map<String, String> groupConfig(String group) {
    return entityConfigs.getOrDefault(
        "groups/" + ConfigEntityNameSanitizer.sanitize(group), Map.of());
  }

  /** Returns the finalized features. */
  public FinalizedFeatures features() {
    return features;
  }

  /** Returns a new image with the delta applied. */
  public ClusterImage apply(ClusterMetadataDelta delta) {
    Map<String, TopicImage> newTopics = topics;
    Map<Uuid, String> newTopicNames = topicNames;
    if (!delta.topics().isEmpty() || !delta.removedTopics().isEmpty()) {
      newTopics = new HashMap<>(topics);
      newTopicNames = new HashMap<>(topicNames);
      for (String removed : delta.removedTopics()) {
        removeTopicId(newTopicNames, newTopics.remove(removed));
      }
      for (TopicImage topic : delta.topics().values()) {
        removeTopicId(newTopicNames, newTopics.put(topic.name(), topic));
        if (!topic.id().isZero()) {
          newTopicNames.put(topic.id(), topic.name());
        }
      }
    }
    SortedMap<Integer, BrokerImage> newBrokers = delta.brokers();
    Integer newController = delta.controllerId();
    return new ClusterImage(
        clusterId,
        newController == null ? controllerId : newController,
        newBrokers == null || newBrokers.equals(brokers)
            ? brokers
            : Collections.unmodifiableSortedMap(new TreeMap<>(newBrokers)),
        newTopics,
        newTopicNames,
        merge(topicConfigs, delta.topicConfigs()),
        merge(brokerConfigs, delta.brokerConfigs()),
        merge(userConfigs, delta.userConfigs()),
        merge(entityConfigs, delta.entityConfigs()),
        delta.features() == null ? features : delta.features());
  }

  private static void removeTopicId(Map<Uuid, String> names, @Nullable TopicImage before) {
    if (before != null) {
      names.remove(before.id());
    }
  }

  /** Applies config changes and drops entities whose config is now empty. */
  private static Map<String, Map<String, String>> merge(
      Map<String, Map<String, String>> before, Map<String, Map<String, String>> changes) {
    if (changes.isEmpty()) {
      return before;
    }
    Map<String, Map<String, String>> merged = new HashMap<>(before);
    changes.forEach(
        (entity, config) -> {
          if (config.isEmpty()) {
            merged.remove(entity);
          } else {
            merged.put(entity, Map.copyOf(config));
          }
        });
    return merged;
  }
}
