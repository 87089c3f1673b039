package io.castellan.server.kafka.admin;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.config.BrokerConfig;
import io.castellan.server.config.OffsetsSettings;
import io.castellan.server.config.ShareStateSettings;
import io.castellan.server.config.TransactionSettings;
import io.castellan.server.kafka.membership.MetadataCache;
import io.castellan.server.kafka.network.KafkaResourceLimits;
import io.castellan.server.kafka.store.TopicStore;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Auto-creates topics that clients request before they exist. Thread-safe and non-blocking: the
 * client gets a retriable error and finds the topic when it retries.
 */
public final class AutoTopicCreationManager {
  private static final Logger log = LoggerFactory.getLogger(AutoTopicCreationManager.class);

  /**
   * The maximum number of topic auto-creations in flight. The same limit applies to the set of
   * topics whose failed creation has already been logged.
   */
  private static final int MAX_TOPICS = 1000;

  private final MetadataCache metadataCache;
  private final TopicStore topicStore;
  private final BrokerConfig config;
  private final Set<String> inFlight = ConcurrentHashMap.newKeySet();
  private final Set<String> loggedFailures = ConcurrentHashMap.newKeySet();

  /** The topics whose last attempt found no room. The next request for one is told so. */
  private final Set<String> refused = ConcurrentHashMap.newKeySet();

  public AutoTopicCreationManager(
      MetadataCache metadataCache, TopicStore topicStore, BrokerConfig config) {
    this.metadataCache = metadataCache;
    this.topicStore = topicStore;
    this.config = config;
  }

  /**
   * Starts creating a topic.
   *
   * @return the error for the client: {@code LEADER_NOT_AVAILABLE} while creation is in progress,
   *     or the reason why the topic cannot be created
   */
  public ErrorCode create(String topic) {
    if (TopicNames.validationError(topic) != null) {
      return ErrorCode.INVALID_TOPIC_EXCEPTION;
    }
    if (inFlight.contains(topic)
        || (inFlight.size() >= maxConcurrentCreations() && !TopicNames.isInternal(topic))) {
      return ErrorCode.LEADER_NOT_AVAILABLE;
    }
    ValidatedNewTopic validated;
    try {
      validated = ValidatedNewTopic.validate(topicSpec(topic), metadataCache.image(), config);
    } catch (InvalidAdminRequestException e) {
      if (e.error().code() == ErrorCode.TOPIC_ALREADY_EXISTS) {
        // The topic was created after the caller found it missing, so make the client retry.
        return ErrorCode.LEADER_NOT_AVAILABLE;
      }
      if (loggedFailures.size() >= MAX_TOPICS) {
        loggedFailures.clear();
      }
      if (loggedFailures.add(topic)) {
        log.error(
            "Failed to auto-create topic={} reason={}{}",
            topic,
            e.getMessage(),
            e.error().code() == ErrorCode.INVALID_REPLICATION_FACTOR ? remedy(topic) : "");
      }
      return e.error().code();
    }
    boolean isInternal = TopicNames.isInternal(topic);
    if (refused.remove(topic) || !(isInternal || topicStore.hasRoom(topic, validated.replicas()))) {
      return ErrorCode.POLICY_VIOLATION;
    }
    if (inFlight.add(topic)) {
      Consumer<ErrorCode> done = error -> onCreated(topic, error);
      if (isInternal) {
        topicStore.createRegardless(topic, validated.replicas(), validated.config(), done);
      } else {
        validated.create(topicSpec(topic), config.settings(), topicStore, done);
      }
    }
    return ErrorCode.LEADER_NOT_AVAILABLE;
  }

  /** Returns whether a creation is in flight. In KRaft mode that includes this broker's logs. */
  public boolean isCreating(String topic) {
    return inFlight.contains(topic);
  }

  private void onCreated(String topic, ErrorCode error) {
    if (error == ErrorCode.POLICY_VIOLATION) {
      if (refused.size() >= MAX_TOPICS) {
        refused.clear();
      }
      refused.add(topic);
    }
    inFlight.remove(topic);
    loggedFailures.remove(topic);
    if (error == ErrorCode.NONE) {
      log.info("Created a topic on first use topic={}", topic);
    } else if (error != ErrorCode.TOPIC_ALREADY_EXISTS) { // Another request was first.
      log.info("Cannot create a topic on first use topic={} error={}", topic, error);
    }
  }

  /** Returns how many topics may be auto-created at the same time. */
  public int maxConcurrentCreations() {
    int partitions = Math.max(1, config.topicCreation().partitionCount());
    return Math.max(
        1, Math.min(MAX_TOPICS, KafkaResourceLimits.get().maxNewPartitions() / partitions));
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

  private ValidatedNewTopic.Spec topicSpec(String topic) {
    if (topic.equals(TopicNames.TRANSACTION_STATE)) {
      return transactionStateTopicSpec();
    }
    if (topic.equals(TopicNames.SHARE_GROUP_STATE)) {
      return shareStateTopicSpec();
    }
    if (!topic.equals(TopicNames.CONSUMER_OFFSETS)) {
      return new ValidatedNewTopic.Spec(
          topic, ValidatedNewTopic.DEFAULT, ValidatedNewTopic.DEFAULT, Map.of(), Map.of());
    }
    OffsetsSettings offsets = config.offsets();
    return new ValidatedNewTopic.Spec(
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
   * Returns the settings for creating {@code __share_group_state}. The topic is not compacted,
   * because a state update record is meaningful only together with the earlier records.
   */
  private ValidatedNewTopic.Spec shareStateTopicSpec() {
    ShareStateSettings state = config.shareState();
    return new ValidatedNewTopic.Spec(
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

  private ValidatedNewTopic.Spec transactionStateTopicSpec() {
    TransactionSettings transactions = config.transactions();
    return new ValidatedNewTopic.Spec(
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
