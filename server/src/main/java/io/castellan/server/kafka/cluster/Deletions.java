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
 * Deletes topics in three steps: hide the topic from clients, delete every replica's log, and
 * delete the znodes once all brokers have confirmed. An offline broker blocks only the last step
 * and deletes its logs when it returns. Part of the {@link Controller}.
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

  /** Handles topic deletion requests. */
  void onRequests(Collection<String> names, ControllerOutput output) {
    for (String name : names) {
      if (!cluster.rules.deletionAllowed() || !cluster.topics.containsKey(name)) {
        output.write(new ControllerWrite.DropDeleteRequest(name));
      } else if (cluster.deleteRequests.add(name)) {
        tryDelete(name, output);
      }
    }
  }

  /** Resumes all requested deletions, which a previous controller may have started. */
  void tryAll(ControllerOutput output) {
    cluster.deleteRequests.forEach(topic -> tryDelete(topic, output));
  }

  /**
   * Starts deleting a topic unless it has a write in flight, which could recreate a deleted znode.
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
   * Stops a topic's replicas and optionally deletes their logs.
   *
   * @return the instructions for all replicas, including offline ones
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
   * Resends unconfirmed deletions to brokers that have returned or recovered a log directory. The
   * topics are also removed from the metadata again, because a broker that only lost its session
   * still has them.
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

  /** Returns whether the topic's deletion is waiting for an offline broker or log directory. */
  boolean isHeldUp(String topic) {
    return open.getOrDefault(topic, Set.of()).stream().anyMatch(this::isHeldUp);
  }

  /**
   * Calls the action for each replica whose deletion is waiting for an offline broker or log
   * directory.
   */
  void forEachHeldUp(Consumer<StopReplica> each) {
    open.values().forEach(stops -> stops.stream().filter(this::isHeldUp).forEach(each));
  }

  private boolean isHeldUp(StopReplica stop) {
    return !cluster.isOnline(stop.brokerId(), stop.topicPartition());
  }

  /** Returns whether any replica of the topic has yet to confirm its deletion. */
  boolean isOpen(String topic) {
    return open.containsKey(topic);
  }

  /** Handles the confirmed deletion of a replica's log. */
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

  /**
   * Clears the deletion state of a topic whose znodes were removed by this controller or
   * externally.
   */
  void onTopicDeleted(String name) {
    open.remove(name);
    cluster.deleteRequests.remove(name);
  }
}
