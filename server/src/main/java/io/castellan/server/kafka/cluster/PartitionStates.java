package io.castellan.server.kafka.cluster;

import io.castellan.server.kafka.cluster.ControllerOutput.StopReplica;
import io.castellan.server.kafka.znodes.PartitionStateZnode;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Moves partitions from new (assigned, without a state) to online, and between online and offline
 * as brokers join and leave. Part of the {@link Controller}.
 *
 * <p>Every event calls {@link #settle} for the partitions that it affects. That method compares
 * each state with the result of the {@link LeaderElection} rules and starts a write where they
 * differ. A partition is skipped while its write is in flight and reconciled again when the write
 * completes, so no event is lost.
 */
final class PartitionStates {
  private final ClusterState cluster;
  private final Reassignments reassignments;

  PartitionStates(ClusterState cluster, Reassignments reassignments) {
    this.cluster = cluster;
    this.reassignments = reassignments;
  }

  /**
   * Applies the election rules to the partitions and starts a write for each state that must
   * change.
   */
  void settle(TopicEntry topic, Collection<PartitionEntry> partitions, ControllerOutput output) {
    if (!cluster.isRunning(topic)) {
      return;
    }
    Map<Integer, PartitionStateZnode> firstStates = new TreeMap<>();
    for (PartitionEntry partition : partitions) {
      PartitionStateZnode wanted =
          partition.wanted == null && !topic.isLosingReplicas(partition)
              ? next(topic, partition, output)
              : null;
      if (wanted != null) {
        partition.wanted = wanted;
        if (partition.state == null) {
          firstStates.put(partition.topicPartition.partition(), wanted);
        } else {
          output.write(
              new ControllerWrite.SetState(partition.topicPartition, wanted, partition.version));
        }
      }
    }
    if (!firstStates.isEmpty()) {
      output.write(new ControllerWrite.CreateStates(topic.name, firstStates));
    }
  }

  /**
   * Returns the state that the partition should have, or null if it needs no change or no replica
   * can lead yet.
   */
  private @Nullable PartitionStateZnode next(
      TopicEntry topic, PartitionEntry partition, ControllerOutput output) {
    PartitionStateZnode state = partition.state;
    partition.ending =
        partition.isReadyToEnd() && !topic.isBeingChanged(partition) && hasTarget(partition);
    LeaderElection election =
        election(
            partition, partition.ending ? partition.target() : partition.assignment.replicas());
    if (state == null) {
      return election.first();
    }
    if (partition.isUnquestioned() && election.isSettled(state)) {
      return null;
    }
    if (reassignments.hasGivenUpTooMuch(partition, state)) {
      reassignments.takeBack(topic, partition, state, output);
      return null;
    }
    ElectionType wish = partition.wish;
    partition.wish = null;
    Set<Integer> doubted = partition.doubted;
    partition.doubted = Set.of();
    // Bump the epoch even if the leader stays. Otherwise followers could not distinguish its new
    // records from those it lost, and would keep the lost ones.
    partition.renew |= doubted.contains(state.leader());
    int leastInSync = cluster.leastInSync(partition);
    // Recompute the ELR with the current min ISR: if it was lowered, the ISR may have acknowledged
    // more since.
    PartitionStateZnode known =
        state.withEligible(election.eligible(state, state, leastInSync, doubted));
    PartitionStateZnode trusted = election.trust(known, doubted);
    if (!trusted.equals(known) && doubted.contains(election.repair(state, false).leader())) {
      output.addSkippedLeaderCandidate(partition.topicPartition);
    }
    PartitionStateZnode next =
        election.repair(
            trusted,
            wish == ElectionType.UNCLEAN || cluster.rules.uncleanAllowed().test(topic.name));
    if (wish == ElectionType.PREFERRED) {
      next = election.prefer(next);
    }
    next = next.withEligible(election.eligible(known, next, leastInSync, doubted));
    if (next.equals(state) && !partition.renew && !partition.ending) {
      return null;
    }
    partition.motives = new PartitionEntry.Motives(partition.renew, doubted, wish);
    partition.renew = false;
    if (next.leader() != state.leader() && next.leader() != PartitionImage.NO_LEADER) {
      output.elect(partition.topicPartition, next.leader(), !trusted.isr().contains(next.leader()));
    }
    return election.next(state, next);
  }

  /**
   * Returns whether all target replicas are online and not shutting down. The old replicas are not
   * deleted before then.
   */
  private boolean hasTarget(PartitionEntry partition) {
    return partition.target().stream()
        .allMatch(id -> cluster.isOnline(id, partition.topicPartition) && cluster.isStaying(id));
  }

  private LeaderElection election(PartitionEntry partition, List<Integer> replicas) {
    return new LeaderElection(
        replicas,
        id -> cluster.isOnline(id, partition.topicPartition),
        cluster::isStaying,
        cluster.rules.epoch());
  }

  /** Rewrites the state with a new leader epoch and notifies all replicas. */
  void renew(TopicEntry topic, PartitionEntry partition, ControllerOutput output) {
    partition.renew = true;
    settle(topic, List.of(partition), output);
  }

  /**
   * Starts writing a validated ISR change from the leader.
   *
   * @see IsrChanges
   */
  void alter(PartitionEntry partition, PartitionStateZnode asked, ControllerOutput output) {
    PartitionStateZnode before = partition.state == null ? asked : partition.state;
    int leastInSync = cluster.leastInSync(partition);
    PartitionStateZnode wanted =
        asked.withEligible(
            election(partition, partition.assignment.replicas())
                .eligible(before, asked, leastInSync, partition.doubted));
    partition.wanted = wanted;
    partition.byLeader = true;
    output.write(new ControllerWrite.SetState(partition.topicPartition, wanted, partition.version));
  }

  /** Handles the successful write of the pending state. */
  void onWritten(PartitionEntry partition, int version, ControllerOutput output) {
    if (partition.wanted != null) {
      takeUp(partition, partition.wanted, version, output);
    }
  }

  /**
   * Handles a write that found an unexpected version in ZooKeeper.
   *
   * @param found the stored state, or null if there is none
   */
  void onFound(
      PartitionEntry partition,
      TopicSnapshot.@Nullable VersionedState found,
      ControllerOutput output) {
    if (found == null) {
      createAgain(partition, output);
      return;
    }
    if (!found.state().equals(partition.wanted)) {
      // This is another writer's state, not this controller's write with a lost response.
      partition.onUnwritten(true);
      // A leader that may have lost records must not start under its old epoch, so replicas are
      // sent only the next one.
      partition.byLeader = partition.doubted.contains(found.state().leader());
    }
    takeUp(partition, found.state(), found.version(), output);
  }

  /** Handles an ISR change that a leader wrote directly to ZooKeeper (before KIP-497). */
  void onIsrRead(
      PartitionEntry partition, TopicSnapshot.VersionedState read, ControllerOutput output) {
    // If a write is in flight, its version conflict will reveal the same state.
    if (partition.wanted == null && partition.state != null && read.version() > partition.version) {
      partition.byLeader = true;
      takeUp(partition, read.state(), read.version(), output);
    }
  }

  /**
   * Recreates an externally deleted state znode from the pending state. Unlike an initial state, it
   * has a leader epoch that no replica has seen and the ISR that holds all acknowledged records.
   */
  private void createAgain(PartitionEntry partition, ControllerOutput output) {
    TopicEntry topic = cluster.topics.get(partition.topicPartition.topic());
    PartitionStateZnode wanted = partition.wanted;
    if (wanted == null || topic == null || cluster.deleteRequests.contains(topic.name)) {
      giveUp(partition, output);
      return;
    }
    output.write(
        new ControllerWrite.CreateStates(
            topic.name, Map.of(partition.topicPartition.partition(), wanted)));
  }

  /**
   * Abandons the pending write. The state is computed again when the partition is next reconciled.
   */
  static void giveUp(PartitionEntry partition, ControllerOutput output) {
    partition.onUnwritten(false);
    partition.wanted = null;
    output.markWriteCompleted(partition.topicPartition);
  }

  /**
   * Adopts a state stored in ZooKeeper, notifies the replicas and all brokers, and reconciles the
   * partition again.
   */
  private void takeUp(
      PartitionEntry partition, PartitionStateZnode state, int version, ControllerOutput output) {
    PartitionStateZnode former = partition.state;
    final boolean isNew = former == null;
    final int formerLeader = former == null ? PartitionImage.NO_LEADER : former.leader();
    partition.state = state;
    partition.version = version;
    partition.wanted = null;
    partition.motives = null;
    partition.unreadable = false;
    TopicEntry topic = cluster.topics.get(partition.topicPartition.topic());
    if (topic == null || topic.deleting) {
      return;
    }
    if (partition.ending && !topic.isBeingChanged(partition) && hasTarget(partition)) {
      reassignments.end(topic, partition, output);
    }
    partition.ending = false;
    reassignments.deleteAbandoned(partition, state, output);
    if (!partition.byLeader) {
      tell(topic, partition, isNew, formerLeader, output);
    }
    partition.byLeader = false;
    output.show(topic);
    settle(topic, List.of(partition), output);
    output.settledUnlessWanted(partition);
  }

  /**
   * Sends LeaderAndIsr to the live replicas, and StopReplica to those that are shutting down and
   * outside the ISR. The previous leader always gets LeaderAndIsr, because an Apache Kafka broker
   * that only gets StopReplica keeps accepting records.
   */
  private void tell(
      TopicEntry topic,
      PartitionEntry partition,
      boolean isNew,
      int formerLeader,
      ControllerOutput output) {
    PartitionStateZnode state = partition.state;
    if (state == null) {
      return;
    }
    PartitionDecision decision = decision(topic, partition, state);
    for (int replica : decision.replicas()) {
      if (!cluster.live.containsKey(replica)) {
        continue;
      }
      if (cluster.isStaying(replica) || state.isr().contains(replica) || replica == formerLeader) {
        // An ISR member is never marked as new, or it could become leader with an empty log.
        boolean joins = decision.adding().contains(replica) && !state.isr().contains(replica);
        output.decide(replica, decision.withNew(isNew || joins));
      } else {
        output.stop(new StopReplica(replica, partition.topicPartition, state.leaderEpoch(), false));
      }
    }
  }

  /** Sends newly available brokers the current state of all their partitions. */
  void tellArrived(TopicEntry topic, Set<Integer> arrived, ControllerOutput output) {
    if (!topic.begun || topic.deleting) {
      return;
    }
    for (PartitionEntry partition : topic.partitions.values()) {
      PartitionStateZnode state = partition.state;
      if (state == null) {
        continue;
      }
      if (partition.wanted != null) {
        // Make sure that the pending state is sent once stored, even if the leader requested it.
        partition.byLeader &= partition.assignment.replicas().stream().noneMatch(arrived::contains);
      }
      PartitionDecision decision = null;
      for (int replica : partition.assignment.replicas()) {
        // Skip the leader while a write is pending, because it may be about to lose leadership.
        if (arrived.contains(replica) && (partition.wanted == null || replica != state.leader())) {
          decision = decision == null ? decision(topic, partition, state) : decision;
          output.decide(replica, decision);
        }
      }
    }
  }

  private static PartitionDecision decision(
      TopicEntry topic, PartitionEntry partition, PartitionStateZnode state) {
    return new PartitionDecision(
        partition.topicPartition,
        topic.idOrZero(),
        state,
        partition.version,
        partition.assignment.replicas(),
        partition.assignment.adding(),
        partition.assignment.removing(),
        false);
  }
}
