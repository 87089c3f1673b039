package io.castellan.server.kafka.admin;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.config.BrokerConfig;
import io.castellan.server.config.Settings;
import io.castellan.server.config.dynamic.BrokerConfigLayers;
import io.castellan.server.config.dynamic.ConfigEntity;
import io.castellan.server.config.dynamic.StoredConfigs;
import io.castellan.server.kafka.metadata.ClusterImage;
import io.castellan.server.kafka.store.TopicStore;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A validated topic that is ready to be created.
 *
 * @param replicas the replica assignment by partition
 * @param config the topic's config overrides
 */
public record ValidatedNewTopic(
    String name, SortedMap<Integer, List<Integer>> replicas, Map<String, String> config) {
  /**
   * The sentinel value that requests the broker's default partition count or replication factor
   * (KIP-464).
   */
  public static final int DEFAULT = -1;

  /**
   * The maximum number of replicas per partition in a manual assignment. A fixed limit is needed
   * because an assignment may name brokers that do not exist, so the number of brokers does not
   * limit it.
   */
  private static final int MAX_REPLICAS = 1000;

  /**
   * A requested topic before validation.
   *
   * @param partitions the partition count, or -1
   * @param replicationFactor the replication factor, or -1
   * @param assignments a manual replica assignment, or empty to assign automatically
   * @param config the topic's config overrides; a null value is an error
   */
  public record Spec(
      String name,
      int partitions,
      int replicationFactor,
      Map<Integer, List<Integer>> assignments,
      Map<String, @Nullable String> config) {}

  public int replicationFactor() {
    return replicas.values().iterator().next().size();
  }

  /**
   * Validates a requested topic and assigns its replicas, with the checks in Apache Kafka's order,
   * which depends on the mode.
   */
  public static ValidatedNewTopic validate(Spec spec, ClusterImage image, BrokerConfig config)
      throws InvalidAdminRequestException {
    if (image.topic(spec.name) != null) {
      throw new InvalidAdminRequestException(
          ErrorCode.TOPIC_ALREADY_EXISTS, "Topic '" + spec.name + "' already exists.");
    }
    Map<String, String> topicConfig = topicConfig(spec);
    if (image.isKraft()) {
      TopicNames.validate(spec.name, image);
      checkConfig(topicConfig, image, config);
    }
    SortedMap<Integer, List<Integer>> replicas =
        spec.assignments.isEmpty()
            ? assignAutomatically(spec, image, config)
            : new TreeMap<>(manualAssignment(spec, image.isKraft()));
    if (!image.isKraft()) {
      TopicNames.validate(spec.name, image);
    }
    if (!spec.assignments.isEmpty()) {
      PlacementRules.check(image, replicas, replicas.values().iterator().next().size());
      checkAssignments(spec.assignments);
    }
    if (!image.isKraft()) {
      checkConfig(topicConfig, image, config);
    }
    // A KRaft controller converts the segment size itself: Apache Kafka 3's would refuse the
    // result.
    return new ValidatedNewTopic(
        spec.name,
        replicas,
        StoredConfigs.stored(ConfigEntity.topic(spec.name), topicConfig, false));
  }

  private static void checkConfig(
      Map<String, String> topicConfig, ClusterImage image, BrokerConfig config)
      throws InvalidAdminRequestException {
    try {
      TopicConfigValidator.validate(topicConfig, config.settings());
    } catch (InvalidAdminRequestException e) {
      // The config may fit the dynamic defaults, which cost more to resolve.
      TopicConfigValidator.validate(
          topicConfig,
          BrokerConfigLayers.withoutInvalid(
                  config.settings(),
                  image.config(ConfigEntity.ALL_BROKERS),
                  image.brokerConfig(Integer.toString(config.identity().brokerId())),
                  problem -> {})
              .effective());
    }
  }

  /**
   * Creates a topic on this broker's initiative. The controller supplies the defaults that the
   * broker does not set (KAFKA-19655).
   */
  void create(Spec spec, Settings broker, TopicStore store, Consumer<ErrorCode> done) {
    store.createWithDefaults(
        name,
        spec.partitions == DEFAULT && !broker.isSet("num.partitions") ? DEFAULT : replicas.size(),
        spec.replicationFactor == DEFAULT && !broker.isSet("default.replication.factor")
            ? DEFAULT
            : replicationFactor(),
        replicas,
        config,
        done);
  }

  private static Map<String, String> topicConfig(Spec spec) throws InvalidAdminRequestException {
    Map<String, String> topicConfig = new TreeMap<>();
    for (var entry : spec.config.entrySet()) {
      String value = entry.getValue();
      if (value == null) {
        throw new InvalidAdminRequestException(
            ErrorCode.INVALID_CONFIG,
            "Null value not supported for topic configs: " + entry.getKey());
      }
      topicConfig.put(entry.getKey(), value);
    }
    return topicConfig;
  }

  private static SortedMap<Integer, List<Integer>> assignAutomatically(
      Spec spec, ClusterImage image, BrokerConfig config) throws InvalidAdminRequestException {
    ThreadLocalRandom random = ThreadLocalRandom.current();
    int brokers = Math.max(1, image.brokers().size());
    return PlacementRules.place(
        image,
        0,
        spec.partitions == DEFAULT ? config.topicCreation().partitionCount() : spec.partitions,
        spec.replicationFactor == DEFAULT
            ? config.topicCreation().replicationFactor()
            : spec.replicationFactor,
        random.nextInt(brokers),
        random.nextInt(brokers));
  }

  private static Map<Integer, List<Integer>> manualAssignment(Spec spec, boolean kraft)
      throws InvalidAdminRequestException {
    if (spec.partitions != DEFAULT || spec.replicationFactor != DEFAULT) {
      throw new InvalidAdminRequestException(
          ErrorCode.INVALID_REQUEST,
          kraft
              ? "A manual partition assignment was specified, but %s was not set to -1."
                  .formatted(
                      spec.replicationFactor != DEFAULT ? "replication factor" : "numPartitions")
              : "Both numPartitions or replicationFactor and replicasAssignments were set. Both cannot"
                  + " be used at the same time.");
    }
    return spec.assignments;
  }

  private static void checkAssignments(Map<Integer, List<Integer>> assignments)
      throws InvalidAdminRequestException {
    if (assignments.values().stream().map(List::size).distinct().count() != 1) {
      throw new InvalidAdminRequestException(
          ErrorCode.INVALID_REPLICA_ASSIGNMENT,
          "All partitions should have the same number of replicas");
    }
    for (List<Integer> replicas : assignments.values()) {
      // Reject an empty replica list, because that partition could never have a leader. Apache
      // Kafka accepts it.
      if (replicas.isEmpty()) {
        throw new InvalidAdminRequestException(
            ErrorCode.INVALID_REPLICA_ASSIGNMENT,
            "The manual partition assignment includes an empty replica list.");
      }
      if (replicas.size() > MAX_REPLICAS) {
        throw new InvalidAdminRequestException(
            ErrorCode.INVALID_REPLICA_ASSIGNMENT,
            "A partition has "
                + replicas.size()
                + " replicas (the maximum is "
                + MAX_REPLICAS
                + ").");
      }
      if (replicas.stream().distinct().count() != replicas.size()) {
        throw new InvalidAdminRequestException(
            ErrorCode.INVALID_REPLICA_ASSIGNMENT,
            "Duplicate replica assignment found: " + formatAssignments(assignments));
      }
    }
    for (int partition = 0; partition < assignments.size(); partition++) {
      if (!assignments.containsKey(partition)) {
        throw new InvalidAdminRequestException(
            ErrorCode.INVALID_REPLICA_ASSIGNMENT,
            "partitions should be a consecutive 0-based integer sequence");
      }
    }
  }

  /** Formats a replica assignment like a Scala map, as Apache Kafka does in its error messages. */
  private static String formatAssignments(Map<Integer, List<Integer>> assignments) {
    StringBuilder text = new StringBuilder("HashMap(");
    String separator = "";
    for (var entry : new TreeMap<>(assignments).entrySet()) {
      String ids = entry.getValue().toString();
      text.append(separator).append(entry.getKey()).append(" -> ArrayBuffer(");
      text.append(ids, 1, ids.length() - 1).append(')');
      separator = ", ";
    }
    return text.append(')').toString();
  }
}
