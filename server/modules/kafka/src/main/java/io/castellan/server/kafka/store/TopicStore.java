package io.castellan.server.kafka.store;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.metadata.AssignedReplica;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/** Creates, grows and deletes topics. Thread-safe; callbacks run on the controller lane. */
public interface TopicStore {
  /** Returns whether topics have IDs (KIP-516). */
  boolean assignsTopicIds();

  /**
   * Reads the broker's replicas of the partitions that have had a leader. The cluster image may be
   * empty yet.
   */
  CompletableFuture<Map<TopicPartition, AssignedReplica>> assignedTo(int brokerId);

  /** Reads whether any topic exists, including those that the cluster image lacks. */
  CompletableFuture<Boolean> hasTopics();

  /** Returns whether the heap has room for a topic now. Reserves nothing. */
  boolean hasRoom(String topic, SortedMap<Integer, List<Integer>> replicas);

  /**
   * Creates a topic.
   *
   * @param replicas the replica assignment by partition
   * @param done receives {@code NONE}, {@code TOPIC_ALREADY_EXISTS}, {@code POLICY_VIOLATION} if
   *     there is no room, or the error of a failed write
   */
  void createTopic(
      String topic,
      SortedMap<Integer, List<Integer>> replicas,
      Map<String, String> config,
      Consumer<ErrorCode> done);

  /**
   * Like {@link #createTopic}, but a KRaft controller places the replicas, and applies its own
   * default for a count of -1.
   *
   * @param replicas the assignment under this broker's defaults
   */
  default void createWithDefaults(
      String topic,
      int partitions,
      int replicationFactor,
      SortedMap<Integer, List<Integer>> replicas,
      Map<String, String> config,
      Consumer<ErrorCode> done) {
    createTopic(topic, replicas, config, done);
  }

  /**
   * Like {@link #createTopic}, but whether or not the heap has room: for the coordinators' topics.
   */
  void createRegardless(
      String topic,
      SortedMap<Integer, List<Integer>> replicas,
      Map<String, String> config,
      Consumer<ErrorCode> done);

  /**
   * Adds partitions to a topic.
   *
   * @param added the replicas of each new partition
   * @param done receives {@code NONE}, {@code UNKNOWN_TOPIC_OR_PARTITION}, {@code
   *     REASSIGNMENT_IN_PROGRESS}, {@code INVALID_PARTITIONS} if one of the partitions already
   *     exists, {@code POLICY_VIOLATION} if there is no room, {@code REQUEST_TIMED_OUT}, or {@code
   *     UNKNOWN_SERVER_ERROR} if the stored topic cannot be parsed
   */
  void addPartitions(
      String topic, SortedMap<Integer, List<Integer>> added, Consumer<ErrorCode> done);

  /**
   * Marks a topic for deletion, unless its name now belongs to a topic with another id. Idempotent.
   *
   * @param done receives {@code NONE} or the error of a failed write
   */
  void requestDeletion(String topic, Uuid id, Consumer<ErrorCode> done);

  /**
   * Returns whether the topic is being deleted. Such a topic may already be absent from the
   * metadata although its name cannot be reused yet. Must be called on the controller lane, for
   * example in a condition of {@code MetadataCache.awaitImage}.
   */
  boolean isMarkedForDeletion(String topic);

  /**
   * Returns whether the topic's deletion is waiting for an offline broker or log directory. Must be
   * called on the controller lane.
   */
  boolean isDeletionBlocked(String topic);

  /**
   * Brings the configs of these topics into the cluster image.
   *
   * @param onLoaded runs afterwards
   */
  void loadConfigs(Collection<String> topics, Runnable onLoaded);
}
