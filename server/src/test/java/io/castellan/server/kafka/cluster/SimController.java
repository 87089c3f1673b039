package io.castellan.server.kafka.cluster;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.kafka.TopicPartition;
import io.castellan.server.kafka.cluster.ControllerOutput.StopReplica;
import io.castellan.server.kafka.znodes.PartitionStateZnode;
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
final class SimController {
  private final SimBroker host;
  private final int epoch;
  private final int run;
  private final SimZooKeeper zooKeeper;
  private final SimZooKeeper.Session session;
  private final SimWorld world;
  private final Map<Integer, SimBroker> brokers;
  private final SimWorld.Way own;
  private final Outboxes outboxes;
  private final Set<Outbox> busy = new HashSet<>();
  private final Map<TopicPartition, List<Runnable>> waiting = new HashMap<>();
  final Controller core;
  boolean started;
  private boolean ended;

  SimController(
      SimBroker host,
      int epoch,
      SimZooKeeper zooKeeper,
      SimZooKeeper.Session session,
      SimWorld world,
      Map<Integer, SimBroker> brokers) {
    this.host = host;
    this.epoch = epoch;
    this.run = host.run();
    this.zooKeeper = zooKeeper;
    this.session = session;
    this.world = world;
    this.brokers = brokers;
    this.own = world.new Way(3);
    this.outboxes = new Outboxes(host.id);
    this.core =
        new Controller(
            new ControllerRules(
                host.id,
                epoch,
                true,
                true,
                topic -> world.mutation == SimMutation.LETS_ANYBODY_LEAD,
                (topic, replicas) -> SimReplica.LEAST_IN_SYNC,
                () -> new Uuid(5, zooKeeper.nextZxid())));
  }

  private record Everything(
      Map<Integer, BrokerImage> brokers, List<TopicSnapshot> topics, Set<String> deletions) {}

  void start() {
    session.ask(
        () ->
            new Everything(
                Map.copyOf(zooKeeper.brokers),
                zooKeeper.read(zooKeeper.names()),
                Set.copyOf(zooKeeper.deleteRequests)),
        all -> {
          if (!ended) {
            started = true;
            perform(core.start(all.brokers(), all.topics(), all.deletions()));
            onEvent("brokers");
            onEvent("topics");
          }
        });
  }

  void end() {
    ended = true;
  }

  SimBroker host() {
    return host;
  }

  boolean isActive() {
    return started && !ended;
  }

  void onEvent(Object what) {
    if (!started) {
      return;
    }
    switch (what.toString()) {
      case "brokers" ->
          session.ask(() -> Map.copyOf(zooKeeper.brokers), all -> perform(core.onBrokers(all)));
      case "topics" -> readTopics();
      case "deletions" ->
          session.ask(
              () -> Set.copyOf(zooKeeper.deleteRequests),
              names -> perform(core.onDeleteRequests(names)));
      default -> readTopic(what.toString());
    }
  }

  private void readTopics() {
    session.ask(
        () -> zooKeeper.read(zooKeeper.names()),
        topics -> {
          List<TopicSnapshot> fresh = new ArrayList<>(topics);
          fresh.removeIf(topic -> core.knowsTopic(topic.name()));
          perform(core.onNewTopics(fresh));
          onEvent("deletions");
        });
  }

  private void readTopic(String name) {
    session.ask(
        () -> zooKeeper.topics.get(name),
        topic -> {
          if (topic != null) {
            perform(core.onTopicChanged(name, topic.znode(), topic.version()));
          }
        });
  }

  /** Handles a leader's ISR change request. */
  void ask(IsrAsk ask, long brokerEpoch, Consumer<IsrVerdict> done) {
    if (!isActive() || core.brokerEpoch(ask.leader()) != brokerEpoch) {
      return; // The leader retries, possibly with another controller.
    }
    @Nullable IsrVerdict[] verdict = new IsrVerdict[1];
    perform(core.onIsrAsked(List.of(ask), (asked, given) -> verdict[0] = given));
    if (verdict[0] != null) {
      done.accept(verdict[0]);
    } else {
      waiting
          .computeIfAbsent(ask.topicPartition(), partition -> new ArrayList<>())
          .add(() -> ask(ask, brokerEpoch, done));
    }
  }

  void perform(ControllerOutput output) {
    if (ended) {
      return;
    }
    List<PartitionDecision> mine = output.decisions().get(host.id);
    if (mine != null) {
      own.send(() -> tellSelf(new Outbox.Roles(mine)));
    }
    List<StopReplica> stops =
        output.stops().stream().filter(stop -> stop.brokerId() == host.id).toList();
    if (!stops.isEmpty()) {
      own.send(() -> tellSelf(new Outbox.Stops(stops)));
    }
    outboxes.add(output);
    outboxes.all().forEach(this::speak);
    write(output.writes());
    for (TopicPartition settled : output.settled()) {
      List<Runnable> those = waiting.remove(settled);
      if (those != null) {
        those.forEach(Runnable::run);
      }
    }
  }

  private void tellSelf(Outbox.Word word) {
    if (host.run() == run) {
      heard(host.id, word, host.receive(host.id, epoch, host.epoch, word));
    }
  }

  private void speak(int id, Outbox outbox) {
    if (busy.contains(outbox)) {
      return;
    }
    Outbox.Word word = outbox.next();
    if (word != null) {
      busy.add(outbox);
      BrokerImage broker = outboxes.live().get(id);
      send(id, broker == null ? -1 : broker.epoch(), outbox, word);
    }
  }

  /**
   * Sends a request with retries. A zombie controller does not know that it was replaced and keeps
   * sending.
   */
  private void send(int id, long forEpoch, Outbox outbox, Outbox.Word word) {
    SimBroker to = brokers.get(id);
    if (host.run() != run || outboxes.all().get(id) != outbox || to == null) {
      return;
    }
    world.later(
        1,
        world.chance(10) ? 80 : 8,
        () -> {
          boolean lost = !to.isListening() || world.chance(5);
          Map<TopicPartition, ErrorCode> answer =
              lost ? null : to.receive(host.id, epoch, forEpoch, word);
          world.later(
              1,
              8,
              () -> {
                if (lost || world.chance(5)) {
                  send(id, forEpoch, outbox, word);
                } else if (!ended) {
                  heard(id, word, answer);
                  busy.remove(outbox);
                  speak(id, outbox);
                }
              });
        });
  }

  private void heard(int id, Outbox.Word word, @Nullable Map<TopicPartition, ErrorCode> answer) {
    if (answer != null && word instanceof Outbox.Stops stops) {
      for (StopReplica stop : stops.stops()) {
        if (stop.delete()) {
          perform(
              core.onReplicaDeleted(
                  id, stop.topicPartition(), answer.get(stop.topicPartition()) == ErrorCode.NONE));
        }
      }
    }
  }

  private void write(List<ControllerWrite> writes) {
    List<ControllerWrite.SetState> sets = new ArrayList<>();
    for (ControllerWrite write : writes) {
      if (write instanceof ControllerWrite.SetState set) {
        sets.add(set);
      } else if (write instanceof ControllerWrite.CreateStates create) {
        create
            .states()
            .forEach((number, state) -> create(new TopicPartition(create.topic(), number), state));
      } else if (write instanceof ControllerWrite.SetTopic set) {
        fenced(
            () -> zooKeeper.setTopic(set.topic(), set.znode(), set.version()),
            version -> {
              perform(core.onTopicWritten(set.topic(), version));
              if (version < 0) {
                readTopic(set.topic());
              }
            });
      } else if (write instanceof ControllerWrite.DeleteTopic delete) {
        fenced(
            () -> {
              zooKeeper.deleteTopic(delete.topic());
              return true;
            },
            done -> {
              perform(core.onTopicDeleted(delete.topic()));
              readTopics();
            });
      } else if (write instanceof ControllerWrite.DropDeleteRequest drop) {
        fenced(() -> zooKeeper.deleteRequests.remove(drop.topic()), done -> {});
      }
    }
    if (!sets.isEmpty()) {
      set(sets);
    }
  }

  private void set(List<ControllerWrite.SetState> sets) {
    if (world.mutation == SimMutation.TELLS_BEFORE_IT_STANDS) {
      Map<TopicPartition, Integer> versions = new HashMap<>();
      sets.forEach(set -> versions.put(set.topicPartition(), set.version() + 1));
      fenced(() -> zooKeeper.write(sets), ignored -> {});
      world.later(0, 0, () -> perform(core.onStatesWritten(versions)));
      return;
    }
    fenced(
        () -> zooKeeper.write(sets),
        versions -> {
          if (!versions.isEmpty()) {
            perform(core.onStatesWritten(versions));
          } else if (sets.size() > 1) {
            sets.forEach(set -> set(List.of(set)));
          } else {
            conflict(sets.get(0).topicPartition());
          }
        });
  }

  private void create(TopicPartition partition, PartitionStateZnode state) {
    fenced(
        () -> zooKeeper.create(partition, state),
        created -> {
          if (created) {
            perform(core.onStateWritten(partition, 0));
          } else {
            conflict(partition);
          }
        });
  }

  private void conflict(TopicPartition partition) {
    session.ask(
        () -> zooKeeper.states.get(partition),
        found -> {
          if (found != null || core.isToBeDeleted(partition.topic())) {
            perform(core.onStateConflict(partition, found));
          }
        });
  }

  private <T> T written(Supplier<T> write) {
    SimInvariants.check(
        zooKeeper.controllerEpoch == epoch,
        "controller "
            + epoch
            + " writes although the controller epoch is "
            + zooKeeper.controllerEpoch);
    return write.get();
  }

  /**
   * Writes with a check of the controller epoch. If the check fails, another controller was elected
   * and this one stops.
   */
  private <T> void fenced(Supplier<T> write, Consumer<T> done) {
    session.ask(
        () ->
            zooKeeper.controllerEpoch == epoch
                    || world.mutation == SimMutation.WRITES_AFTER_ITS_TIME
                ? new Object[] {written(write)}
                : new Object[0],
        result -> {
          if (result.length == 0) {
            end();
          } else if (!ended) {
            @SuppressWarnings("unchecked") // The element is the result of the write.
            T value = (T) result[0];
            done.accept(value);
          }
        });
  }
}
