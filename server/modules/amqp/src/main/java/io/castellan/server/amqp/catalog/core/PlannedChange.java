package io.castellan.server.amqp.catalog.core;

import io.castellan.server.amqp.definition.Definition.Member;
import java.util.List;
import java.util.Map;

/** A change that the {@link ClusterPlanner} asks for, until its view shows the effect. */
public sealed interface PlannedChange {
  record Reassign(String topic, Map<Integer, List<Integer>> replicas) implements PlannedChange {}

  record ElectPreferred(String topic, List<Integer> partitions) implements PlannedChange {}

  record SetMinInSync(String topic, int replicas) implements PlannedChange {}

  /** Records that a member's run has ended, which deletes its transient queues. */
  record EndRun(Member member) implements PlannedChange {}

  /** Removes a member whose broker has been retired. */
  record Forget(Member member) implements PlannedChange {}
}
