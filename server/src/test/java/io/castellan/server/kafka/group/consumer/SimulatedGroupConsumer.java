package io.castellan.server.kafka.group.consumer;

import io.castellan.server.kafka.group.common.TopicIdPartition;
import java.util.Set;

/** A simulated consumer that uses either rebalance protocol. */
interface SimulatedGroupConsumer {
  /** Returns the partitions that it currently consumes. */
  Set<TopicIdPartition> ownedPartitions();

  /** Sends its next request, if one is due. */
  void step();

  /** Stops consuming if its session may have expired on the coordinator. */
  void checkSessionTimeout();

  /** Commits an offset. */
  void commit();

  /** Leaves the group permanently. */
  void leave();
}
