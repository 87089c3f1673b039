package io.castellan.server.kafka.controller.core;

import static io.castellan.server.kafka.controller.core.KafkaClusterSimulationInvariants.check;
import static java.util.Objects.requireNonNull;

import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.replication.core.InMemoryReplicaLog;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A simulated consumer that reads one partition from the start, from the leader or a follower
 * (KIP-392), and periodically lists the end offset. Like a real client, it never returns to an
 * earlier leader epoch (KIP-320).
 */
final class SimulatedPartitionConsumer {
  private static final int POLL_MS = 40;

  private final SimulationEventScheduler scheduler;
  private final SimulatedZkMetadataStore zooKeeper;
  private final TopicPartition partition;
  private final Object topicId;
  private final Map<Integer, SimulatedBroker> brokers;
  private final SimulatedConsumerIsolationLevel isolation;
  private final List<Long> consumed = new ArrayList<>();
  private int leaderEpoch;
  private long position;

  /** The end offset most recently reported by a leader. */
  private long lastEndOffset;

  SimulatedPartitionConsumer(
      SimulatedZkMetadataStore zooKeeper,
      TopicPartition partition,
      Object topicId,
      Map<Integer, SimulatedBroker> brokers,
      SimulatedConsumerIsolationLevel isolation) {
    this.scheduler = zooKeeper.scheduler;
    this.zooKeeper = zooKeeper;
    this.partition = partition;
    this.topicId = topicId;
    this.brokers = brokers;
    this.isolation = isolation;
    poll();
  }

  TopicPartition partition() {
    return partition;
  }

  private void poll() {
    scheduler.schedule(
        1,
        POLL_MS,
        () -> {
          // Skip a topic that is marked for deletion, because any of its replicas may already be
          // deleted.
          if (!zooKeeper.invariants.recordsLost
              && !zooKeeper.deleteRequests.contains(partition.topic())) {
            List<SimulatedBroker> candidates =
                brokers.values().stream().filter(this::canFetchFrom).toList();
            if (!candidates.isEmpty()) {
              fetchFrom(candidates.get(scheduler.random.nextInt(candidates.size())));
            }
            poll();
          }
        });
  }

  private boolean canFetchFrom(SimulatedBroker broker) {
    SimulatedPartitionReplica replica = broker.replicas().get(partition);
    return broker.up
        && replica != null
        && replica.topicId.equals(topicId)
        && replica.leader >= 0
        && replica.leaderEpoch >= leaderEpoch;
  }

  private void fetchFrom(SimulatedBroker broker) {
    SimulatedPartitionReplica replica = requireNonNull(broker.replicas().get(partition));
    leaderEpoch = replica.leaderEpoch;
    List<InMemoryReplicaLog.Entry> entries = replica.log.entries();
    if (replica.leader == broker.id) {
      check(
          position <= entries.size(),
          () -> this + " has read more than the leader " + broker.id + " has");
      Long endOffset = replica.reportedEndOffset(isolation, scheduler.injectedBug);
      if (endOffset != null) {
        check(
            endOffset >= lastEndOffset,
            () -> this + " saw the end offset go back from " + lastEndOffset + " to " + endOffset);
        lastEndOffset = endOffset;
      }
    }
    long limit = isolation.readableEndOffset(replica.log, scheduler.injectedBug);
    for (; position < limit; position++) {
      long record = entries.get((int) position).value();
      zooKeeper.invariants.onCommitted(
          SimulatedBroker.partitionKey(partition, replica), position, record, () -> " for " + this);
      if (isolation.isVisible(replica.log, record)) {
        consumed.add(record);
      }
    }
  }

  /** Checks that the consumer has read exactly the records visible at its isolation level. */
  void verify(@Nullable SimulatedPartitionReplica leader) {
    if (leader == null || !leader.topicId.equals(topicId)) {
      return; // The topic was deleted, so there is nothing to verify.
    }
    List<Long> expected =
        leader.log.entries().stream()
            .limit(isolation.readableEndOffset(leader.log, KafkaSimulationInjectedBug.NONE))
            .map(InMemoryReplicaLog.Entry::value)
            .filter(record -> isolation.isVisible(leader.log, record))
            .toList();
    check(
        consumed.equals(expected),
        () -> this + " has read " + consumed + ", but expected " + expected);
  }

  @Override
  public String toString() {
    return "consumer of " + partition + " " + isolation;
  }
}
