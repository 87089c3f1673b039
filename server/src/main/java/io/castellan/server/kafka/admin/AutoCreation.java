package io.castellan.server.kafka.admin;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.config.BrokerConfig;
import io.castellan.server.config.OffsetsSettings;
import io.castellan.server.config.ShareStateSettings;
import io.castellan.server.config.TransactionSettings;
import io.castellan.server.kafka.RequestLimits;
import io.castellan.server.kafka.controller.MetadataCache;
import io.castellan.server.kafka.controller.ZkStores;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Auto-creates topics that clients request before they exist. Thread-safe and non-blocking: the
 * client gets a retriable error and finds the topic when it retries.
 */
public final class AutoCreation {
  private static final Logger log = LoggerFactory.getLogger(AutoCreation.class);

  /** Bounds both the creations in flight and the topics whose failure has been logged. */
  private static final int MAX_TOPICS = 1000;

  private final MetadataCache metadataCache;
  private final ZkStores zkStores;
  private final BrokerConfig config;
  private final Set<String> underWay = ConcurrentHashMap.newKeySet();
  private final Set<String> complainedOf = ConcurrentHashMap.newKeySet();

  public AutoCreation(MetadataCache metadataCache, ZkStores zkStores, BrokerConfig config) {
    this.metadataCache = metadataCache;
    this.zkStores = zkStores;
    this.config = config;
  }

  /**
   * Starts creating a topic.
   *
   * @return the error for the client: {@code LEADER_NOT_AVAILABLE} while creation is in progress,
   *     or the reason why the topic cannot be created
   */
  public ErrorCode create(String topic) {
    if (TopicNames.objection(topic) != null) {
      return ErrorCode.INVALID_TOPIC_EXCEPTION;
    }
    if (underWay.contains(topic)
        || (underWay.size() >= maxAtOnce() && !TopicNames.isInternal(topic))) {
      return ErrorCode.LEADER_NOT_AVAILABLE;
    }
    NewTopic planned;
    try {
      planned = NewTopic.of(wish(topic), metadataCache.image(), config);
    } catch (RefusedException e) {
      if (e.error().code() == ErrorCode.TOPIC_ALREADY_EXISTS) {
        // The topic was created since the caller checked.
        return ErrorCode.LEADER_NOT_AVAILABLE;
      }
      if (complainedOf.size() >= MAX_TOPICS) {
        complainedOf.clear();
      }
      if (complainedOf.add(topic)) {
        log.error(
            "Failed to auto-create topic={} reason={}{}",
            topic,
            e.getMessage(),
            e.error().code() == ErrorCode.INVALID_REPLICATION_FACTOR ? remedy(topic) : "");
      }
      return e.error().code();
    }
    if (underWay.add(topic)) {
      zkStores
          .topicAdmin()
          .createTopic(
              topic,
              planned.replicas(),
              planned.config(),
              error -> {
                underWay.remove(topic);
                complainedOf.remove(topic);
                log.info("Finished auto-creation of topic={} error={}", topic, error);
              });
    }
    return ErrorCode.LEADER_NOT_AVAILABLE;
  }

  /** Returns how many topics may be auto-created at the same time. */
  public int maxAtOnce() {
    int partitions = Math.max(1, config.topicCreation().partitionCount());
    return Math.max(1, Math.min(MAX_TOPICS, RequestLimits.get().maxNewPartitions() / partitions));
  }

  private static String remedy(String topic) {
    return switch (topic) {
      case TopicNames.CONSUMER_OFFSETS ->
          " Consumer groups cannot work until more brokers start or"
              + " offsets.topic.replication.factor is lowered";
      case TopicNames.TRANSACTION_STATE ->
          " Transactions cannot work until more brokers start or"
              + " transaction.state.log.replication.factor and transaction.state.log.min.isr are"
              + " lowered";
      case TopicNames.SHARE_GROUP_STATE ->
          " Share groups cannot work until more brokers start or"
              + " share.coordinator.state.topic.replication.factor and"
              + " share.coordinator.state.topic.min.isr are lowered";
      default -> " Start more brokers or lower default.replication.factor";
    };
  }

  private NewTopic.Wish wish(String topic) {
    if (topic.equals(TopicNames.TRANSACTION_STATE)) {
      return transactions();
    }
    if (topic.equals(TopicNames.SHARE_GROUP_STATE)) {
      return shareGroups();
    }
    if (!topic.equals(TopicNames.CONSUMER_OFFSETS)) {
      return new NewTopic.Wish(topic, NewTopic.DEFAULT, NewTopic.DEFAULT, Map.of(), Map.of());
    }
    OffsetsSettings offsets = config.offsets();
    return new NewTopic.Wish(
        topic,
        offsets.partitionCount(),
        offsets.replicationFactor(),
        Map.of(),
        new TreeMap<>(
            Map.of(
                "cleanup.policy",
                "compact",
                "compression.type",
                "producer",
                "segment.bytes",
                Integer.toString(offsets.segmentBytes()))));
  }

  /**
   * Returns the spec of the share state topic. It is never compacted, because its records build on
   * earlier ones.
   */
  private NewTopic.Wish shareGroups() {
    ShareStateSettings state = config.shareState();
    return new NewTopic.Wish(
        TopicNames.SHARE_GROUP_STATE,
        state.partitionCount(),
        state.replicationFactor(),
        Map.of(),
        new TreeMap<>(
            Map.of(
                "cleanup.policy",
                "delete",
                "compression.type",
                "producer",
                "min.insync.replicas",
                Integer.toString(state.minInsyncReplicas()),
                "retention.ms",
                "-1",
                "segment.bytes",
                Integer.toString(state.segmentBytes()))));
  }

  private NewTopic.Wish transactions() {
    TransactionSettings transactions = config.transactions();
    return new NewTopic.Wish(
        TopicNames.TRANSACTION_STATE,
        transactions.partitionCount(),
        transactions.replicationFactor(),
        Map.of(),
        new TreeMap<>(
            Map.of(
                "cleanup.policy",
                "compact",
                "compression.type",
                "uncompressed",
                "min.insync.replicas",
                Integer.toString(transactions.minInsyncReplicas()),
                "segment.bytes",
                Integer.toString(transactions.segmentBytes()),
                "unclean.leader.election.enable",
                "false")));
  }
}
