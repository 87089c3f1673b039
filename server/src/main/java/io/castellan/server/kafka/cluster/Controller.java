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
 * What an elected controller decides: leaders, moves, the birth and the end of topics. One instance
 * lives from an election to the resignation. Pure, and owned by whoever feeds it: one thread.
 *
 * <p>This is its door: each event goes to the roles that it concerns, {@link PartitionStates},
 * {@link Reassignments}, {@link IsrChanges}, {@link Elections} and {@link Deletions}, which share
 * one {@link ClusterState}; what they want done comes back as one {@link ControllerOutput}.
 */
public final class Controller {
  /** The leader epoch that tells a replica that its topic is being deleted. */
  public static final int DELETED_EPOCH = -2;

  private final ClusterState cluster;
  private final TopicWrites topicWrites;
  private final Reassignments reassignments;
  private final PartitionStates states;
  private final IsrChanges isrChanges;
  private final Elections elections;
  private final Deletions deletions;

  /** One that goes by these rules. */
  public Controller(ControllerRules rules) {
    this.cluster = new ClusterState(rules);
    this.topicWrites = new TopicWrites(cluster);
    this.reassignments = new Reassignments(cluster, topicWrites);
    this.states = new PartitionStates(cluster, reassignments);
    this.isrChanges = new IsrChanges(cluster, states);
    this.elections = new Elections(cluster, states);
    this.deletions = new Deletions(cluster, reassignments);
  }

  /** This controller's epoch. */
  public int epoch() {
    return cluster.rules.epoch();
  }

  /** Whether a topic is known, be it visible to clients or not. */
  public boolean knowsTopic(String topic) {
    return cluster.topics.containsKey(topic);
  }

  /** The topic of this id, be it visible to clients or not; null when there is none. */
  public @Nullable String topicName(Uuid id) {
    for (TopicEntry topic : cluster.topics.values()) {
      if (id.equals(topic.id)) {
        return topic.name;
      }
    }
    return null;
  }

  /** The names of all topics, be they visible to clients or not. */
  public Set<String> topicNames() {
    return Set.copyOf(cluster.topics.keySet());
  }

  /** Whether a topic is to be deleted. */
  public boolean isToBeDeleted(String topic) {
    return cluster.deleteRequests.contains(topic);
  }

  /** Whether a topic is being deleted, and cannot be gone before a broker or a disk is back. */
  public boolean isDeletionHeldUp(String topic) {
    return deletions.isHeldUp(topic);
  }

  /** Whether no write of a partition is on its way; who waits for that sees it in the outputs. */
  public boolean isSettled(TopicPartition topicPartition) {
    TopicEntry topic = cluster.topics.get(topicPartition.topic());
    PartitionEntry partition = cluster.find(topicPartition);
    return topic == null
        || partition == null
        || (partition.wanted == null && !topic.isBeingChanged(partition));
  }

  /** How many replicas a partition has when nothing moves; 0 when there is no such partition. */
  public int replicaCount(TopicPartition topicPartition) {
    return reassignments.replicaCount(topicPartition);
  }

  /**
   * The election is won and the cluster has been read: tell every live replica what stands, and
   * repair what does not.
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

  /** The set of live brokers changed. */
  public ControllerOutput onBrokers(Map<Integer, BrokerImage> brokers) {
    return on(
        output -> {
          Set<Integer> gone = new HashSet<>();
          cluster.live.forEach(
              (id, broker) -> {
                BrokerImage now = brokers.get(id);
                if (now == null || now.epoch() != broker.epoch()) {
                  gone.add(id); // a restarted broker went, too: it has forgotten what it was told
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

  /** Topics that were not known have been found and read. */
  public ControllerOutput onNewTopics(Collection<TopicSnapshot> snapshots) {
    return on(output -> addTopics(snapshots, output));
  }

  /** A topic's znode changed; it may have more partitions. */
  public ControllerOutput onTopicChanged(String name, TopicZnode znode, int version) {
    return onTopic(
        name,
        (topic, output) -> {
          if (topic.writing) {
            return; // what we write fails, if this is somebody else's, and it is read again
          }
          topic.version = version;
          if (cluster.deleteRequests.contains(name)) {
            // What is about to be deleted does not grow any more: put back what stood before.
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

  /** A topic's settings have changed: it may have a leader now at the price of records. */
  public ControllerOutput onTopicConfig(String name) {
    return onTopic(
        name, (topic, output) -> states.settle(topic, topic.partitions.values(), output));
  }

  /** What holds for topics without settings of their own has changed. */
  public ControllerOutput onClusterConfig() {
    return on(
        output ->
            cluster
                .topics
                .values()
                .forEach(topic -> states.settle(topic, topic.partitions.values(), output)));
  }

  /** Someone removed topics without asking: their replicas stop, and keep their logs. */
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
              topic.partitions.values().forEach(gone -> output.settled(gone.topicPartition));
              if (cluster.deleteRequests.contains(name)) {
                deletions.onTopicDeleted(name);
                output.write(new ControllerWrite.DropDeleteRequest(name));
              }
            }
          }
        });
  }

  /** There are wishes to delete topics. */
  public ControllerOutput onDeleteRequests(Collection<String> names) {
    return on(output -> deletions.onRequests(names, output));
  }

  /**
   * A topic's znode has been written.
   *
   * @param version its data version now; -1 when the write failed because someone else had changed
   *     it, which {@link #onTopicChanged} will tell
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
   * A topic's znode could not be written, for it would be longer than ZooKeeper takes. What was to
   * move stays where it is; {@link #onTopicChanged} lets the rest be tried again.
   */
  public ControllerOutput onTopicTooLong(String name) {
    return onTopic(
        name,
        (topic, output) -> {
          List<PartitionEntry> refused = topicWrites.onTooLong(topic);
          reassignments.onRefused(refused, output);
          states.settle(topic, refused, output); // they were left alone meanwhile
          topicWrites.onWritten(topic, -1);
          refused.forEach(output::settledUnlessWanted);
          deletions.tryDelete(name, output);
        });
  }

  /**
   * A partition's state has been written as it was asked for.
   *
   * @param version the znode's data version now
   */
  public ControllerOutput onStateWritten(TopicPartition topicPartition, int version) {
    return onStatesWritten(Map.of(topicPartition, version));
  }

  /** Several states have been written together; see {@link #onStateWritten}. */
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
   * A partition's state could not be written because another one stands there.
   *
   * @param found what was read instead; null when there is none
   */
  public ControllerOutput onStateConflict(
      TopicPartition topicPartition, TopicSnapshot.@Nullable VersionedState found) {
    return on(
        output ->
            onPartition(
                topicPartition, partition -> states.onFound(partition, found, output), output));
  }

  /**
   * A partition's state could not be written because something stands there that cannot be read.
   * The partition stays as it is until another event concerns it, and nobody waits for it.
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

  /** A leader has written a state by itself, and said so; this is what was read. */
  public ControllerOutput onIsrRead(
      TopicPartition topicPartition, TopicSnapshot.VersionedState read) {
    return on(
        output ->
            onPartition(
                topicPartition, partition -> states.onIsrRead(partition, read, output), output));
  }

  /**
   * Leaders ask for other ISRs.
   *
   * @param verdicts takes for each what is to be answered, or null: then ask again once the
   *     partition is among those of {@link ControllerOutput#settled}
   */
  public ControllerOutput onIsrAsked(
      Collection<IsrAsk> asks, BiConsumer<IsrAsk, @Nullable IsrVerdict> verdicts) {
    return on(output -> asks.forEach(ask -> verdicts.accept(ask, isrChanges.ask(ask, output))));
  }

  /**
   * A replica's log has been deleted, or could not be.
   *
   * @param deleted false when it could not: the topic then stays half deleted until the broker
   *     comes back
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

  /** A topic's znodes are gone, as was asked for. */
  public ControllerOutput onTopicDeleted(String name) {
    return on(
        output -> {
          cluster.topics.remove(name);
          deletions.onTopicDeleted(name);
          output.delta().removeTopic(name); // it is gone already: for whoever waits for its name
        });
  }

  /**
   * A broker says that one of its log directories has failed, or serves again: ask it which
   * replicas are left.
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
   * A broker has answered whether replicas of its have their logs.
   *
   * @param failed by partition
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
   * A broker is about to stop: others are to lead what it leads. Once all its partitions have
   * settled, {@link #ledBy} tells what could not be given away.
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
   * A broker that was said to be {@link #onLeaving} stays after all: tell it again what it is,
   * since its replicas may have been stopped.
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

  /** Partitions with other replicas that a broker leads. */
  public List<TopicPartition> ledBy(int broker) {
    return elections.ledBy(broker);
  }

  /** Partitions of a broker of which a write is on its way. */
  public List<TopicPartition> unsettledOf(int broker) {
    return elections.unsettledOf(broker);
  }

  /** A live broker's epoch; -1 when there is no such broker. */
  public long brokerEpoch(int broker) {
    BrokerImage known = cluster.live.get(broker);
    return known == null ? -1 : known.epoch();
  }

  /** Elections, of which {@link Elections#judge} tells the outcome once the partitions settled. */
  public ControllerOutput onElection(ElectionType type, Collection<TopicPartition> partitions) {
    return on(output -> elections.hold(type, partitions, output));
  }

  /** Who should lead, and does. */
  public Elections elections() {
    return elections;
  }

  /** Moves that a tool wishes for through its znode. */
  public ControllerOutput onReassignmentZnode(Map<TopicPartition, List<Integer>> targets) {
    return on(output -> reassignments.onZnode(targets, output));
  }

  /**
   * A move that was asked for; nothing when {@link #judge} has something against it.
   *
   * @param target broker ids; null to give up the move that is under way
   */
  public ControllerOutput onReassignment(
      TopicPartition topicPartition, @Nullable List<Integer> target) {
    return on(output -> reassignments.onRequest(topicPartition, target, output));
  }

  /** What stands against a move; null for nothing. */
  public @Nullable Objection judge(TopicPartition topicPartition, @Nullable List<Integer> target) {
    return reassignments.judge(topicPartition, target);
  }

  /** Why the last move of a partition that was asked for has not begun; null if it has. */
  public @Nullable Objection refusal(TopicPartition topicPartition) {
    return reassignments.refusal(topicPartition);
  }

  /** Returns what cannot proceed until brokers or their disks are back. */
  public List<Stall> stalls() {
    return Stall.of(cluster, deletions);
  }

  /** Returns the ids of the registered brokers. */
  public Set<Integer> liveBrokers() {
    return new TreeSet<>(cluster.live.keySet());
  }

  /** The moves that are under way. */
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
                  // Whoever gave up a move may have ended before it deleted what that had added.
                  partition.abandoned =
                      found.state().isr().stream()
                          .filter(id -> !partition.assignment.replicas().contains(id))
                          .toList();
                }
              });
      // Whoever began a move may have ended before the leader knew of the replicas that are added:
      // it takes no notice of them in the epoch that it has.
      topic.partitions.values().forEach(p -> p.renew = p.assignment.isBeingReassigned());
      begin(topic, output);
    }
  }

  /**
   * Make a topic run: all that its brokers are told carries its id, so one without waits until it
   * has got one. One that is to be deleted runs no more: replicas that are gone already would be
   * made anew, and clients see it again.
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

  /** First what they lead, for which clients wait. */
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

  /** What happened to a partition may let its topic's deletion begin. */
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
