package io.castellan.server.kafka.cluster;

import io.castellan.server.kafka.znodes.TopicZnode;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Serializes the writes of each topic's znode. Changes made while a write is in flight go into the
 * next one. Part of the {@link Controller}.
 */
final class TopicWrites {
  private final ClusterState cluster;

  TopicWrites(ClusterState cluster) {
    this.cluster = cluster;
  }

  /** Assigns an ID to a topic that an older tool or broker created without one (KIP-516). */
  void giveId(TopicEntry topic, ControllerOutput output) {
    if (!topic.writing) {
      topic.wantedId = cluster.rules.newTopicId().get();
      write(topic, output);
    }
  }

  /** Writes the topic's znode unless a write is already in flight. */
  void write(TopicEntry topic, ControllerOutput output) {
    if (!topic.writing) {
      topic.writing = true;
      topic.changesInWrite = new TreeMap<>(topic.changes);
      output.write(new ControllerWrite.SetTopic(topic.name, topic.znode(), topic.version));
    }
  }

  /**
   * Handles a completed write. The caller must apply the returned assignments before it calls
   * {@link #retry}, or the old ones would be written back.
   *
   * @param version the znode's new data version, or -1 after a version conflict
   * @return the assignments that were stored
   */
  Map<Integer, TopicZnode.Assignment> onWritten(TopicEntry topic, int version) {
    Map<Integer, TopicZnode.Assignment> written = topic.changesInWrite;
    topic.writing = false;
    topic.changesInWrite = Map.of();
    if (version < 0) {
      topic.wantedId = null;
      return Map.of(); // The znode is read again before the write is retried.
    }
    topic.version = version;
    topic.id = topic.id == null ? topic.wantedId : topic.id;
    topic.wantedId = null;
    topic
        .changes
        .entrySet()
        .removeIf(change -> change.getValue().equals(written.get(change.getKey())));
    return written;
  }

  /**
   * Drops the assignment changes of a write that exceeded ZooKeeper's size limit. Changes that are
   * already in effect, such as a completed reassignment, stay pending.
   *
   * @return the partitions whose changes were dropped
   */
  List<PartitionEntry> onTooLong(TopicEntry topic) {
    List<PartitionEntry> refused = new ArrayList<>();
    topic.changesInWrite.forEach(
        (number, change) -> {
          PartitionEntry partition = topic.partitions.get(number);
          if (partition != null
              && !change.equals(partition.assignment)
              && topic.changes.remove(number, change)) {
            refused.add(partition);
          }
        });
    return refused;
  }

  /** Writes the pending assignments, if there are any. */
  void retry(TopicEntry topic, ControllerOutput output) {
    if (!topic.changes.isEmpty()) {
      write(topic, output);
    }
  }
}
