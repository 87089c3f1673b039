package io.castellan.server.kafka.group.share;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.kafka.group.base.TopicIdPartition;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;

/**
 * The partitions for which a share group has state in the share coordinator. Immutable.
 *
 * @param beginning the partitions whose state is being initialized
 * @param begun the partitions whose state is initialized
 * @param ending the partitions whose state is being deleted; they cannot be initialized again until
 *     that completes
 */
record BegunTopics(Map<Uuid, Topic> beginning, Map<Uuid, Topic> begun, Map<Uuid, Topic> ending) {
  static final BegunTopics NONE = new BegunTopics(Map.of(), Map.of(), Map.of());

  /** A topic name and a subset of its partitions. */
  record Topic(String name, Set<Integer> partitions) {
    private Topic with(Set<Integer> more) {
      Set<Integer> all = new TreeSet<>(partitions);
      all.addAll(more);
      return new Topic(name, all);
    }
  }

  boolean isNothing() {
    return isSettled() && begun.isEmpty();
  }

  /** Returns whether no initialization or deletion is pending. */
  boolean isSettled() {
    return beginning.isEmpty() && ending.isEmpty();
  }

  /**
   * Returns whether the partition is neither initialized nor initializing, and its topic has no
   * pending deletion.
   */
  boolean isFresh(Uuid topicId, int partition) {
    return !has(begun, topicId, partition)
        && !has(beginning, topicId, partition)
        && !ending.containsKey(topicId);
  }

  /** Returns all partitions of the given topics. */
  static Set<TopicIdPartition> partitions(Map<Uuid, Topic> topics) {
    Set<TopicIdPartition> partitions = new HashSet<>();
    topics.forEach(
        (id, topic) ->
            topic.partitions.forEach(number -> partitions.add(new TopicIdPartition(id, number))));
    return partitions;
  }

  private static boolean has(Map<Uuid, Topic> topics, Uuid topicId, int partition) {
    Topic topic = topics.get(topicId);
    return topic != null && topic.partitions.contains(partition);
  }

  /** Returns a copy with more partitions initializing. */
  BegunTopics beginningWith(Uuid topicId, Topic more) {
    return new BegunTopics(with(beginning, topicId, more), begun, ending);
  }

  /** Returns a copy in which the partitions are initialized and no longer initializing. */
  BegunTopics with(Uuid topicId, Topic more) {
    Map<Uuid, Topic> rest = without(beginning, topicId);
    Topic awaited = beginning.get(topicId);
    if (awaited != null) {
      Set<Integer> partitions = new TreeSet<>(awaited.partitions);
      partitions.removeAll(more.partitions);
      if (!partitions.isEmpty()) {
        rest = with(rest, topicId, new Topic(awaited.name, partitions));
      }
    }
    return new BegunTopics(rest, with(begun, topicId, more), ending);
  }

  /**
   * Returns a copy in which each initializing topic is initialized if all its partitions are in the
   * given set.
   */
  BegunTopics begunWith(Set<TopicIdPartition> partitions) {
    BegunTopics after = this;
    for (Map.Entry<Uuid, Topic> topic : beginning.entrySet()) {
      boolean all =
          topic.getValue().partitions.stream()
              .allMatch(p -> partitions.contains(new TopicIdPartition(topic.getKey(), p)));
      if (all) {
        after =
            new BegunTopics(
                without(after.beginning, topic.getKey()),
                with(after.begun, topic.getKey(), topic.getValue()),
                ending);
      }
    }
    return after;
  }

  /**
   * Returns a copy in which the matching initializing and initialized topics are marked for
   * deletion.
   */
  BegunTopics endingWith(Predicate<Uuid> topics) {
    BegunTopics after = this;
    for (Map<Uuid, Topic> known : List.of(beginning, begun)) {
      for (Map.Entry<Uuid, Topic> topic : known.entrySet()) {
        if (topics.test(topic.getKey())) {
          BegunTopics rest = after.without(topic.getKey());
          after =
              new BegunTopics(
                  rest.beginning, rest.begun, with(after.ending, topic.getKey(), topic.getValue()));
        }
      }
    }
    return after;
  }

  /** Returns a copy without the deleting topics whose partitions are all in the given set. */
  BegunTopics endedWith(Set<TopicIdPartition> partitions) {
    Map<Uuid, Topic> left = new TreeMap<>(ending);
    left.entrySet().removeIf(topic -> partitions.containsAll(partitions(Map.ofEntries(topic))));
    return left.size() == ending.size() ? this : new BegunTopics(beginning, begun, left);
  }

  /** Returns a copy in which the topic is neither initializing nor initialized. */
  BegunTopics without(Uuid topicId) {
    return new BegunTopics(without(beginning, topicId), without(begun, topicId), ending);
  }

  private static Map<Uuid, Topic> with(Map<Uuid, Topic> topics, Uuid topicId, Topic more) {
    Map<Uuid, Topic> all = new TreeMap<>(topics);
    all.merge(topicId, more, (known, added) -> known.with(added.partitions));
    return all;
  }

  private static Map<Uuid, Topic> without(Map<Uuid, Topic> topics, Uuid topicId) {
    if (!topics.containsKey(topicId)) {
      return topics;
    }
    Map<Uuid, Topic> rest = new TreeMap<>(topics);
    rest.remove(topicId);
    return rest;
  }
}
