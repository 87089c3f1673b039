package io.castellan.server.kafka.cluster;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.kafka.TopicPartition;
import io.castellan.server.kafka.znodes.TopicZnode;
import java.util.Collection;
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
 * <p>Each event is routed to {@link PartitionStates}, {@link Reassignments}, {@link IsrChanges},
 * {@link Elections} or {@link Deletions}, which share a {@link ClusterState}. Their effects are
 * returned as one {@link ControllerOutput}.
 */
public final class Controller {
  /** The sentinel leader epoch in a StopReplica request for a topic that is being deleted. */
  public static final int DELETED_EPOCH = -2;

  private final ClusterState cluster;
  private final TopicWrites topicWrites;
  private final Reassignments reassignments;
  private final PartitionStates states;
  private final IsrChanges isrChanges;
  private final Elections elections;
  private final Deletions deletions;

  public Controller(ControllerRules rules) {
    this.cluster = new ClusterState(rules);
    this.topicWrites = new TopicWrites(cluster);
    this.reassignments = new Reassignments(cluster, topicWrites);
    this.states = new PartitionStates(cluster, reassignments);
    this.isrChanges = new IsrChanges(cluster, states);
    this.elections = new Elections(cluster, states);
    this.deletions = new Deletions(cluster, reassignments);
  }

  /** Returns the controller epoch. */
  public int epoch() {
    return cluster.rules.epoch();
  }

  /** Returns whether the topic exists, even if it is not visible to clients. */
  public boolean knowsTopic(String topic) {
    return cluster.topics.containsKey(topic);
  }

  /** Returns the name of the topic with this ID, even if it is not visible to clients, or null. */
  public @Nullable String topicName(Uuid id) {
    for (TopicEntry topic : cluster.topics.values()) {
      if (id.equals(topic.id)) {
        return topic.name;
      }
    }
    return null;
  }

  /** Returns the names of all topics, including those not visible to clients. */
  public Set<String> topicNames() {
    return Set.copyOf(cluster.topics.keySet());
  }

  public boolean isToBeDeleted(String topic) {
    return cluster.deleteRequests.contains(topic);
  }

  /** Returns whether the topic's deletion is waiting for an offline broker or log directory. */
  public boolean isDeletionHeldUp(String topic) {
    return deletions.isHeldUp(topic);
  }

  /**
   * Returns whether the partition has no write in flight. Completion is reported in {@link
   * ControllerOutput#settled()}.
   */
  public boolean isSettled(TopicPartition topicPartition) {
    TopicEntry topic = cluster.topics.get(topicPartition.topic());
    PartitionEntry partition = cluster.find(topicPartition);
    return topic == null
        || partition == null
        || (partition.wanted == null && !topic.isBeingChanged(partition));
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
  public ControllerOutput start(
      Map<Integer, BrokerImage> brokers,
      Collection<TopicSnapshot> snapshots,
      Set<String> deleteRequests) {
    return on(
        output -> {
          cluster.live.putAll(brokers);
          output.delta().setBrokers(cluster.live);
          output.delta().setController(cluster.rules.brokerId());
          snapshots.stream()
              .map(TopicSnapshot::name)
              .filter(name -> cluster.rules.deletionAllowed() && deleteRequests.contains(name))
              .forEach(cluster.deleteRequests::add);
          addTopics(snapshots, output);
          deletions.onRequests(deleteRequests, output);
          deletions.tryAll(output);
        });
  }

  /** Handles a change in the set of live brokers. */
  public ControllerOutput onBrokers(Map<Integer, BrokerImage> brokers) {
    return on(
        output -> {
          Set<Integer> gone = new HashSet<>();
          cluster.live.forEach(
              (id, broker) -> {
                BrokerImage now = brokers.get(id);
                if (now == null || now.epoch() != broker.epoch()) {
                  // A restarted broker counts as dead and new, because it lost its state.
                  gone.add(id);
                }
              });
          Set<Integer> arrived = new HashSet<>(brokers.keySet());
          arrived.removeIf(id -> cluster.live.containsKey(id) && !gone.contains(id));
          output.delta().setBrokers(brokers);
          gone.forEach(cluster::forgetBroker);
          settleReplicasOf(gone, output);
          cluster.live.putAll(brokers);
          Set<Integer> doubted = cluster.doubted(arrived);
          if (!doubted.isEmpty()) {
            for (TopicEntry topic : cluster.topics.values()) {
              topic.partitions.values().forEach(partition -> partition.doubt(doubted));
            }
          }
          settleReplicasOf(arrived, output);
          cluster.topics.values().forEach(topic -> states.tellArrived(topic, arrived, output));
          deletions.tellArrived(arrived, output);
        });
  }

  /** Handles topics that were newly read from ZooKeeper. */
  public ControllerOutput onNewTopics(Collection<TopicSnapshot> snapshots) {
    return on(output -> addTopics(snapshots, output));
  }

  /** Handles a change of a topic's znode, which may add partitions. */
  public ControllerOutput onTopicChanged(String name, TopicZnode znode, int version) {
    return onTopic(
        name,
        (topic, output) -> {
          if (topic.writing) {
            // If the change came from elsewhere, the pending write fails and the znode is read
            // again.
            return;
          }
          topic.version = version;
          if (cluster.deleteRequests.contains(name)) {
            // A topic marked for deletion cannot grow, so restore its previous assignment.
            if (!topic.partitions.keySet().containsAll(znode.partitions().keySet())) {
              topicWrites.write(topic, output);
            }
            return;
          }
          topic.id = topic.id == null ? znode.topicId() : topic.id;
          topic.addPartitions(znode);
          topicWrites.retry(topic, output);
          begin(topic, output);
        });
  }

  /** Handles a topic config change, which may enable unclean leader election. */
  public ControllerOutput onTopicConfig(String name) {
    return onTopic(
        name, (topic, output) -> states.settle(topic, topic.partitions.values(), output));
  }

  /** Handles a change of the cluster-wide topic defaults. */
  public ControllerOutput onClusterConfig() {
    return on(
        output ->
            cluster
                .topics
                .values()
                .forEach(topic -> states.settle(topic, topic.partitions.values(), output)));
  }

  /**
   * Handles topic znodes that were removed externally. The replicas are stopped but keep their
   * logs.
   */
  public ControllerOutput onTopicsGone(Collection<String> names) {
    return on(
        output -> {
          for (String name : names) {
            TopicEntry topic = cluster.topics.get(name);
            boolean byUs = topic != null && topic.deleting && !deletions.isOpen(name);
            if (topic != null && !byUs) {
              cluster.topics.remove(name);
              output.forget(topic.image(cluster));
              deletions.stopAll(topic, false, output);
              reassignments.onTopicGone(name, output);
              topic
                  .partitions
                  .values()
                  .forEach(removed -> output.markWriteCompleted(removed.topicPartition));
              if (cluster.deleteRequests.contains(name)) {
                deletions.onTopicDeleted(name);
                output.write(new ControllerWrite.DropDeleteRequest(name));
              }
            }
          }
        });
  }

  /** Handles topic deletion requests. */
  public ControllerOutput onDeleteRequests(Collection<String> names) {
    return on(output -> deletions.onRequests(names, output));
  }

  /**
   * Handles the result of writing a topic's znode.
   *
   * @param version the new data version, or -1 if the write failed on a concurrent change, which
   *     {@link #onTopicChanged} then reports
   */
  public ControllerOutput onTopicWritten(String name, int version) {
    return onTopic(
        name,
        (topic, output) -> {
          Map<Integer, TopicZnode.Assignment> assigned = topicWrites.onWritten(topic, version);
          topic.partitions.forEach(
              (number, partition) -> {
                TopicZnode.Assignment assignment = assigned.get(number);
                if (assignment != null) {
                  reassignments.onAssigned(partition, assignment, output);
                }
              });
          if (version >= 0) {
            topicWrites.retry(topic, output);
            output.show(topic);
            begin(topic, output);
            for (int number : assigned.keySet()) {
              output.settledUnlessWanted(topic.partitions.get(number));
            }
          }
          deletions.tryDelete(name, output);
        });
  }

  /**
   * Handles a topic znode write that exceeded ZooKeeper's size limit. Its reassignments are
   * dropped, and {@link #onTopicChanged} retries the other changes.
   */
  public ControllerOutput onTopicTooLong(String name) {
    return onTopic(
        name,
        (topic, output) -> {
          List<PartitionEntry> refused = topicWrites.onTooLong(topic);
          reassignments.onRefused(refused, output);
          // These partitions were skipped while the write was pending.
          states.settle(topic, refused, output);
          topicWrites.onWritten(topic, -1);
          refused.forEach(output::settledUnlessWanted);
          deletions.tryDelete(name, output);
        });
  }

  /**
   * Handles a successful write of a partition's state.
   *
   * @param version the znode's new data version
   */
  public ControllerOutput onStateWritten(TopicPartition topicPartition, int version) {
    return onStatesWritten(Map.of(topicPartition, version));
  }

  /** Handles a batch of successful state writes; see {@link #onStateWritten}. */
  public ControllerOutput onStatesWritten(Map<TopicPartition, Integer> versions) {
    return on(
        output ->
            versions.forEach(
                (topicPartition, version) ->
                    onPartition(
                        topicPartition,
                        partition -> states.onWritten(partition, version, output),
                        output)));
  }

  /**
   * Handles a partition state write that failed on a version conflict.
   *
   * @param found the state now in ZooKeeper, or null if there is none
   */
  public ControllerOutput onStateConflict(
      TopicPartition topicPartition, TopicSnapshot.@Nullable VersionedState found) {
    return on(
        output ->
            onPartition(
                topicPartition, partition -> states.onFound(partition, found, output), output));
  }

  /**
   * Handles a partition state write that failed because the existing znode cannot be parsed. The
   * partition stays unchanged until another event affects it, and its waiters are released.
   */
  public ControllerOutput onStateUnreadable(TopicPartition topicPartition) {
    return on(
        output ->
            onPartition(
                topicPartition,
                partition -> {
                  partition.unreadable = true;
                  PartitionStates.giveUp(partition, output);
                },
                output));
  }

  /**
   * Handles a state that a leader wrote to ZooKeeper directly and announced with an ISR change
   * notification.
   */
  public ControllerOutput onIsrRead(
      TopicPartition topicPartition, TopicSnapshot.VersionedState read) {
    return on(
        output ->
            onPartition(
                topicPartition, partition -> states.onIsrRead(partition, read, output), output));
  }

  /**
   * Handles ISR change requests from partition leaders.
   *
   * @param resultConsumer receives the result of each request, or null if the request must be
   *     resubmitted once its partition appears in {@link ControllerOutput#settled()}
   */
  public ControllerOutput onIsrAsked(
      Collection<IsrAsk> asks, BiConsumer<IsrAsk, @Nullable IsrVerdict> verdicts) {
    return on(output -> asks.forEach(ask -> verdicts.accept(ask, isrChanges.ask(ask, output))));
  }

  /**
   * Handles the result of deleting a replica's log.
   *
   * @param deleted false if the deletion failed; the topic then stays partly deleted until the
   *     broker returns
   */
  public ControllerOutput onReplicaDeleted(
      int replica, TopicPartition topicPartition, boolean deleted) {
    return on(
        output -> {
          if (deleted) {
            deletions.onDeleted(replica, topicPartition, output);
          }
        });
  }

  /** Handles the completed deletion of a topic's znodes. */
  public ControllerOutput onTopicDeleted(String name) {
    return on(
        output -> {
          cluster.topics.remove(name);
          deletions.onTopicDeleted(name);
          // Already removed from the image, but this wakes callers that wait for the name.
          output.delta().removeTopic(name);
        });
  }

  /**
   * Handles the failure or recovery of a broker's log directory. Resends LeaderAndIsr to learn
   * which replicas are online.
   */
  public ControllerOutput onDirectoryFailed(int broker) {
    return on(
        output -> {
          Set<Integer> told = Set.of(broker);
          cluster.topics.values().forEach(topic -> states.tellArrived(topic, told, output));
          deletions.tellArrived(told, output);
        });
  }

  /**
   * Handles a broker's report of which replicas are in a failed log directory.
   *
   * @param failed whether each partition's replica has failed
   */
  public ControllerOutput onReplicasAnswered(int broker, Map<TopicPartition, Boolean> failed) {
    return on(
        output ->
            failed.forEach(
                (topicPartition, isFailed) -> {
                  TopicEntry topic = cluster.topics.get(topicPartition.topic());
                  if (topic != null && cluster.setFailed(broker, topicPartition, isFailed)) {
                    output.show(topic);
                    onPartition(
                        topicPartition,
                        partition -> states.settle(topic, List.of(partition), output),
                        output);
                  }
                }));
  }

  /**
   * Starts moving leadership away from a broker that is shutting down. Once its partitions have no
   * pending writes, {@link #ledBy} returns those that could not be moved.
   */
  public ControllerOutput onLeaving(int broker) {
    return on(
        output -> {
          if (cluster.live.containsKey(broker) && cluster.leaving.add(broker)) {
            settleReplicasOf(Set.of(broker), output);
          }
        });
  }

  /**
   * Reverts {@link #onLeaving} for a broker that keeps running. Resends its partition states,
   * because its replicas may have been stopped.
   */
  public ControllerOutput onStaying(int broker) {
    return on(
        output -> {
          if (cluster.leaving.remove(broker)) {
            settleReplicasOf(Set.of(broker), output);
            cluster
                .topics
                .values()
                .forEach(topic -> states.tellArrived(topic, Set.of(broker), output));
          }
        });
  }

  /** Returns the replicated partitions that the broker leads. */
  public List<TopicPartition> ledBy(int broker) {
    return elections.ledBy(broker);
  }

  /** Returns the broker's partitions that have a write in flight. */
  public List<TopicPartition> unsettledOf(int broker) {
    return elections.unsettledOf(broker);
  }

  /** Returns the epoch of a live broker, or -1 if it is not live. */
  public long brokerEpoch(int broker) {
    BrokerImage known = cluster.live.get(broker);
    return known == null ? -1 : known.epoch();
  }

  /**
   * Starts leader elections. {@link Elections#judge} returns the outcome once the partitions have
   * no pending writes.
   */
  public ControllerOutput onElection(ElectionType type, Collection<TopicPartition> partitions) {
    return on(output -> elections.hold(type, partitions, output));
  }

  public Elections elections() {
    return elections;
  }

  /** Handles reassignments requested through the {@code /admin/reassign_partitions} znode. */
  public ControllerOutput onReassignmentZnode(Map<TopicPartition, List<Integer>> targets) {
    return on(output -> reassignments.onZnode(targets, output));
  }

  /**
   * Handles a reassignment request. Does nothing if {@link #judge} rejects it.
   *
   * @param target the target replicas, or null to cancel the ongoing reassignment
   */
  public ControllerOutput onReassignment(
      TopicPartition topicPartition, @Nullable List<Integer> target) {
    return on(output -> reassignments.onRequest(topicPartition, target, output));
  }

  /** Returns why a reassignment is invalid, or null if it is valid. */
  public @Nullable Objection judge(TopicPartition topicPartition, @Nullable List<Integer> target) {
    return reassignments.judge(topicPartition, target);
  }

  /**
   * Returns why the partition's last requested reassignment did not start, or null if it started.
   */
  public @Nullable Objection refusal(TopicPartition topicPartition) {
    return reassignments.refusal(topicPartition);
  }

  /** Returns the operations that are waiting for offline brokers or log directories. */
  public List<Stall> stalls() {
    return Stall.of(cluster, deletions);
  }

  /** Returns the ids of the registered brokers. */
  public Set<Integer> liveBrokers() {
    return new TreeSet<>(cluster.live.keySet());
  }

  /** Returns the ongoing reassignments. */
  public Map<TopicPartition, TopicZnode.Assignment> reassignments() {
    return reassignments.underWay();
  }

  private void addTopics(Collection<TopicSnapshot> snapshots, ControllerOutput output) {
    Set<Integer> doubted = cluster.doubted(cluster.live.keySet());
    for (TopicSnapshot snapshot : snapshots) {
      TopicEntry topic = new TopicEntry(snapshot.name(), snapshot.znode(), snapshot.version());
      if (cluster.topics.putIfAbsent(topic.name, topic) != null) {
        continue;
      }
      snapshot
          .states()
          .forEach(
              (number, found) -> {
                PartitionEntry partition = topic.partitions.get(number);
                if (partition != null) {
                  partition.state = found.state();
                  partition.version = found.version();
                  partition.doubt(doubted);
                  // The previous controller may have cancelled a reassignment without deleting the
                  // added replicas.
                  partition.abandoned =
                      found.state().isr().stream()
                          .filter(id -> !partition.assignment.replicas().contains(id))
                          .toList();
                }
              });
      // The previous controller may have started a reassignment without bumping the leader epoch,
      // and the leader ignores added replicas until it is bumped.
      topic.partitions.values().forEach(p -> p.renew = p.assignment.isBeingReassigned());
      begin(topic, output);
    }
  }

  /**
   * Starts managing a topic. Requests to brokers carry the topic ID, so a topic without one waits
   * until it is assigned. A topic marked for deletion is not started, because that would recreate
   * deleted replicas and make it visible to clients again.
   */
  private void begin(TopicEntry topic, ControllerOutput output) {
    if (cluster.deleteRequests.contains(topic.name)) {
      return;
    }
    if (cluster.rules.topicIds() && topic.id == null) {
      topicWrites.giveId(topic, output);
      return;
    }
    boolean first = !topic.begun;
    topic.begun = true;
    states.settle(topic, topic.partitions.values(), output);
    if (first) {
      output.show(topic);
      states.tellArrived(topic, cluster.live.keySet(), output);
    }
  }

  /**
   * Reconciles the partitions on these brokers, starting with those they lead, because clients are
   * waiting for them.
   */
  private void settleReplicasOf(Set<Integer> brokers, ControllerOutput output) {
    if (!brokers.isEmpty()) {
      settle(p -> p.state != null && brokers.contains(p.state.leader()), output);
      settle(p -> p.assignment.replicas().stream().anyMatch(brokers::contains), output);
    }
  }

  private void settle(Predicate<PartitionEntry> which, ControllerOutput output) {
    for (TopicEntry topic : cluster.topics.values()) {
      states.settle(topic, topic.partitions.values().stream().filter(which).toList(), output);
    }
  }

  private ControllerOutput on(Consumer<ControllerOutput> event) {
    ControllerOutput output = new ControllerOutput();
    event.accept(output);
    return output.finished(cluster);
  }

  private ControllerOutput onTopic(String name, TopicEvent event) {
    TopicEntry topic = cluster.topics.get(name);
    return on(
        output -> {
          if (topic != null) {
            event.on(topic, output);
          }
        });
  }

  private interface TopicEvent {
    void on(TopicEntry topic, ControllerOutput output);
  }

  /**
   * Applies an event to a partition, then retries a topic deletion that the event may have
   * unblocked.
   */
  private void onPartition(
      TopicPartition topicPartition, Consumer<PartitionEntry> event, ControllerOutput output) {
    PartitionEntry partition = cluster.find(topicPartition);
    if (partition != null) {
      event.accept(partition);
      if (cluster.deleteRequests.contains(topicPartition.topic())) {
        deletions.tryDelete(topicPartition.topic(), output);
      }
    }
  }
}
