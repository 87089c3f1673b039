package io.castellan.server.kafka.controller.core;

import io.castellan.server.kafka.metadata.ReplicaAssignment;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Serializes the writes of each topic's znode. Changes made while a write is in flight go into the
 * next one. Part of the {@link ControllerStateMachine}.
 */
final class AssignmentWriter {
  private final ControllerContext context;

  AssignmentWriter(ControllerContext context) {
    this.context = context;
  }

  /** Assigns an ID to a topic that an older tool or broker created without one (KIP-516). */
  void assignTopicId(ControllerTopicState topic, ControllerEventSideEffects output) {
    if (!topic.writeInFlight) {
      topic.pendingId = context.config.newTopicId().get();
      write(topic, output);
    }
  }

  /** Writes the topic's znode unless a write is already in flight. */
  void write(ControllerTopicState topic, ControllerEventSideEffects output) {
    if (!topic.writeInFlight) {
      topic.writeInFlight = true;
      topic.assignmentsInFlight = new TreeMap<>(topic.pendingAssignments);
      output.write(new MetadataWrite.SetTopic(topic.name, topic.assignment(), topic.version));
    }
  }

  /**
   * Handles a completed write of a topic's znode. The caller must apply the returned replica
   * assignments before it calls {@link #writePending}, or the old assignments would be written
   * back.
   *
   * @param version the znode's new data version, or -1 after a version conflict
   * @return the assignments that were stored
   */
  Map<Integer, ReplicaAssignment> onWritten(ControllerTopicState topic, int version) {
    Map<Integer, ReplicaAssignment> written = topic.assignmentsInFlight;
    topic.writeInFlight = false;
    topic.assignmentsInFlight = Map.of();
    if (version < 0) {
      topic.pendingId = null;
      // The write hit a version conflict, so nothing was stored. The topic's znode is read again
      // before the write is retried.
      return Map.of();
    }
    topic.version = version;
    topic.id = topic.id == null ? topic.pendingId : topic.id;
    topic.pendingId = null;
    topic
        .pendingAssignments
        .entrySet()
        .removeIf(change -> change.getValue().equals(written.get(change.getKey())));
    return written;
  }

  /**
   * Drops the pending replica assignment changes after ZooKeeper rejected the topic's znode as too
   * large. Changes that are already in effect on the controller, such as a completed reassignment,
   * are kept and written again later.
   *
   * @return the partitions whose changes were dropped
   */
  List<ControllerPartitionState> onTooLarge(ControllerTopicState topic) {
    List<ControllerPartitionState> rejected = new ArrayList<>();
    topic.assignmentsInFlight.forEach((partitionIndex, change) -> {
      ControllerPartitionState partition = topic.partitions.get(partitionIndex);
      if (partition != null
          && !change.equals(partition.assignment)
          && topic.pendingAssignments.remove(partitionIndex, change)) {
        rejected.add(partition);
      }
    });
    return rejected;
  }

  /** Writes the topic's pending replica assignment changes to its znode, if there are any. */
  void writePending(ControllerTopicState topic, ControllerEventSideEffects output) {
    if (!topic.pendingAssignments.isEmpty()) {
      write(topic, output);
    }
  }
}
