package io.castellan.server.kafka.controller.core;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.metadata.BrokerImage;
import io.castellan.server.kafka.metadata.ReplicaAssignment;
import io.castellan.server.kafka.metadata.TopicAssignment;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The decision logic of the elected controller: leader elections, ISR changes, reassignments, and
 * topic creation and deletion. An instance lives from election to resignation. It is a pure state
 * machine, owned by the one thread that feeds it events.
 *
 * <p>Each event is routed to {@link PartitionStateMachine}, {@link ReassignmentManager}, {@link
 * IsrChangeProcessor}, {@link LeaderElectionManager} or {@link TopicDeletionManager}, which share a
 * {@link ControllerContext}. Their effects are returned as one {@link ControllerEventSideEffects}.
 */
public final class ControllerStateMachine {
  /** The sentinel leader epoch in a StopReplica request for a topic that is being deleted. */
  public static final int EPOCH_DURING_DELETE = -2;

  private final ControllerContext context;
  private final AssignmentWriter topicWriter;
  private final ReassignmentManager reassignments;
  private final PartitionStateMachine partitionStateMachine;
  private final IsrChangeProcessor isrChanges;
  private final LeaderElectionManager elections;
  private final TopicDeletionManager deletions;

  public ControllerStateMachine(ControllerConfig config) {
    this.context = new ControllerContext(config);
    this.topicWriter = new AssignmentWriter(context);
    this.reassignments = new ReassignmentManager(context, topicWriter);
    this.partitionStateMachine = new PartitionStateMachine(context, reassignments);
    this.isrChanges = new IsrChangeProcessor(context, partitionStateMachine);
    this.elections = new LeaderElectionManager(context, partitionStateMachine);
    this.deletions = new TopicDeletionManager(context, reassignments);
  }

  /** Returns the controller epoch. */
  public int epoch() {
    return context.config.epoch();
  }

  /** Returns whether the topic exists, even if it is not visible to clients. */
  public boolean knowsTopic(String topic) {
    return context.topics.containsKey(topic);
  }

  /**
   * Returns the names of the topics with these IDs, even if they are not visible to clients.
   * Unknown IDs are omitted. Each call scans all topics.
   */
  public Map<Uuid, String> topicNamesById(Set<Uuid> ids) {
    Map<Uuid, String> names = new HashMap<>();
    for (ControllerTopicState topic : context.topics.values()) {
      if (topic.id != null && ids.contains(topic.id)) {
        names.put(topic.id, topic.name);
      }
    }
    return names;
  }

  /** Returns the names of all topics, including those not visible to clients. */
  public Set<String> topicNames() {
    return new HashSet<>(context.topics.keySet());
  }

  public boolean isMarkedForDeletion(String topic) {
    return context.topicsToDelete.contains(topic);
  }

  /** Returns whether the topic's deletion is waiting for an offline broker or log directory. */
  public boolean isDeletionBlocked(String topic) {
    return deletions.isBlocked(topic);
  }

  /**
   * Returns whether the partition has no ZooKeeper write in flight. When a pending write completes,
   * the partition appears in {@link ControllerEventSideEffects#completedWrites()}.
   */
  public boolean hasNoPendingWrite(TopicPartition topicPartition) {
    ControllerTopicState topic = context.topics.get(topicPartition.topic());
    ControllerPartitionState partition = context.find(topicPartition);
    return topic == null
        || partition == null
        || (partition.pendingState == null && !topic.hasPendingAssignment(partition));
  }

  /**
   * Returns the partition's replica count before any ongoing reassignment, or 0 if the partition
   * does not exist.
   */
  public int replicaCount(TopicPartition topicPartition) {
    return reassignments.replicaCount(topicPartition);
  }

  /**
   * Takes over the cluster state read from ZooKeeper after the election. Sends every live replica
   * its current state and fixes partitions that need a new leader or ISR.
   */
  public ControllerEventSideEffects start(
      Map<Integer, BrokerImage> brokers,
      Collection<StoredTopic> snapshots,
      Set<String> deleteRequests) {
    return process(output -> {
      context.liveBrokers.putAll(brokers);
      output.delta().setBrokers(context.liveBrokers);
      output.delta().setController(context.config.brokerId());
      snapshots.stream()
          .map(StoredTopic::name)
          .filter(name -> deletions.isDeletable(name) && deleteRequests.contains(name))
          .forEach(context.topicsToDelete::add);
      addTopics(snapshots, output);
      deletions.onDeleteRequests(deleteRequests, output);
      deletions.resumeDeletions(output);
    });
  }

  /** Handles a change in the set of live brokers. */
  public ControllerEventSideEffects onBrokersChanged(Map<Integer, BrokerImage> brokers) {
    return process(output -> {
      Set<Integer> deadBrokers = new HashSet<>();
      context.liveBrokers.forEach((id, broker) -> {
        BrokerImage current = brokers.get(id);
        if (current == null || current.epoch() != broker.epoch()) {
          // A restarted broker is handled as a dead broker and then as a new one, because
          // it lost its in-memory state.
          deadBrokers.add(id);
        }
      });
      Set<Integer> newBrokers = new HashSet<>(brokers.keySet());
      newBrokers.removeIf(id -> context.liveBrokers.containsKey(id) && !deadBrokers.contains(id));
      output.delta().setBrokers(brokers);
      deadBrokers.forEach(context::removeBroker);
      reconcilePartitionsOn(deadBrokers, output);
      context.liveBrokers.putAll(brokers);
      Set<Integer> dataLossSuspects = context.withPossibleDataLoss(newBrokers);
      if (!dataLossSuspects.isEmpty()) {
        for (ControllerTopicState topic : context.topics.values()) {
          topic
              .partitions
              .values()
              .forEach(partition -> partition.addDataLossSuspects(dataLossSuspects));
        }
      }
      reconcilePartitionsOn(newBrokers, output);
      context
          .topics
          .values()
          .forEach(topic -> partitionStateMachine.sendStatesToBrokers(topic, newBrokers, output));
      deletions.resendToBrokers(newBrokers, output);
    });
  }

  /** Handles topics that were newly read from ZooKeeper. */
  public ControllerEventSideEffects onNewTopics(Collection<StoredTopic> snapshots) {
    return process(output -> addTopics(snapshots, output));
  }

  /** Handles a change of a topic's znode, which may add partitions. */
  public ControllerEventSideEffects onTopicChanged(
      String name, TopicAssignment stored, int version) {
    return onTopic(
        name,
        (topic, output) -> {
          if (topic.writeInFlight) {
            // Ignore the change while the controller is writing this znode. If another client
            // changed the znode, that write fails and the znode is read again.
            return;
          }
          topic.version = version;
          if (context.topicsToDelete.contains(name)) {
            // A topic marked for deletion cannot grow, so restore its previous assignment.
            if (!topic.partitions.keySet().containsAll(stored.partitions().keySet())) {
              topicWriter.write(topic, output);
            }
            return;
          }
          topic.id = topic.id == null ? stored.topicId() : topic.id;
          topic.addPartitions(stored);
          topicWriter.writePending(topic, output);
          startTopic(topic, output);
        });
  }

  /** Handles a topic config change, which may enable unclean leader election. */
  public ControllerEventSideEffects onTopicConfigChanged(String name) {
    return onTopic(
        name,
        (topic, output) ->
            partitionStateMachine.reconcile(topic, topic.partitions.values(), output));
  }

  /** Handles a change of the cluster-wide topic defaults. */
  public ControllerEventSideEffects onClusterConfigChanged() {
    return process(output ->
        context
            .topics
            .values()
            .forEach(topic ->
                partitionStateMachine.reconcile(topic, topic.partitions.values(), output)));
  }

  /**
   * Handles topic znodes that were removed externally. The replicas are stopped but keep their
   * logs.
   */
  public ControllerEventSideEffects onTopicsRemoved(Collection<String> names) {
    return process(output -> {
      for (String name : names) {
        ControllerTopicState topic = context.topics.get(name);
        boolean deletedByController =
            topic != null && topic.deleting && !deletions.hasPendingReplicas(name);
        if (topic != null && !deletedByController) {
          context.topics.remove(name);
          output.removeTopic(topic.image(context));
          deletions.stopReplicas(topic, false, output);
          reassignments.onTopicRemoved(name, output);
          topic
              .partitions
              .values()
              .forEach(removed -> output.markWriteCompleted(removed.topicPartition));
          if (context.topicsToDelete.contains(name)) {
            deletions.onTopicDeleted(name);
            output.write(new MetadataWrite.RemoveDeleteRequest(name));
          }
        }
      }
    });
  }

  /** Handles topic deletion requests. */
  public ControllerEventSideEffects onDeleteRequests(Collection<String> names) {
    return process(output -> deletions.onDeleteRequests(names, output));
  }

  /**
   * Handles the result of writing a topic's znode.
   *
   * @param version the new data version, or -1 if another client changed the znode first. That
   *     change arrives later through {@link #onTopicChanged}
   */
  public ControllerEventSideEffects onTopicWritten(String name, int version) {
    return onTopic(
        name,
        (topic, output) -> {
          Map<Integer, ReplicaAssignment> assigned = topicWriter.onWritten(topic, version);
          topic.partitions.forEach((partitionIndex, partition) -> {
            ReplicaAssignment assignment = assigned.get(partitionIndex);
            if (assignment != null) {
              reassignments.onAssignmentWritten(partition, assignment, output);
            }
          });
          if (version >= 0) {
            topicWriter.writePending(topic, output);
            output.markTopicChanged(topic);
            startTopic(topic, output);
            for (int partitionIndex : assigned.keySet()) {
              output.markCompletedIfNoPendingWrite(topic.partitions.get(partitionIndex));
            }
          }
          deletions.tryDelete(name, output);
        });
  }

  /**
   * Handles a topic znode write that exceeded ZooKeeper's size limit. The reassignments in that
   * write are dropped, and {@link #onTopicChanged} retries its other changes.
   */
  public ControllerEventSideEffects onTopicTooLarge(String name) {
    return onTopic(
        name,
        (topic, output) -> {
          List<ControllerPartitionState> rejected = topicWriter.onTooLarge(topic);
          reassignments.onWriteTooLarge(rejected, output);
          // Check now whether these partitions need a new leader or ISR. That check was skipped
          // while the write of the topic's znode was pending.
          partitionStateMachine.reconcile(topic, rejected, output);
          topicWriter.onWritten(topic, -1);
          rejected.forEach(output::markCompletedIfNoPendingWrite);
          deletions.tryDelete(name, output);
        });
  }

  /**
   * Handles a successful write of a partition's state.
   *
   * @param version the znode's new data version
   */
  public ControllerEventSideEffects onStateWritten(TopicPartition topicPartition, int version) {
    return onStatesWritten(Map.of(topicPartition, version));
  }

  /** Handles a batch of successful state writes; see {@link #onStateWritten}. */
  public ControllerEventSideEffects onStatesWritten(Map<TopicPartition, Integer> versions) {
    return process(output ->
        versions.forEach((topicPartition, version) ->
            onPartition(
                topicPartition,
                partition -> partitionStateMachine.onWritten(partition, version, output),
                output)));
  }

  /**
   * Handles a partition state write that failed on a version conflict.
   *
   * @param found the state now in ZooKeeper, or null if there is none
   */
  public ControllerEventSideEffects onStateConflict(
      TopicPartition topicPartition, StoredTopic.@Nullable VersionedState found) {
    return process(output ->
        onPartition(
            topicPartition,
            partition -> partitionStateMachine.onConflict(partition, found, output),
            output));
  }

  /**
   * Handles a state write for which ZooKeeper has no room. A new partition is published without a
   * leader, so that its topic can be seen and deleted.
   */
  public ControllerEventSideEffects onStateRefused(TopicPartition topicPartition) {
    ControllerPartitionState partition = context.find(topicPartition);
    return onTopic(
        topicPartition.topic(),
        (topic, output) -> {
          if (partition != null && partition.state == null) {
            topic.statesRefused = true;
            output.markTopicChanged(topic);
          }
        });
  }

  /**
   * Handles a partition state write that failed because the existing znode cannot be parsed. The
   * partition stays unchanged until another event affects it, and callers that wait for the write
   * are notified.
   */
  public ControllerEventSideEffects onStateUnreadable(TopicPartition topicPartition) {
    return process(output ->
        onPartition(
            topicPartition,
            partition -> {
              partition.stateUnreadable = true;
              PartitionStateMachine.abortWrite(partition, output);
            },
            output));
  }

  /**
   * Handles a partition state that a leader wrote to ZooKeeper directly and announced with an ISR
   * change notification.
   */
  public ControllerEventSideEffects onIsrChangeNotification(
      TopicPartition topicPartition, StoredTopic.VersionedState stored) {
    return process(output ->
        onPartition(
            topicPartition,
            partition -> partitionStateMachine.onIsrChangeNotification(partition, stored, output),
            output));
  }

  /**
   * Handles ISR change requests from partition leaders.
   *
   * @param resultConsumer receives the result of each request. A null result means that the request
   *     must wait for a ZooKeeper write. The caller resubmits the request once {@link
   *     ControllerEventSideEffects#completedWrites()} lists its partition
   */
  public ControllerEventSideEffects onAlterPartition(
      Collection<IsrChangeRequest> requests,
      BiConsumer<IsrChangeRequest, @Nullable IsrChangeResult> resultConsumer) {
    return process(output ->
        requests.forEach(
            request -> resultConsumer.accept(request, isrChanges.process(request, output))));
  }

  /**
   * Handles the result of deleting a replica's log.
   *
   * @param deleted false if the deletion failed; the topic then stays partly deleted until the
   *     broker returns
   */
  public ControllerEventSideEffects onReplicaDeleted(
      int replica, TopicPartition topicPartition, boolean deleted) {
    return process(output -> {
      if (deleted) {
        deletions.onReplicaDeleted(replica, topicPartition, output);
      }
    });
  }

  /** Handles the completed deletion of a topic's znodes. */
  public ControllerEventSideEffects onTopicDeleted(String name) {
    return process(output -> {
      context.topics.remove(name);
      deletions.onTopicDeleted(name);
      // The topic is already gone from the cluster metadata. Publish its removal again anyway,
      // to wake the requests that are waiting until the topic's name can be reused.
      output.delta().removeTopic(name);
    });
  }

  /**
   * Handles the failure or recovery of a broker's log directory. Resends LeaderAndIsr to learn
   * which replicas are online.
   */
  public ControllerEventSideEffects onLogDirEvent(int broker) {
    return process(output -> {
      Set<Integer> brokerIds = Set.of(broker);
      context
          .topics
          .values()
          .forEach(topic -> partitionStateMachine.sendStatesToBrokers(topic, brokerIds, output));
      deletions.resendToBrokers(brokerIds, output);
    });
  }

  /**
   * Handles a broker's report of which replicas are in a failed log directory.
   *
   * @param failed whether each partition's replica has failed
   */
  public ControllerEventSideEffects onLeaderAndIsrResponse(
      int broker, Map<TopicPartition, Boolean> failed) {
    return process(output ->
        failed.forEach((topicPartition, isFailed) -> {
          ControllerTopicState topic = context.topics.get(topicPartition.topic());
          if (topic != null && context.setFailed(broker, topicPartition, isFailed)) {
            output.markTopicChanged(topic);
            onPartition(
                topicPartition,
                partition -> partitionStateMachine.reconcile(topic, List.of(partition), output),
                output);
          }
        }));
  }

  /**
   * Starts moving leadership away from a broker that is shutting down. Once its partitions have no
   * pending writes, {@link #partitionsLedBy} returns those that could not be moved.
   */
  public ControllerEventSideEffects onControlledShutdown(int broker) {
    return process(output -> {
      if (context.liveBrokers.containsKey(broker) && context.shuttingDownBrokers.add(broker)) {
        reconcilePartitionsOn(Set.of(broker), output);
      }
    });
  }

  /**
   * Reverts {@link #onControlledShutdown} for a broker that keeps running. Resends its partition
   * states, because its replicas may have been stopped.
   */
  public ControllerEventSideEffects onControlledShutdownCancelled(int broker) {
    return process(output -> {
      if (context.shuttingDownBrokers.remove(broker)) {
        reconcilePartitionsOn(Set.of(broker), output);
        context
            .topics
            .values()
            .forEach(
                topic -> partitionStateMachine.sendStatesToBrokers(topic, Set.of(broker), output));
      }
    });
  }

  /** Returns the partitions that the broker leads and that have more than one replica. */
  public List<TopicPartition> partitionsLedBy(int broker) {
    return elections.partitionsLedBy(broker);
  }

  /**
   * Returns the partitions that have a replica on this broker and a partition state write in
   * flight.
   */
  public List<TopicPartition> partitionsWithPendingWrite(int broker) {
    return elections.partitionsWithPendingWrite(broker);
  }

  /** Returns the epoch of a live broker, or -1 if it is not live. */
  public long brokerEpoch(int broker) {
    BrokerImage liveBroker = context.liveBrokers.get(broker);
    return liveBroker == null ? -1 : liveBroker.epoch();
  }

  /**
   * Starts leader elections. {@link LeaderElectionManager#electionStatus} returns the outcome once
   * the partitions have no pending writes.
   */
  public ControllerEventSideEffects onElection(
      ElectionType type, Collection<TopicPartition> partitions) {
    return process(output -> elections.elect(type, partitions, output));
  }

  public LeaderElectionManager elections() {
    return elections;
  }

  /** Handles reassignments requested through the {@code /admin/reassign_partitions} znode. */
  public ControllerEventSideEffects onReassignmentRequest(
      Map<TopicPartition, List<Integer>> targets) {
    return process(output -> reassignments.onReassignmentRequest(targets, output));
  }

  /**
   * Handles a reassignment request. Does nothing if {@link #validateReassignment} rejects it.
   *
   * @param target the target replicas, or null to cancel the ongoing reassignment
   */
  public ControllerEventSideEffects onReassignment(
      TopicPartition topicPartition, @Nullable List<Integer> target) {
    return process(output -> reassignments.onRequest(topicPartition, target, output));
  }

  /** Returns why a reassignment is invalid, or null if it is valid. */
  public @Nullable ReassignmentError validateReassignment(
      TopicPartition topicPartition, @Nullable List<Integer> target) {
    return reassignments.validate(topicPartition, target);
  }

  /**
   * Returns why the partition's last requested reassignment did not start, or null if it started.
   */
  public @Nullable ReassignmentError reassignmentFailure(TopicPartition topicPartition) {
    return reassignments.lastFailure(topicPartition);
  }

  public DeletionCounts deletionCounts() {
    return deletions.counts();
  }

  /** Returns the operations that are waiting for offline brokers or log directories. */
  public List<StalledControllerOperation> stalledOperations() {
    return StalledControllerOperation.findAll(context, deletions);
  }

  /** Returns the ids of the registered brokers. */
  public Set<Integer> liveBrokers() {
    return new TreeSet<>(context.liveBrokers.keySet());
  }

  /** Returns the ongoing reassignments. */
  public Map<TopicPartition, ReplicaAssignment> reassignments() {
    return reassignments.ongoing();
  }

  private void addTopics(Collection<StoredTopic> snapshots, ControllerEventSideEffects output) {
    Set<Integer> dataLossSuspects = context.withPossibleDataLoss(context.liveBrokers.keySet());
    for (StoredTopic snapshot : snapshots) {
      ControllerTopicState topic =
          new ControllerTopicState(snapshot.name(), snapshot.assignment(), snapshot.version());
      if (context.topics.putIfAbsent(topic.name, topic) != null) {
        continue;
      }
      snapshot
          .states()
          .forEach((partitionIndex, found) -> {
            ControllerPartitionState partition = topic.partitions.get(partitionIndex);
            if (partition != null) {
              partition.state = found.state();
              partition.version = found.version();
              partition.addDataLossSuspects(dataLossSuspects);
              // An ISR member outside the replica assignment is left over from a reassignment
              // that the previous controller cancelled. Such a replica must still be deleted.
              partition.abandonedReplicas =
                  found.state().isr().stream()
                      .filter(id -> !partition.assignment.replicas().contains(id))
                      .toList();
            }
          });
      // The previous controller may have started a reassignment without bumping the leader epoch,
      // and the leader ignores added replicas until it is bumped.
      topic.partitions.values().forEach(p -> p.needsEpochBump = p.assignment.isBeingReassigned());
      startTopic(topic, output);
    }
  }

  /**
   * Starts leader election and ISR management for a topic's partitions. If the topic lacks a
   * required topic ID, one is assigned first, because requests to brokers carry the ID. A topic
   * that is marked for deletion is skipped; otherwise its deleted replicas would be recreated and
   * clients would see the topic again.
   */
  private void startTopic(ControllerTopicState topic, ControllerEventSideEffects output) {
    if (context.topicsToDelete.contains(topic.name)) {
      return;
    }
    if (context.config.assignTopicIds() && topic.id == null) {
      topicWriter.assignTopicId(topic, output);
      return;
    }
    boolean firstStart = !topic.started;
    topic.started = true;
    partitionStateMachine.reconcile(topic, topic.partitions.values(), output);
    if (firstStart) {
      output.markTopicChanged(topic);
      partitionStateMachine.sendStatesToBrokers(topic, context.liveBrokers.keySet(), output);
    }
  }

  /**
   * Updates the leader and ISR of the partitions that have a replica on the given brokers.
   * Partitions led by these brokers are handled first, because clients are waiting for their new
   * leaders.
   */
  private void reconcilePartitionsOn(Set<Integer> brokers, ControllerEventSideEffects output) {
    if (!brokers.isEmpty()) {
      reconcile(p -> p.state != null && brokers.contains(p.state.leader()), output);
      reconcile(p -> p.assignment.replicas().stream().anyMatch(brokers::contains), output);
    }
  }

  private void reconcile(
      Predicate<ControllerPartitionState> filter, ControllerEventSideEffects output) {
    for (ControllerTopicState topic : context.topics.values()) {
      partitionStateMachine.reconcile(
          topic, topic.partitions.values().stream().filter(filter).toList(), output);
    }
  }

  private ControllerEventSideEffects process(Consumer<ControllerEventSideEffects> event) {
    ControllerEventSideEffects output = new ControllerEventSideEffects();
    event.accept(output);
    return output.build(context);
  }

  private ControllerEventSideEffects onTopic(String name, TopicEvent event) {
    ControllerTopicState topic = context.topics.get(name);
    return process(output -> {
      if (topic != null) {
        event.apply(topic, output);
      }
    });
  }

  private interface TopicEvent {
    void apply(ControllerTopicState topic, ControllerEventSideEffects output);
  }

  /**
   * Applies an event to a partition, then retries a topic deletion that the event may have
   * unblocked.
   */
  private void onPartition(
      TopicPartition topicPartition,
      Consumer<ControllerPartitionState> event,
      ControllerEventSideEffects output) {
    ControllerPartitionState partition = context.find(topicPartition);
    if (partition != null) {
      event.accept(partition);
      if (context.topicsToDelete.contains(topicPartition.topic())) {
        deletions.tryDelete(topicPartition.topic(), output);
      }
    }
  }
}
