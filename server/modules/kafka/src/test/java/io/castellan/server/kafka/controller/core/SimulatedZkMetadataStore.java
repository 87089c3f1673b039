package io.castellan.server.kafka.controller.core;

import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.metadata.BrokerImage;
import io.castellan.server.kafka.metadata.PartitionState;
import io.castellan.server.kafka.metadata.TopicAssignment;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** A simulated ZooKeeper with the state that brokers and controllers store, and their sessions. */
final class SimulatedZkMetadataStore {
  final SimulationEventScheduler scheduler;
  final KafkaClusterSimulationInvariants invariants;
  final Map<Integer, BrokerImage> brokers = new TreeMap<>();
  final Map<String, StoredTopic> topics = new TreeMap<>();
  final Map<TopicPartition, StoredTopic.VersionedState> states = new HashMap<>();
  final Set<String> deleteRequests = new TreeSet<>();
  int controllerEpoch;
  int controller = -1;
  private long controllerOwner;
  private long zxid;
  private final List<Consumer<Object>> watchers = new ArrayList<>();

  SimulatedZkMetadataStore(
      SimulationEventScheduler scheduler, KafkaClusterSimulationInvariants invariants) {
    this.scheduler = scheduler;
    this.invariants = invariants;
  }

  long nextZxid() {
    return ++zxid;
  }

  /**
   * Notifies all watchers of a simulated ZooKeeper change. The event names what changed: a topic,
   * or a set of znodes such as "brokers".
   */
  void notifyWatchers(Object event) {
    List.copyOf(watchers).forEach(watcher -> watcher.accept(event));
  }

  /**
   * A simulated ZooKeeper session. Requests and responses stay in order, and requests are dropped
   * once the session expires.
   */
  final class Session {
    private final SimulationEventScheduler.FifoChannel toServer = scheduler.new FifoChannel(8);
    private final SimulationEventScheduler.FifoChannel toClient = scheduler.new FifoChannel(8);
    private final Consumer<Object> watcher;
    private boolean expired;

    Session(Consumer<Object> onEvent) {
      watcher =
          event ->
              toClient.send(() -> {
                if (!expired) {
                  onEvent.accept(event);
                }
              });
      watchers.add(watcher);
    }

    <T> void call(Supplier<T> operation, Consumer<T> callback) {
      toServer.send(() -> {
        if (!expired) {
          T result = operation.get();
          toClient.send(
              // A response that is already in flight is delivered even if the session expires.
              () -> callback.accept(result));
        }
      });
    }

    void expire() {
      expired = true;
      watchers.remove(watcher);
    }
  }

  /** Registers a broker and returns its epoch. */
  long register(int id, boolean possibleDataLoss) {
    long epoch = nextZxid();
    brokers.put(id, new BrokerImage(id, epoch, List.of(), null, possibleDataLoss, 1));
    notifyWatchers("brokers");
    return epoch;
  }

  /** Clears the possible-data-loss flag in a broker's registration. */
  void clearDataLossFlag(int id, long epoch) {
    BrokerImage existing = brokers.get(id);
    if (existing != null && existing.epoch() == epoch) {
      brokers.put(id, new BrokerImage(id, epoch, List.of(), null));
      notifyWatchers("brokers");
    }
  }

  void unregister(int id, long epoch) {
    if (controller == id && controllerOwner == epoch) {
      controller = -1;
      notifyWatchers("controller");
    }
    BrokerImage existing = brokers.get(id);
    if (existing != null && existing.epoch() == epoch) {
      brokers.remove(id);
      notifyWatchers("brokers");
    }
  }

  /** Deletes the controller znode, as an operator does to force an election. */
  void deleteControllerZnode() {
    controller = -1;
    notifyWatchers("controller");
  }

  /** Returns the new controller epoch, or -1 if the broker lost the election. */
  int elect(int id, long epoch) {
    BrokerImage existing = brokers.get(id);
    if (controller >= 0 || existing == null || existing.epoch() != epoch) {
      return -1;
    }
    controller = id;
    controllerOwner = epoch;
    scheduler.trace("controller is broker " + id + "@" + (controllerEpoch + 1));
    return ++controllerEpoch;
  }

  /**
   * Applies conditional writes atomically. Returns the new versions, or an empty map on a version
   * conflict.
   */
  Map<TopicPartition, Integer> write(List<MetadataWrite.SetState> sets) {
    for (MetadataWrite.SetState set : sets) {
      StoredTopic.VersionedState existing = states.get(set.topicPartition());
      if (existing == null || existing.version() != set.version()) {
        return Map.of();
      }
    }
    Map<TopicPartition, Integer> versions = new HashMap<>();
    for (MetadataWrite.SetState set : sets) {
      put(set.topicPartition(), set.state(), set.version() + 1);
      versions.put(set.topicPartition(), set.version() + 1);
    }
    return versions;
  }

  boolean create(TopicPartition partition, PartitionState state) {
    if (states.containsKey(partition) || !topics.containsKey(partition.topic())) {
      return false;
    }
    put(partition, state, 0);
    return true;
  }

  private void put(TopicPartition partition, PartitionState state, int version) {
    StoredTopic topic = topics.get(partition.topic());
    invariants.onState(
        partition,
        topic == null ? null : topic.assignment().partitions().get(partition.partition()),
        states.get(partition),
        state);
    states.put(partition, new StoredTopic.VersionedState(state, version));
    scheduler.trace(partition + " is " + state + " version " + version);
  }

  int setTopic(String name, TopicAssignment znode, int version) {
    StoredTopic existing = topics.get(name);
    if (existing == null || existing.version() != version) {
      return -1;
    }
    topics.put(name, new StoredTopic(name, znode, version + 1, Map.of()));
    notifyWatchers(name);
    return version + 1;
  }

  /** Creates a topic and returns true, or returns false if it exists. */
  boolean createTopic(String name, TopicAssignment znode) {
    if (topics.putIfAbsent(name, new StoredTopic(name, znode, 0, Map.of())) != null) {
      return false;
    }
    scheduler.trace("topic " + name + " is " + znode);
    notifyWatchers("topics");
    return true;
  }

  void deleteTopic(String name) {
    scheduler.trace("topic " + name + " is deleted");
    topics.remove(name);
    states.keySet().removeIf(partition -> partition.topic().equals(name));
    deleteRequests.remove(name);
    notifyWatchers("topics");
  }

  List<StoredTopic> read(Set<String> names) {
    List<StoredTopic> found = new ArrayList<>();
    for (String name : names) {
      StoredTopic topic = topics.get(name);
      if (topic != null) {
        Map<Integer, StoredTopic.VersionedState> partitionStates = new HashMap<>();
        for (int partition : topic.assignment().partitions().keySet()) {
          StoredTopic.VersionedState state = states.get(new TopicPartition(name, partition));
          if (state != null) {
            partitionStates.put(partition, state);
          }
        }
        found.add(new StoredTopic(name, topic.assignment(), topic.version(), partitionStates));
      }
    }
    return found;
  }

  Set<String> topicNames() {
    return new HashSet<>(topics.keySet());
  }
}
