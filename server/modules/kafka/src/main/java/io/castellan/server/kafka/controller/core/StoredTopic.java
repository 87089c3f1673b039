package io.castellan.server.kafka.controller.core;

import io.castellan.server.kafka.metadata.PartitionState;
import io.castellan.server.kafka.metadata.TopicAssignment;
import java.util.Map;

/**
 * A topic as read from the metadata store.
 *
 * @param version the version of the assignment, on which writes are conditional
 * @param states the partition states that exist, by partition index
 */
public record StoredTopic(
    String name, TopicAssignment assignment, int version, Map<Integer, VersionedState> states) {

  /**
   * A partition state as read from the metadata store.
   *
   * @param version the partition epoch, on which writes are conditional
   */
  public record VersionedState(PartitionState state, int version) {}
}
