package io.castellan.server.kafka.group.share;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.kafka.group.common.TopicIdPartition;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;

/**
 * The partitions for which a share group has state in the share coordinator. Immutable.
 *
 * @param initializing the partitions whose state is being initialized
 * @param initialized the partitions whose state is initialized
 * @param deleting the partitions whose state is being deleted; they cannot be initialized again
 *     until that completes
 */
record ShareStatePartitionMetadata(
    Map<Uuid, TopicPartitions> initializing,
    Map<Uuid, TopicPartitions> initialized,
    Map<Uuid, TopicPartitions> deleting) {
  static final ShareStatePartitionMetadata NONE =
      new ShareStatePartitionMetadata(Map.of(), Map.of(), Map.of());

  /** A topic name and a subset of its partitions. */
  record TopicPartitions(String name, Set<Integer> partitions) {
    private TopicPartitions with(Set<Integer> additional) {
      Set<Integer> all = new TreeSet<>(partitions);
      all.addAll(additional);
      return new TopicPartitions(name, all);
    }
  }

  boolean isEmpty() {
    return hasNoPendingChanges() && initialized.isEmpty();
  }

  /** Returns whether no share partition state is waiting to be initialized or deleted. */
  boolean hasNoPendingChanges() {
    return initializing.isEmpty() && deleting.isEmpty();
  }

  /**
   * Returns whether a share partition's state still has to be initialized. That is the case if
   * initialization has not started and the topic's state is not being deleted.
   */
  boolean needsInitialization(Uuid topicId, int partition) {
    return !has(initialized, topicId, partition)
        && !has(initializing, topicId, partition)
        && !deleting.containsKey(topicId);
  }

  /** Returns all partitions of the given topics. */
  static Set<TopicIdPartition> partitions(Map<Uuid, TopicPartitions> topics) {
    return TopicIdPartition.setOf(
        topics.entrySet(), Map.Entry::getKey, topic -> topic.getValue().partitions);
  }

  private static boolean has(Map<Uuid, TopicPartitions> topics, Uuid topicId, int partition) {
    TopicPartitions topic = topics.get(topicId);
    return topic != null && topic.partitions.contains(partition);
  }

  /**
   * Returns a copy of this share group metadata with the given share partitions added to the
   * initializing set.
   */
  ShareStatePartitionMetadata withInitializing(Uuid topicId, TopicPartitions additional) {
    return new ShareStatePartitionMetadata(
        with(initializing, topicId, additional), initialized, deleting);
  }

  /**
   * Returns a copy of this share group metadata in which the given share partitions have moved from
   * the initializing set to the initialized set.
   */
  ShareStatePartitionMetadata with(Uuid topicId, TopicPartitions additional) {
    Map<Uuid, TopicPartitions> rest = without(initializing, topicId);
    TopicPartitions pending = initializing.get(topicId);
    if (pending != null) {
      Set<Integer> partitions = new TreeSet<>(pending.partitions);
      partitions.removeAll(additional.partitions);
      if (!partitions.isEmpty()) {
        rest = with(rest, topicId, new TopicPartitions(pending.name, partitions));
      }
    }
    return new ShareStatePartitionMetadata(rest, with(initialized, topicId, additional), deleting);
  }

  /**
   * Returns a copy of this share group metadata in which the given partitions are marked as
   * initialized. This is all or nothing per topic: a topic is updated only if all of its
   * initializing partitions are given.
   */
  ShareStatePartitionMetadata markInitialized(Set<TopicIdPartition> partitions) {
    ShareStatePartitionMetadata after = this;
    for (Map.Entry<Uuid, TopicPartitions> topic : initializing.entrySet()) {
      boolean allInitialized =
          topic.getValue().partitions.stream()
              .allMatch(p -> partitions.contains(new TopicIdPartition(topic.getKey(), p)));
      if (allInitialized) {
        after =
            new ShareStatePartitionMetadata(
                without(after.initializing, topic.getKey()),
                with(after.initialized, topic.getKey(), topic.getValue()),
                deleting);
      }
    }
    return after;
  }

  /**
   * Returns a copy of this share group metadata in which the share state of all matching topics is
   * marked for deletion. This includes topics that are still being initialized.
   */
  ShareStatePartitionMetadata withDeleting(Predicate<Uuid> topics) {
    ShareStatePartitionMetadata after = this;
    for (Map<Uuid, TopicPartitions> byTopicId : List.of(initializing, initialized)) {
      for (Map.Entry<Uuid, TopicPartitions> topic : byTopicId.entrySet()) {
        if (topics.test(topic.getKey())) {
          ShareStatePartitionMetadata rest = after.without(topic.getKey());
          after =
              new ShareStatePartitionMetadata(
                  rest.initializing,
                  rest.initialized,
                  with(after.deleting, topic.getKey(), topic.getValue()));
        }
      }
    }
    return after;
  }

  /**
   * Returns a copy of this share group metadata after the share coordinator has deleted the state
   * of the given partitions. A topic is removed from the pending deletions only if all of its
   * partitions are given.
   */
  ShareStatePartitionMetadata markDeleted(Set<TopicIdPartition> partitions) {
    Map<Uuid, TopicPartitions> remaining = new TreeMap<>(deleting);
    remaining
        .entrySet()
        .removeIf(topic -> partitions.containsAll(partitions(Map.ofEntries(topic))));
    return remaining.size() == deleting.size()
        ? this
        : new ShareStatePartitionMetadata(initializing, initialized, remaining);
  }

  /**
   * Returns a copy of this share group metadata in which the topic is listed neither as initialized
   * nor as initializing.
   */
  ShareStatePartitionMetadata without(Uuid topicId) {
    return new ShareStatePartitionMetadata(
        without(initializing, topicId), without(initialized, topicId), deleting);
  }

  private static Map<Uuid, TopicPartitions> with(
      Map<Uuid, TopicPartitions> topics, Uuid topicId, TopicPartitions additional) {
    Map<Uuid, TopicPartitions> all = new TreeMap<>(topics);
    all.merge(topicId, additional, (known, added) -> known.with(added.partitions));
    return all;
  }

  private static Map<Uuid, TopicPartitions> without(
      Map<Uuid, TopicPartitions> topics, Uuid topicId) {
    if (!topics.containsKey(topicId)) {
      return topics;
    }
    Map<Uuid, TopicPartitions> rest = new TreeMap<>(topics);
    rest.remove(topicId);
    return rest;
  }
}
