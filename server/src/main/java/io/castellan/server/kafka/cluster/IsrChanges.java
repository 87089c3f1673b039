package io.castellan.server.kafka.cluster;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.znodes.PartitionStateZnode;
import java.util.HashSet;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Processes ISR change requests from partition leaders. Part of the {@link Controller}.
 *
 * <p>A request is validated against the current state, written if valid, and then validated again.
 * A request that equals the current state succeeds regardless of who wrote that state, so lost
 * responses and lost writes need no bookkeeping.
 */
final class IsrChanges {
  private final ClusterState cluster;
  private final PartitionStates states;

  IsrChanges(ClusterState cluster, PartitionStates states) {
    this.cluster = cluster;
    this.states = states;
  }

  /**
   * Validates a request and starts the write if it is valid.
   *
   * @return null if the partition has a write in flight; resubmit the request when it completes
   */
  @Nullable IsrVerdict ask(IsrAsk ask, ControllerOutput output) {
    TopicEntry topic = cluster.topics.get(ask.topicPartition().topic());
    PartitionEntry partition = cluster.find(ask.topicPartition());
    PartitionStateZnode state = partition == null ? null : partition.state;
    if (topic != null && !topic.begun) {
      // The topic is waiting for its ID. An Apache Kafka leader would not retry after
      // UNKNOWN_TOPIC_OR_PARTITION.
      return new IsrVerdict(ErrorCode.NOT_CONTROLLER, null, -1);
    }
    if (topic == null || partition == null || state == null || !cluster.isRunning(topic)) {
      return new IsrVerdict(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, null, -1);
    }
    if (partition.wanted != null || topic.isBeingChanged(partition)) {
      return null; // The pending write may remove the joining replica from the assignment.
    }
    if (partition.unreadable) {
      partition.unreadable = false; // The leader retries later, which retries the write.
      return new IsrVerdict(ErrorCode.UNKNOWN_SERVER_ERROR, null, -1);
    }
    PartitionStateZnode asked =
        new PartitionStateZnode(
            cluster.rules.epoch(), ask.leader(), ask.leaderEpoch(), ask.isr(), ask.recovering());
    ErrorCode error = judge(ask, asked, partition, state);
    if (error != null) {
      if (error == ErrorCode.INELIGIBLE_REPLICA && countsOnFormerLife(ask)) {
        output.addRejectedIsrExpansion(ask.topicPartition());
      }
      if (error == ErrorCode.INELIGIBLE_REPLICA && ask.awaitsEpoch()) {
        states.renew(topic, partition, output);
        if (partition.wanted != null) {
          return null;
        }
      }
      return new IsrVerdict(error, state, partition.version);
    }
    states.alter(partition, asked, output);
    return null;
  }

  /** Returns the error code to respond with, or null if the proposed state should be written. */
  private @Nullable ErrorCode judge(
      IsrAsk ask, PartitionStateZnode asked, PartitionEntry partition, PartitionStateZnode state) {
    if (ask.leaderEpoch() > state.leaderEpoch() || ask.partitionEpoch() > partition.version) {
      return ErrorCode.NOT_CONTROLLER; // The leader has heard from a newer controller.
    }
    if (ask.leaderEpoch() < state.leaderEpoch()) {
      return ErrorCode.FENCED_LEADER_EPOCH;
    }
    if (isSame(asked, state)) {
      return ErrorCode.NONE;
    }
    if (ask.partitionEpoch() < partition.version) {
      return ErrorCode.INVALID_UPDATE_VERSION;
    }
    // KIP-704: a recovering leader is the only ISR member, and a recovered leader cannot become
    // recovering again.
    if (ask.leader() != state.leader()
        || !ask.isr().contains(ask.leader())
        || (ask.recovering() && (ask.isr().size() > 1 || !state.recovering()))) {
      return ErrorCode.INVALID_REQUEST;
    }
    return areEligible(ask, partition, state) ? null : ErrorCode.INELIGIBLE_REPLICA;
  }

  private static boolean isSame(PartitionStateZnode asked, PartitionStateZnode state) {
    return asked.leader() == state.leader()
        && new HashSet<>(asked.isr()).equals(new HashSet<>(state.isr()))
        && asked.recovering() == state.recovering();
  }

  /**
   * Returns whether every proposed member is an online replica with a current broker epoch. A
   * joining member must also not be shutting down.
   */
  private boolean areEligible(IsrAsk ask, PartitionEntry partition, PartitionStateZnode state) {
    List<Integer> isr = ask.isr();
    for (int i = 0; i < isr.size(); i++) {
      int member = isr.get(i);
      boolean joins = !state.isr().contains(member);
      if (!partition.assignment.replicas().contains(member)
          || !cluster.isOnline(member, partition.topicPartition)
          || isFormerLife(ask, i)
          || (joins && !cluster.isStaying(member))) {
        return false;
      }
    }
    return true;
  }

  private boolean countsOnFormerLife(IsrAsk ask) {
    for (int i = 0; i < ask.isr().size(); i++) {
      if (isFormerLife(ask, i)) {
        return true;
      }
    }
    return false;
  }

  /**
   * Returns whether a proposed member has restarted since its last fetch, and so may have lost
   * records (KIP-903).
   */
  private boolean isFormerLife(IsrAsk ask, int index) {
    BrokerImage broker = cluster.live.get(ask.isr().get(index));
    long epoch = index < ask.brokerEpochs().size() ? ask.brokerEpochs().get(index) : -1;
    return broker != null && epoch != -1 && epoch != broker.epoch();
  }
}
