package io.castellan.server.kafka.metadata;

import io.castellan.server.config.dynamic.ConfigEntity;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The changes from one {@link ClusterImage} to the next. Anything not set stays unchanged. Built by
 * one owner and read-only afterwards.
 */
public final class ClusterMetadataDelta {
  private final Map<String, TopicImage> topics = new HashMap<>();
  private final Set<String> removedTopics = new HashSet<>();
  private final Map<String, Map<String, String>> topicConfigs = new HashMap<>();
  private final Map<String, Map<String, String>> brokerConfigs = new HashMap<>();
  private final Map<String, Map<String, String>> userConfigs = new HashMap<>();
  private final Map<ConfigEntity, Map<String, String>> entityConfigs = new HashMap<>();
  private @Nullable FinalizedFeatures features;
  private @Nullable SortedMap<Integer, BrokerImage> brokers;
  private @Nullable Integer controllerId;
  private @Nullable InactiveBrokers inactiveBrokers;

  /** Replaces the set of live brokers. */
  public void setBrokers(Map<Integer, BrokerImage> live) {
    brokers = new TreeMap<>(live);
  }

  public void setInactiveBrokers(InactiveBrokers inactive) {
    inactiveBrokers = inactive;
  }

  /** Sets the controller ID, or -1 for none. */
  public void setController(int brokerId) {
    controllerId = brokerId;
  }

  /** Adds a topic or replaces its partitions. */
  public void putTopic(TopicImage topic) {
    removedTopics.remove(topic.name());
    topics.put(topic.name(), topic);
  }

  public void removeTopic(String topic) {
    topics.remove(topic);
    removedTopics.add(topic);
  }

  /** Replaces a topic's config. */
  public void putTopicConfig(String topic, Map<String, String> config) {
    topicConfigs.put(topic, config);
  }

  /** Replaces the config of any entity. */
  public void putConfig(ConfigEntity entity, Map<String, String> config) {
    if (entity.isTopic()) {
      topicConfigs.put(entity.name(), config);
    } else if (entity.isBroker()) {
      brokerConfigs.put(entity.name(), config);
    } else if (entity.isUser()) {
      userConfigs.put(entity.name(), config);
    } else {
      entityConfigs.put(entity, config);
    }
  }

  /** Sets the finalized features. */
  public void setFeatures(FinalizedFeatures finalized) {
    features = finalized;
  }

  /** Merges a later delta into this one. */
  public void merge(ClusterMetadataDelta later) {
    later.removedTopics.forEach(this::removeTopic);
    later.topics.values().forEach(this::putTopic);
    topicConfigs.putAll(later.topicConfigs);
    brokerConfigs.putAll(later.brokerConfigs);
    userConfigs.putAll(later.userConfigs);
    entityConfigs.putAll(later.entityConfigs);
    if (later.features != null) {
      features = later.features;
    }
    if (later.brokers != null) {
      brokers = later.brokers;
    }
    if (later.inactiveBrokers != null) {
      inactiveBrokers = later.inactiveBrokers;
    }
    if (later.controllerId != null) {
      controllerId = later.controllerId;
    }
  }

  public boolean isEmpty() {
    return topics.isEmpty()
        && removedTopics.isEmpty()
        && topicConfigs.isEmpty()
        && brokerConfigs.isEmpty()
        && userConfigs.isEmpty()
        && entityConfigs.isEmpty()
        && features == null
        && brokers == null
        && inactiveBrokers == null
        && controllerId == null;
  }

  /** Returns the new and changed topics by name. */
  public Map<String, TopicImage> topics() {
    return topics;
  }

  public Set<String> removedTopics() {
    return removedTopics;
  }

  public Map<String, Map<String, String>> topicConfigs() {
    return topicConfigs;
  }

  Map<String, Map<String, String>> brokerConfigs() {
    return brokerConfigs;
  }

  Map<String, Map<String, String>> userConfigs() {
    return userConfigs;
  }

  Map<ConfigEntity, Map<String, String>> entityConfigs() {
    return entityConfigs;
  }

  @Nullable FinalizedFeatures features() {
    return features;
  }

  /** Returns all live brokers by ID, or null if this delta does not change the live brokers. */
  public @Nullable SortedMap<Integer, BrokerImage> brokers() {
    return brokers;
  }

  @Nullable Integer controllerId() {
    return controllerId;
  }

  @Nullable InactiveBrokers inactiveBrokers() {
    return inactiveBrokers;
  }
}
