package io.castellan.server.kafka.controller.core;

import io.castellan.server.kafka.zk.data.PartitionStateZnode;
import io.castellan.server.kafka.zk.data.TopicZnode;
import java.util.Map;

/**
 * A topic as read from ZooKeeper.
 *
 * @param znode the replica assignment
 * @param version the data version of the topic's znode
 * @param states the partition states that exist, by partition index
 */
public record TopicAssignmentAndPartitionStates(
    String name, TopicZnode znode, int version, Map<Integer, VersionedState> states) {

  /**
   * A partition state as read from ZooKeeper.
   *
   * @param version the znode's data version, which is the partition epoch
   */
  public record VersionedState(PartitionStateZnode state, int version) {}
}
