package io.castellan.server.kafka.cluster;

import io.castellan.server.kafka.TopicPartition;
import io.castellan.server.kafka.cluster.ControllerOutput.StopReplica;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;

/**
 * The end of topics: first nobody sees a topic any more, then every replica's log is deleted, and
 * when all brokers have said so, its znodes. A broker that is down holds up the last step only: it
 * is told to delete its logs when it is back. Part of the {@link Controller}.
 */
final class Deletions {
  private final ClusterState cluster;
  private final Reassignments reassignments;

  /** Replicas whose deletion has not been confirmed, by topic. */
  private final Map<String, Set<StopReplica>> open = new HashMap<>();

  Deletions(ClusterState cluster, Reassignments reassignments) {
    this.cluster = cluster;
    this.reassignments = reassignments;
  }

  /** There are wishes to delete topics. */
  void onRequests(Collection<String> names, ControllerOutput output) {
    for (String name : names) {
      if (!cluster.rules.deletionAllowed() || !cluster.topics.containsKey(name)) {
        output.write(new ControllerWrite.DropDeleteRequest(name));
      } else if (cluster.deleteRequests.add(name)) {
        tryDelete(name, output);
      }
    }
  }

  /** An earlier controller may have begun with any of them. */
  void tryAll(ControllerOutput output) {
    cluster.deleteRequests.forEach(topic -> tryDelete(topic, output));
  }

  /**
   * Begin to delete a topic, once no write of ours is on its way: it would recreate what we delete.
   */
  void tryDelete(String name, ControllerOutput output) {
    TopicEntry topic = cluster.topics.get(name);
    if (topic == null
        || !cluster.deleteRequests.contains(name)
        || topic.deleting
        || topic.hasWriteOnItsWay()) {
      return;
    }
    topic.deleting = true;
    reassignments.onTopicGone(name, output);
    output.forget(topic.image(cluster));
    stopAll(topic, false, output);
    Set<StopReplica> stops = stopAll(topic, true, output);
    open.put(name, stops);
    Set<Integer> missing = new TreeSet<>();
    stops.stream().filter(this::isHeldUp).forEach(stop -> missing.add(stop.brokerId()));
    if (!missing.isEmpty()) {
      output.deletionAwaits(name, missing);
    }
    finish(name, output);
  }

  /**
   * Stop a topic's replicas, and delete their logs or keep them.
   *
   * @return what all of them are to do, also those that are down
   */
  Set<StopReplica> stopAll(TopicEntry topic, boolean delete, ControllerOutput output) {
    Set<StopReplica> stops = new HashSet<>();
    for (PartitionEntry partition : topic.partitions.values()) {
      for (int replica : partition.hosts()) {
        StopReplica stop =
            new StopReplica(replica, partition.topicPartition, Controller.DELETED_EPOCH, delete);
        stops.add(stop);
        if (cluster.live.containsKey(replica)) {
          output.stop(stop);
        }
      }
    }
    return stops;
  }

  /**
   * Brokers have come, or logs of theirs serve again: they are asked for what they have not
   * confirmed. One whose process lived on while it was away shows the topics still.
   */
  void tellArrived(Set<Integer> arrived, ControllerOutput output) {
    if (arrived.isEmpty()) {
      return;
    }
    open.forEach(
        (name, stops) -> {
          TopicEntry topic = cluster.topics.get(name);
          if (topic != null) {
            output.forget(topic.image(cluster));
          }
          stops.stream().filter(stop -> arrived.contains(stop.brokerId())).forEach(output::stop);
        });
  }

  /** Whether a topic's deletion has begun, and cannot end before a broker or a disk is back. */
  boolean isHeldUp(String topic) {
    return open.getOrDefault(topic, Set.of()).stream().anyMatch(this::isHeldUp);
  }

  /** Passes on each replica whose deletion waits for a broker or a disk. */
  void forEachHeldUp(Consumer<StopReplica> each) {
    open.values().forEach(stops -> stops.stream().filter(this::isHeldUp).forEach(each));
  }

  private boolean isHeldUp(StopReplica stop) {
    return !cluster.isOnline(stop.brokerId(), stop.topicPartition());
  }

  /** Whether replicas of a topic have yet to confirm that they are gone. */
  boolean isOpen(String topic) {
    return open.containsKey(topic);
  }

  /** A replica's log is gone. */
  void onDeleted(int replica, TopicPartition topicPartition, ControllerOutput output) {
    Set<StopReplica> stops = open.get(topicPartition.topic());
    if (stops != null
        && stops.remove(new StopReplica(replica, topicPartition, Controller.DELETED_EPOCH, true))) {
      finish(topicPartition.topic(), output);
    }
  }

  private void finish(String name, ControllerOutput output) {
    TopicEntry topic = cluster.topics.get(name);
    Set<StopReplica> stops = open.get(name);
    if (topic != null && stops != null && stops.isEmpty()) {
      open.remove(name);
      output.write(new ControllerWrite.DeleteTopic(name, Set.copyOf(topic.partitions.keySet())));
    }
  }

  /** A topic's znodes are gone, by our own hand or another's. */
  void onTopicDeleted(String name) {
    open.remove(name);
    cluster.deleteRequests.remove(name);
  }
}
