package io.castellan.server.kafka.controller.core;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.controller.core.ControllerEventSideEffects.StopReplica;
import io.castellan.server.kafka.metadata.BrokerImage;
import io.castellan.server.kafka.metadata.PartitionState;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** A simulated controller: the real state machine with a model of its ZooKeeper and network I/O. */
final class SimulatedController {
  private final SimulatedBroker host;
  private final int epoch;
  private final int incarnation;
  private final SimulatedZkMetadataStore zooKeeper;
  private final SimulatedZkMetadataStore.Session session;
  private final SimulationEventScheduler scheduler;
  private final Map<Integer, SimulatedBroker> brokers;
  private final SimulationEventScheduler.FifoChannel localChannel;
  private final ControllerToBrokerQueues queues;
  private final Set<ControllerToBrokerQueue> queuesInFlight = new HashSet<>();
  private final Map<TopicPartition, List<Runnable>> waiters = new HashMap<>();
  final ControllerStateMachine stateMachine;
  boolean started;
  private boolean stopped;

  SimulatedController(
      SimulatedBroker host,
      int epoch,
      SimulatedZkMetadataStore zooKeeper,
      SimulatedZkMetadataStore.Session session,
      SimulationEventScheduler scheduler,
      Map<Integer, SimulatedBroker> brokers) {
    this.host = host;
    this.epoch = epoch;
    this.incarnation = host.incarnation();
    this.zooKeeper = zooKeeper;
    this.session = session;
    this.scheduler = scheduler;
    this.brokers = brokers;
    this.localChannel = scheduler.new FifoChannel(3);
    this.queues = new ControllerToBrokerQueues(host.id);
    this.stateMachine =
        new ControllerStateMachine(
            new ControllerConfig(
                host.id,
                epoch,
                true,
                true,
                topic -> scheduler.injectedBug == KafkaSimulationInjectedBug.UNCLEAN_ELECTION,
                (topic, replicas) -> SimulatedPartitionReplica.MIN_ISR,
                () -> new Uuid(5, zooKeeper.nextZxid())));
  }

  private record ClusterSnapshot(
      Map<Integer, BrokerImage> brokers, List<StoredTopic> topics, Set<String> deletions) {}

  void start() {
    session.call(
        () ->
            new ClusterSnapshot(
                Map.copyOf(zooKeeper.brokers),
                zooKeeper.read(zooKeeper.topicNames()),
                Set.copyOf(zooKeeper.deleteRequests)),
        snapshot -> {
          if (!stopped) {
            started = true;
            execute(
                stateMachine.start(snapshot.brokers(), snapshot.topics(), snapshot.deletions()));
            onEvent("brokers");
            onEvent("topics");
          }
        });
  }

  void stop() {
    stopped = true;
  }

  SimulatedBroker host() {
    return host;
  }

  boolean isActive() {
    return started && !stopped;
  }

  void onEvent(Object event) {
    if (!started) {
      return;
    }
    switch (event.toString()) {
      case "brokers" ->
          session.call(
              () -> Map.copyOf(zooKeeper.brokers),
              liveBrokers -> execute(stateMachine.onBrokersChanged(liveBrokers)));
      case "topics" -> readTopics();
      case "deletions" ->
          session.call(
              () -> Set.copyOf(zooKeeper.deleteRequests),
              names -> execute(stateMachine.onDeleteRequests(names)));
      default -> readTopic(event.toString());
    }
  }

  private void readTopics() {
    session.call(
        () -> zooKeeper.read(zooKeeper.topicNames()),
        topics -> {
          List<StoredTopic> newTopics = new ArrayList<>(topics);
          newTopics.removeIf(topic -> stateMachine.knowsTopic(topic.name()));
          execute(stateMachine.onNewTopics(newTopics));
          onEvent("deletions");
        });
  }

  private void readTopic(String name) {
    session.call(
        () -> zooKeeper.topics.get(name),
        topic -> {
          if (topic != null) {
            execute(stateMachine.onTopicChanged(name, topic.assignment(), topic.version()));
          }
        });
  }

  /** Handles a leader's ISR change request. */
  void alterPartition(IsrChangeRequest request, long brokerEpoch, Consumer<IsrChangeResult> done) {
    if (!isActive() || stateMachine.brokerEpoch(request.leader()) != brokerEpoch) {
      // Drop the request without a response. The leader will retry, possibly with another
      // controller.
      return;
    }
    @Nullable IsrChangeResult[] result = new IsrChangeResult[1];
    execute(
        stateMachine.onAlterPartition(
            List.of(request), (submitted, response) -> result[0] = response));
    if (result[0] != null) {
      done.accept(result[0]);
    } else {
      waiters
          .computeIfAbsent(request.topicPartition(), partition -> new ArrayList<>())
          .add(() -> alterPartition(request, brokerEpoch, done));
    }
  }

  void execute(ControllerEventSideEffects output) {
    if (stopped) {
      return;
    }
    List<LeaderAndIsrUpdate> localUpdates = output.leaderAndIsrUpdates().get(host.id);
    if (localUpdates != null) {
      localChannel.send(
          () -> deliverLocally(new ControllerToBrokerQueue.LeaderAndIsrBatch(localUpdates)));
    }
    List<StopReplica> stops =
        output.stopReplicas().stream().filter(stop -> stop.brokerId() == host.id).toList();
    if (!stops.isEmpty()) {
      localChannel.send(() -> deliverLocally(new ControllerToBrokerQueue.StopReplicaBatch(stops)));
    }
    queues.add(output);
    queues.all().forEach(this::sendNext);
    write(output.writes());
    for (TopicPartition completed : output.completedWrites()) {
      List<Runnable> callbacks = waiters.remove(completed);
      if (callbacks != null) {
        callbacks.forEach(Runnable::run);
      }
    }
  }

  private void deliverLocally(ControllerToBrokerQueue.QueuedRequest request) {
    if (host.incarnation() == incarnation) {
      onResponse(host.id, request, host.receive(host.id, epoch, host.epoch, request));
    }
  }

  private void sendNext(int id, ControllerToBrokerQueue queue) {
    if (queuesInFlight.contains(queue)) {
      return;
    }
    ControllerToBrokerQueue.QueuedRequest request = queue.next();
    if (request != null) {
      queuesInFlight.add(queue);
      BrokerImage broker = queues.liveBrokers().get(id);
      send(id, broker == null ? -1 : broker.epoch(), queue, request);
    }
  }

  /**
   * Sends a request with retries. A zombie controller does not know that it was replaced and keeps
   * sending.
   */
  private void send(
      int id,
      long brokerEpoch,
      ControllerToBrokerQueue queue,
      ControllerToBrokerQueue.QueuedRequest request) {
    SimulatedBroker target = brokers.get(id);
    if (host.incarnation() != incarnation || queues.all().get(id) != queue || target == null) {
      return;
    }
    scheduler.schedule(
        1,
        scheduler.chance(10) ? 80 : 8,
        () -> {
          boolean lost =
              !target.isListening() || !scheduler.links.allows(host.id, id) || scheduler.chance(5);
          Map<TopicPartition, ErrorCode> errors =
              lost ? null : target.receive(host.id, epoch, brokerEpoch, request);
          scheduler.schedule(
              1,
              8,
              () -> {
                if (lost || scheduler.chance(5)) {
                  send(id, brokerEpoch, queue, request);
                } else if (!stopped) {
                  onResponse(id, request, errors);
                  queuesInFlight.remove(queue);
                  sendNext(id, queue);
                }
              });
        });
  }

  private void onResponse(
      int id,
      ControllerToBrokerQueue.QueuedRequest request,
      @Nullable Map<TopicPartition, ErrorCode> errors) {
    if (errors != null && request instanceof ControllerToBrokerQueue.StopReplicaBatch stops) {
      for (StopReplica stop : stops.stops()) {
        if (stop.delete()) {
          execute(
              stateMachine.onReplicaDeleted(
                  id, stop.topicPartition(), errors.get(stop.topicPartition()) == ErrorCode.NONE));
        }
      }
    }
  }

  private void write(List<MetadataWrite> writes) {
    List<MetadataWrite.SetState> sets = new ArrayList<>();
    for (MetadataWrite write : writes) {
      if (write instanceof MetadataWrite.SetState set) {
        sets.add(set);
      } else if (write instanceof MetadataWrite.CreateStates create) {
        create
            .states()
            .forEach(
                (number, state) -> createState(new TopicPartition(create.topic(), number), state));
      } else if (write instanceof MetadataWrite.SetTopic set) {
        fencedWrite(
            () -> zooKeeper.setTopic(set.topic(), set.assignment(), set.version()),
            version -> {
              execute(stateMachine.onTopicWritten(set.topic(), version));
              if (version < 0) {
                readTopic(set.topic());
              }
            });
      } else if (write instanceof MetadataWrite.DeleteTopic delete) {
        fencedWrite(
            () -> {
              zooKeeper.deleteTopic(delete.topic());
              return true;
            },
            done -> {
              execute(stateMachine.onTopicDeleted(delete.topic()));
              readTopics();
            });
      } else if (write instanceof MetadataWrite.RemoveDeleteRequest remove) {
        fencedWrite(() -> zooKeeper.deleteRequests.remove(remove.topic()), done -> {});
      }
    }
    if (!sets.isEmpty()) {
      setStates(sets);
    }
  }

  private void setStates(List<MetadataWrite.SetState> sets) {
    if (scheduler.injectedBug == KafkaSimulationInjectedBug.NOTIFIES_BEFORE_WRITE) {
      Map<TopicPartition, Integer> versions = new HashMap<>();
      sets.forEach(set -> versions.put(set.topicPartition(), set.version() + 1));
      fencedWrite(() -> zooKeeper.write(sets), _ -> {});
      scheduler.schedule(0, 0, () -> execute(stateMachine.onStatesWritten(versions)));
      return;
    }
    fencedWrite(
        () -> zooKeeper.write(sets),
        versions -> {
          if (!versions.isEmpty()) {
            execute(stateMachine.onStatesWritten(versions));
          } else if (sets.size() > 1) {
            sets.forEach(set -> setStates(List.of(set)));
          } else {
            onConflict(sets.get(0).topicPartition());
          }
        });
  }

  private void createState(TopicPartition partition, PartitionState state) {
    fencedWrite(
        () -> zooKeeper.create(partition, state),
        created -> {
          if (created) {
            execute(stateMachine.onStateWritten(partition, 0));
          } else {
            onConflict(partition);
          }
        });
  }

  private void onConflict(TopicPartition partition) {
    session.call(
        () -> zooKeeper.states.get(partition),
        found -> {
          if (found != null || stateMachine.isMarkedForDeletion(partition.topic())) {
            execute(stateMachine.onStateConflict(partition, found));
          }
        });
  }

  private <T> T checkedWrite(Supplier<T> write) {
    KafkaClusterSimulationInvariants.check(
        zooKeeper.controllerEpoch == epoch,
        "controller "
            + epoch
            + " writes although the controller epoch is "
            + zooKeeper.controllerEpoch);
    return write.get();
  }

  /**
   * Writes to ZooKeeper on condition that the controller epoch is unchanged. If it has changed,
   * another controller was elected and this one stops.
   */
  private <T> void fencedWrite(Supplier<T> write, Consumer<T> done) {
    session.call(
        () ->
            zooKeeper.controllerEpoch == epoch
                    || scheduler.injectedBug
                        == KafkaSimulationInjectedBug.UNFENCED_CONTROLLER_WRITES
                ? new Object[] {checkedWrite(write)}
                : new Object[0],
        result -> {
          if (result.length == 0) {
            stop();
          } else if (!stopped) {
            // The cast is safe because the array's only element is the result of the write.
            @SuppressWarnings("unchecked")
            T value = (T) result[0];
            done.accept(value);
          }
        });
  }
}
