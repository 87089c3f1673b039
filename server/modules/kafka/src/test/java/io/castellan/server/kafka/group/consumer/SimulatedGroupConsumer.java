package io.castellan.server.kafka.group.consumer;

import io.castellan.server.kafka.group.common.TopicIdPartition;
import java.util.Set;

/** A simulated consumer that uses either rebalance protocol. */
interface SimulatedGroupConsumer {
  /** Returns the partitions that this consumer currently consumes. */
  Set<TopicIdPartition> ownedPartitions();

  /** Sends the consumer's next request, if one is due. */
  void step();

  /** Stops consuming if the consumer's session may have expired on the coordinator. */
  void checkSessionTimeout();

  /** Commits an offset. */
  void commit();

  /** Leaves the group permanently. */
  void leave();
}
