package io.castellan.server.kafka.partition;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.kafka.common.TopicPartition;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The partitions that this broker serves, by topic name and topic id. Thread-safe; only {@link
 * ReplicaManager} adds and removes them.
 */
public final class HostedPartitionRegistry {
  private final ConcurrentHashMap<String, ConcurrentHashMap<Integer, PartitionHandle>> topics =
      new ConcurrentHashMap<>();
  private final ConcurrentHashMap<Uuid, String> topicNames = new ConcurrentHashMap<>();

  /** The inverse of {@link #topicNames}. A name has several IDs while its topic is re-created. */
  private final ConcurrentHashMap<String, List<Uuid>> topicIds = new ConcurrentHashMap<>();

  private final BrokerTopicStats topicStats = new BrokerTopicStats();
  private volatile Runnable onChange = () -> {};
  private final List<Consumer<TopicPartition>> roleListeners = new CopyOnWriteArrayList<>();
  private volatile @Nullable Consumer<InDoubtTransaction> onInDoubt;

  /**
   * Sets the listener for added and removed partitions.
   *
   * @param listener runs on the modifying thread and must not block
   */
  public void setChangeListener(Runnable listener) {
    onChange = listener;
  }

  /** Adds a listener that runs on a partition's lane after it got a new role or was stopped. */
  public void addRoleListener(Consumer<TopicPartition> listener) {
    roleListeners.add(listener);
  }

  /**
   * Sets who resolves transactions that are in doubt.
   *
   * @param listener runs on the partition's lane and must not block
   */
  public void setInDoubtListener(Consumer<InDoubtTransaction> listener) {
    onInDoubt = listener;
  }

  /** Returns false if nothing will resolve the transaction. */
  boolean reportInDoubt(InDoubtTransaction transaction) {
    Consumer<InDoubtTransaction> listener = onInDoubt;
    if (listener != null) {
      listener.accept(transaction);
    }
    return listener != null;
  }

  /** Returns the traffic counters of the hosted topics. */
  public BrokerTopicStats topicStats() {
    return topicStats;
  }

  /** Returns a hosted partition, or null if this broker does not host it. */
  public @Nullable PartitionHandle find(String topic, int partition) {
    ConcurrentHashMap<Integer, PartitionHandle> partitions = topics.get(topic);
    return partitions == null ? null : partitions.get(partition);
  }

  /** Returns a hosted partition, or null if this broker does not host it. */
  public @Nullable PartitionHandle find(TopicPartition topicPartition) {
    return find(topicPartition.topic(), topicPartition.partition());
  }

  /**
   * Returns the name of the topic with this id, or null if this broker hosts none of its
   * partitions.
   */
  public @Nullable String topicName(Uuid topicId) {
    return topicNames.get(topicId);
  }

  /** Returns the hosted partitions of a topic in no particular order. */
  public Collection<PartitionHandle> ofTopic(String topic) {
    ConcurrentHashMap<Integer, PartitionHandle> partitions = topics.get(topic);
    return partitions == null ? List.of() : partitions.values();
  }

  /** Returns all hosted partitions in no particular order. */
  public Stream<PartitionHandle> all() {
    return topics.values().stream().flatMap(partitions -> partitions.values().stream());
  }

  void put(PartitionHandle partition, Uuid topicId) {
    TopicPartition key = partition.topicPartition();
    topics.compute(
        key.topic(),
        (topic, existing) -> {
          ConcurrentHashMap<Integer, PartitionHandle> partitions =
              existing == null ? new ConcurrentHashMap<>() : existing;
          topicStats.add(topic);
          partitions.put(key.partition(), partition);
          if (!topicId.isZero() && !topic.equals(topicNames.put(topicId, topic))) {
            topicIds.merge(
                topic,
                List.of(topicId),
                (known, added) -> Stream.concat(known.stream(), added.stream()).toList());
          }
          return partitions;
        });
    onChange.run();
    roleListeners.forEach(listener -> listener.accept(key));
  }

  void remove(TopicPartition key) {
    topics.computeIfPresent(
        key.topic(),
        (topic, partitions) -> {
          partitions.remove(key.partition());
          if (!partitions.isEmpty()) {
            return partitions;
          }
          topicIds.getOrDefault(topic, List.of()).forEach(id -> topicNames.remove(id, topic));
          topicIds.remove(topic);
          topicStats.remove(topic);
          return null;
        });
    onChange.run();
    roleListeners.forEach(listener -> listener.accept(key));
  }
}
