package io.castellan.server.kafka.metadata;

import static java.util.Objects.requireNonNullElse;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.metadata.Feature;
import io.castellan.kafka.protocol.metadata.MetadataVersion;
import io.castellan.server.config.BalanceKeys;
import io.castellan.server.config.dynamic.ConfigEntity;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * An immutable snapshot of the cluster metadata known to a broker. An event loop takes one image
 * and serves a whole request from it.
 */
public final class ClusterImage {
  private final String clusterId;
  private final int controllerId;
  private final SortedMap<Integer, BrokerImage> brokers;
  private final InactiveBrokers inactiveBrokers;
  private final TopicsImage topics;
  private final ShardedImmutableMap<String, Map<String, String>> topicConfigs;
  private final ShardedImmutableMap<String, Map<String, String>> brokerConfigs;
  private final ShardedImmutableMap<String, Map<String, String>> userConfigs;
  private final ShardedImmutableMap<ConfigEntity, Map<String, String>> entityConfigs;
  private final FinalizedFeatures features;

  private ClusterImage(
      String clusterId,
      int controllerId,
      SortedMap<Integer, BrokerImage> brokers,
      InactiveBrokers inactiveBrokers,
      TopicsImage topics,
      ShardedImmutableMap<String, Map<String, String>> topicConfigs,
      ShardedImmutableMap<String, Map<String, String>> brokerConfigs,
      ShardedImmutableMap<String, Map<String, String>> userConfigs,
      ShardedImmutableMap<ConfigEntity, Map<String, String>> entityConfigs,
      FinalizedFeatures features) {
    this.clusterId = clusterId;
    this.controllerId = controllerId;
    this.brokers = brokers;
    this.inactiveBrokers = inactiveBrokers;
    this.topics = topics;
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
        InactiveBrokers.NONE,
        TopicsImage.empty(),
        ShardedImmutableMap.empty(),
        ShardedImmutableMap.empty(),
        ShardedImmutableMap.empty(),
        ShardedImmutableMap.empty(),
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

  public InactiveBrokers inactiveBrokers() {
    return inactiveBrokers;
  }

  /** Returns whether the metadata comes from a KRaft metadata log. */
  public boolean isKraft() {
    return features.levels().containsKey(MetadataVersion.FEATURE_NAME);
  }

  /** Returns whether the cluster has a {@code metadata.version} of Apache Kafka 4. */
  public boolean isKafka4() {
    return features.levels().getOrDefault(MetadataVersion.FEATURE_NAME, 0)
        >= MetadataVersion.V4_0_IV0.level();
  }

  /** Returns the live broker with this ID, or null. */
  public @Nullable BrokerImage broker(int id) {
    return brokers.get(id);
  }

  /**
   * Returns all topics by name, unordered. The same map instance is returned until a topic changes.
   */
  public Map<String, TopicImage> topics() {
    return topics.byName();
  }

  /** Returns the topic with this name, or null. */
  public @Nullable TopicImage topic(String name) {
    return topics.byName().get(name);
  }

  /** Returns the topic with this ID, or null. */
  public @Nullable TopicImage topic(Uuid id) {
    String name = topics.namesById().get(id);
    return name == null ? null : topic(name);
  }

  /** Returns the other topics whose names differ from this name only in dots and underscores. */
  public List<String> collidingTopicNames(String name) {
    return topics.collidingNames(name);
  }

  /**
   * Passes to the action each topic of this image that a later image has removed or changed. The
   * time depends on the number of changes, not on the number of topics.
   */
  public void forEachTopicChangedIn(ClusterImage later, Consumer<TopicImage> action) {
    topics.byName().forEachValueReplacedIn(later.topics.byName(), action);
  }

  /** Returns the partition, or null if it is unknown. */
  public @Nullable PartitionImage partition(String topic, int partition) {
    TopicImage topicImage = topic(topic);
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
   * @param brokerId the broker ID, or empty for the cluster-wide default
   */
  public Map<String, String> brokerConfig(String brokerId) {
    return brokerConfigs.getOrDefault(brokerId, Map.of());
  }

  /**
   * Returns whether log directories can be cordoned, which in KRaft mode depends on the version.
   */
  public boolean supportsCordons() {
    return features.levels().getOrDefault(MetadataVersion.FEATURE_NAME, Integer.MAX_VALUE)
        >= MetadataVersion.V4_3_IV0.level();
  }

  /**
   * Returns whether share groups may use dead-letter topics, which needs {@code share.version} 2.
   * Clusters below {@code metadata.version} 4.4 have level 1 by default, and may depend on these
   * topics since an earlier release.
   */
  public boolean supportsDeadLetters() {
    return features.levels().getOrDefault(Feature.SHARE_VERSION.featureName(), 0) >= 2
        || features.levels().getOrDefault(MetadataVersion.FEATURE_NAME, 0)
            < MetadataVersion.V4_4_IV0.level();
  }

  /** Returns whether a broker has reported that all its log directories are cordoned (KIP-1066). */
  public boolean isCordoned(int broker) {
    return isKraft()
        ? inactiveBrokers.cordoned().contains(broker)
        : brokerConfig(Integer.toString(broker)).containsKey(BalanceKeys.CORDONED);
  }

  /** Returns the brokers that {@code castellan drain} has emptied. */
  public Set<Integer> drainedBrokers() {
    return BalanceKeys.drained(config(ConfigEntity.ALL_BROKERS).keySet());
  }

  /** Returns the configs of all users that have one, by user name. */
  public Map<String, Map<String, String>> userConfigs() {
    return userConfigs;
  }

  /** Returns the configs of clients, user-client pairs, IP addresses, groups and client metrics. */
  public Map<ConfigEntity, Map<String, String>> entityConfigs() {
    return entityConfigs;
  }

  /** Returns a group's config overrides, which may be empty. */
  public Map<String, String> groupConfig(String group) {
    return entityConfigs.getOrDefault(ConfigEntity.Type.GROUP.named(group), Map.of());
  }

  /** Returns the config of any entity, which may be empty. */
  public Map<String, String> config(ConfigEntity entity) {
    return switch (entity.type()) {
      case TOPIC -> topicConfig(entity.name());
      case BROKER -> brokerConfig(entity.name());
      default ->
          entity.isUser()
              ? userConfigs.getOrDefault(entity.name(), Map.of())
              : entityConfigs.getOrDefault(entity, Map.of());
    };
  }

  /** Returns all entities that have a {@link #config}. */
  public Stream<ConfigEntity> configEntities() {
    return Stream.of(
            topicConfigs.keySet().stream().map(ConfigEntity::topic),
            brokerConfigs.keySet().stream().map(ConfigEntity::broker),
            userConfigs.keySet().stream().map(ConfigEntity::user),
            entityConfigs.keySet().stream())
        .flatMap(entities -> entities);
  }

  /**
   * Returns the topics and configs that differ from an earlier image. The time depends on their
   * number.
   */
  public ClusterMetadataDelta changesSince(ClusterImage earlier) {
    ClusterMetadataDelta delta = new ClusterMetadataDelta();
    topics
        .byName()
        .forEachChangeSince(
            earlier.topics.byName(),
            (name, topic) -> {
              if (topic == null) {
                delta.removeTopic(name);
              } else {
                delta.putTopic(topic);
              }
            });
    addChanges(topicConfigs, earlier.topicConfigs, delta.topicConfigs());
    addChanges(brokerConfigs, earlier.brokerConfigs, delta.brokerConfigs());
    addChanges(userConfigs, earlier.userConfigs, delta.userConfigs());
    addChanges(entityConfigs, earlier.entityConfigs, delta.entityConfigs());
    return delta;
  }

  private static <K> void addChanges(
      ShardedImmutableMap<K, Map<String, String>> configs,
      ShardedImmutableMap<K, Map<String, String>> earlier,
      Map<K, Map<String, String>> changes) {
    configs.forEachChangeSince(
        earlier, (entity, config) -> changes.put(entity, config == null ? Map.of() : config));
  }

  /** Returns the finalized features. */
  public FinalizedFeatures features() {
    return features;
  }

  /** Returns a new image with the delta applied. */
  public ClusterImage apply(ClusterMetadataDelta delta) {
    SortedMap<Integer, BrokerImage> newBrokers = delta.brokers();
    Integer newController = delta.controllerId();
    return new ClusterImage(
        clusterId,
        newController == null ? controllerId : newController,
        newBrokers == null || newBrokers.equals(brokers)
            ? brokers
            : Collections.unmodifiableSortedMap(new TreeMap<>(newBrokers)),
        requireNonNullElse(delta.inactiveBrokers(), inactiveBrokers),
        topics.apply(delta),
        merge(topicConfigs, delta.topicConfigs()),
        merge(brokerConfigs, delta.brokerConfigs()),
        merge(userConfigs, delta.userConfigs()),
        merge(entityConfigs, delta.entityConfigs()),
        delta.features() == null ? features : delta.features());
  }

  /** Applies config changes and drops entities whose config is now empty. */
  private static <K> ShardedImmutableMap<K, Map<String, String>> merge(
      ShardedImmutableMap<K, Map<String, String>> before, Map<K, Map<String, String>> changes) {
    if (changes.isEmpty()) {
      return before;
    }
    ShardedImmutableMap.Editor<K, Map<String, String>> merged = before.edit();
    changes.forEach((entity, config) -> {
      if (config.isEmpty()) {
        merged.remove(entity);
      } else {
        merged.put(entity, Map.copyOf(config));
      }
    });
    return merged.build();
  }
}
