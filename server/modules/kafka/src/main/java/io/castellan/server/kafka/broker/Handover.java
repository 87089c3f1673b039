package io.castellan.server.kafka.broker;

import io.castellan.kafka.protocol.message.Metadata;
import io.castellan.server.heap.StateBudget;
import io.castellan.server.kafka.common.LocalFault;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.handler.config.StateRoomReport;
import io.castellan.server.kafka.membership.BrokerLifecycle;
import io.castellan.server.kafka.metadata.ClusterImage;
import io.castellan.server.kafka.metadata.PartitionImage;
import io.castellan.server.kafka.partition.PartitionHandle;
import io.castellan.server.kafka.replication.core.HandoverPlanner;
import io.castellan.server.kafka.replication.core.HandoverPlanner.Fitness;
import io.castellan.server.kafka.replication.core.HandoverPlanner.Plan;
import io.castellan.server.kafkaclient.KafkaCall;
import io.castellan.server.kafkaclient.KafkaSender;
import io.castellan.server.kafkaclient.MetadataCalls;
import io.castellan.server.lane.Lane;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Feeds the broker's faults to the {@link HandoverPlanner}, and carries out its plans. Coordinators
 * and AMQP's queues follow the leaders of their partitions. Owned by the controller lane, which a
 * disk does not block.
 */
final class Handover {
  private static final Logger log = LoggerFactory.getLogger(Handover.class);
  private static final long ASK_INTERVAL_MS = 3_000;

  private final BrokerLifecycle lifecycle;
  private final BrokerStorageLayer storage;
  private final Supplier<List<LocalFault>> faults;
  private final IntFunction<KafkaSender> clients;
  private final Consumer<Boolean> refuseClients;
  private final int self;
  private final boolean hasOneDirectory;
  private final Lane lane;
  private final HandoverPlanner planner;
  private final StatePressure pressure = new StatePressure(StateBudget.PROCESS);

  /** Apache Kafka's controller stops a replica that withdraws, which takes it off the registry. */
  private Map<TopicPartition, PartitionHandle> paused = Map.of();

  private Plan plan = Plan.NONE;
  private boolean isReplaced;
  private long nextAskMs = Long.MIN_VALUE;

  Handover(
      BrokerLifecycle lifecycle,
      BrokerStorageLayer storage,
      Supplier<List<LocalFault>> faults,
      IntFunction<KafkaSender> clients,
      Consumer<Boolean> refuseClients) {
    this.lifecycle = lifecycle;
    this.storage = storage;
    this.faults = faults;
    this.clients = clients;
    this.refuseClients = refuseClients;
    this.self = lifecycle.metadataCache().brokerId();
    this.hasOneDirectory = storage.directories().online().size() == 1;
    this.lane = lifecycle.metadataCache().lane();
    this.planner = new HandoverPlanner(self);
  }

  /** Thread-safe. */
  void start() {
    lane.execute(this::tick);
  }

  private void tick() {
    long nowMs = lane.clock().monotonicMs();
    ClusterImage image = lifecycle.metadataCache().image();
    // The replicas of a failed directory are offline already.
    List<LocalFault> found =
        faults.get().stream().filter(fault -> fault.kind() != LocalFault.Kind.DISK_FAILED).toList();
    boolean isPressed = pressure.update(nowMs);
    Map<TopicPartition, PartitionHandle> hosted = new HashMap<>(paused);
    if (isPressed || !found.isEmpty()) {
      storage.partitions().all().forEach(replica -> hosted.put(replica.topicPartition(), replica));
    }
    List<Integer> others = image.brokers().keySet().stream().filter(id -> id != self).toList();
    var broker =
        new HandoverPlanner.Broker(
            found.stream().anyMatch(this::blocksRoleChanges),
            others.isEmpty(),
            lifecycle.isConnected(),
            image.isKraft());
    Plan next = planner.plan(unwell(hosted, image, found), broker, nowMs);
    logChanges(next, found);
    carryOut(next, hosted);
    if (nowMs >= nextAskMs) {
      nextAskMs = nowMs + ASK_INTERVAL_MS;
      if (plan.fenced() && broker.stuck() && !isReplaced) {
        ask(others, id -> MetadataCalls.brokers(), this::onBrokers);
      } else if (isPressed) {
        ask(others, StateRoomReport::ask, pressure::onRoom);
      }
    }
    lane.scheduleTick(HandoverPlanner.TICK_MS, this::tick);
  }

  /**
   * A single directory's writes can block event loops too, so nothing is isolated from its stall.
   */
  private boolean blocksRoleChanges(LocalFault fault) {
    return switch (fault.kind()) {
      case METADATA_FULL, METADATA_STALLED -> true;
      case DISK_STALLED -> hasOneDirectory;
      case DISK_FULL, DISK_FAILED, NO_DESCRIPTORS, STATE_FULL -> false;
    };
  }

  private List<HandoverPlanner.Replica> unwell(
      Map<TopicPartition, PartitionHandle> hosted, ClusterImage image, List<LocalFault> found) {
    List<HandoverPlanner.Replica> replicas = new ArrayList<>();
    hosted.forEach((id, replica) -> {
      PartitionImage state = image.partition(id.topic(), id.partition());
      if (state != null && state.replicas().contains(self)) {
        Fitness fitness = fitness(replica, state, found);
        if (fitness != Fitness.WELL || paused.containsKey(id)) {
          int minIsr = Math.min(replica.config().minInsyncReplicas(), state.replicas().size());
          replicas.add(
              new HandoverPlanner.Replica(id, fitness, state.leader(), state.isr(), minIsr));
        }
      }
    });
    return replicas;
  }

  private Fitness fitness(PartitionHandle replica, PartitionImage state, List<LocalFault> found) {
    for (LocalFault fault : found) {
      if (replica.logDirectory().equals(fault.directory()) && !blocksRoleChanges(fault)) {
        return fault.kind() == LocalFault.Kind.NO_DESCRIPTORS ? Fitness.IMPAIRED : Fitness.UNABLE;
      }
    }
    // Only a leader refuses state. Once it has left, it stays out so that it is not elected again.
    TopicPartition id = replica.topicPartition();
    boolean makesWay =
        state.leader() == self
            ? state.isr().stream().allMatch(member -> member == self || pressure.hasRoom(member))
            : paused.containsKey(id);
    return makesWay && pressure.affects(id.topic()) ? Fitness.IMPAIRED : Fitness.WELL;
  }

  private void carryOut(Plan next, Map<TopicPartition, PartitionHandle> hosted) {
    hosted.forEach((id, replica) -> replica.partition().setPaused(next.paused().contains(id)));
    hosted.keySet().retainAll(next.paused());
    paused = hosted;
    if (!next.withdrawn().equals(plan.withdrawn())) {
      lifecycle.withdraw(next.withdrawn());
    }
    if (next.fenced() != plan.fenced()) {
      isReplaced = false;
      refuseClients.accept(false);
      lifecycle.setFenced(next.fenced());
    }
    plan = next;
  }

  private void logChanges(Plan next, List<LocalFault> found) {
    if (plan.withdrawn().isEmpty() && !next.withdrawn().isEmpty()) {
      log.warn(
          "Handing partitions over to their other replicas until this node recovers partitions={} reason={}",
          next.withdrawn().size(),
          found);
    }
    if (next.fenced() && !plan.fenced()) {
      log.warn("Leaving the cluster, so that other nodes take over reason={}", found);
    }
    if (next.equals(Plan.NONE) && !plan.equals(Plan.NONE)) {
      log.info("This node takes all its work again");
    }
  }

  /**
   * A stuck broker still believes that it leads, and would keep its clients from the new leaders.
   * But it goes on serving reads unless another broker shows that the cluster works without it.
   */
  private void onBrokers(int other, Metadata.Response response) {
    List<Integer> live = response.brokers().stream().map(Metadata.Response.Broker::nodeId).toList();
    if (plan.fenced() && live.contains(other) && !live.contains(self)) {
      isReplaced = true;
      refuseClients.accept(true);
    }
  }

  private <T> void ask(
      List<Integer> brokers, IntFunction<KafkaCall<?, T>> call, BiConsumer<Integer, T> onResponse) {
    for (int id : brokers) {
      KafkaSender client = clients.apply(id);
      var _ =
          client
              .send(call.apply(id))
              .thenAcceptAsync(result -> onResponse.accept(id, result), lane);
      lane.schedule(ASK_INTERVAL_MS, client::close);
    }
  }
}
