package io.castellan.server.kafka.zk.controller;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.kafka.admin.PlacementRules;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.controller.ActiveController;
import io.castellan.server.kafka.controller.core.ControllerStateMachine;
import io.castellan.server.kafka.controller.core.ElectionType;
import io.castellan.server.kafka.controller.core.IsrChangeRequest;
import io.castellan.server.kafka.controller.core.IsrChangeResult;
import io.castellan.server.kafka.controller.core.ReassignmentError;
import io.castellan.server.kafka.metadata.ClusterImage;
import io.castellan.server.kafka.metadata.PartitionImage;
import io.castellan.server.kafka.metadata.ReplicaAssignment;
import io.castellan.server.kafka.txn.core.ProducerIdBlockAllocator;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Carries out requests on the state machine of a controller that was elected in ZooKeeper. */
public final class ActiveZkController implements ActiveController {
  private static final Logger log = LoggerFactory.getLogger(ActiveZkController.class);

  private final ControllerStateMachineRunner driver;
  private final IntFunction<ProducerIdBlockAllocator> producerIds;
  private final Supplier<ClusterImage> image;

  public ActiveZkController(
      ControllerStateMachineRunner driver,
      IntFunction<ProducerIdBlockAllocator> producerIds,
      Supplier<ClusterImage> image) {
    this.driver = driver;
    this.producerIds = producerIds;
    this.image = image;
  }

  @Override
  public ProducerIdBlockAllocator producerIdBlocks(int broker) {
    return producerIds.apply(broker);
  }

  @Override
  public boolean isActive() {
    return driver.isActive();
  }

  @Override
  public boolean isBrokerEpochCurrent(int broker, long epoch) {
    long registeredEpoch = controller().brokerEpoch(broker);
    return registeredEpoch >= 0 && (epoch == -1 || epoch == registeredEpoch);
  }

  @Override
  public Map<Uuid, String> topicNamesById(Set<Uuid> topicIds) {
    return controller().topicNamesById(topicIds);
  }

  @Override
  public void alterIsrs(
      Collection<IsrChangeRequest> requests, BiConsumer<IsrChangeRequest, IsrChangeResult> done) {
    if (!driver.isActive()) {
      requests.forEach(
          request -> done.accept(request, new IsrChangeResult(ErrorCode.NOT_CONTROLLER, null, -1)));
      return;
    }
    Map<IsrChangeRequest, IsrChangeResult> results = new LinkedHashMap<>();
    List<IsrChangeRequest> pending = new ArrayList<>();
    driver.execute(
        controller()
            .onAlterPartition(
                requests,
                (request, result) -> {
                  if (result == null) {
                    pending.add(request);
                  } else {
                    results.put(request, result);
                  }
                }));
    for (IsrChangeRequest request : pending) {
      driver.waiters().await(request.topicPartition(), () -> alterIsrs(List.of(request), done));
    }
    results.forEach(done);
  }

  @Override
  public void controlledShutdown(int broker, Consumer<@Nullable List<TopicPartition>> done) {
    log.info("Starting controlled shutdown of broker={}", broker);
    driver.execute(controller().onControlledShutdown(broker));
    driver
        .waiters()
        .awaitAll(
            controller().partitionsWithPendingWrite(broker),
            () -> done.accept(driver.isActive() ? controller().partitionsLedBy(broker) : null));
  }

  @Override
  public void electLeaders(
      ElectionType type,
      @Nullable Collection<TopicPartition> partitions,
      Consumer<Map<TopicPartition, ErrorCode>> done) {
    Collection<TopicPartition> selected =
        partitions == null ? controller().elections().partitionsNeedingElection(type) : partitions;
    Map<TopicPartition, ErrorCode> results = new LinkedHashMap<>();
    selected.forEach(partition ->
        results.put(partition, controller().elections().electionStatus(type, partition)));
    driver.execute(controller().onElection(type, selected));
    driver
        .waiters()
        .awaitAll(
            selected.stream()
                .filter(partition -> !controller().hasNoPendingWrite(partition))
                .toList(),
            () -> {
              results.replaceAll((partition, before) -> electionResult(type, partition, before));
              done.accept(results);
            });
  }

  private ErrorCode electionResult(ElectionType type, TopicPartition partition, ErrorCode before) {
    if (before == ErrorCode.ELECTION_NOT_NEEDED || before == ErrorCode.UNKNOWN_TOPIC_OR_PARTITION) {
      return before;
    }
    if (!driver.isActive()) {
      return ErrorCode.NOT_CONTROLLER;
    }
    ErrorCode after = controller().elections().electionStatus(type, partition);
    return after == ErrorCode.ELECTION_NOT_NEEDED ? ErrorCode.NONE : after;
  }

  @Override
  public @Nullable ReassignmentError validateReassignment(
      TopicPartition partition, @Nullable List<Integer> target) {
    ReassignmentError error = controller().validateReassignment(partition, target);
    if (error != null || target == null) {
      return error;
    }
    PartitionImage current = image.get().partition(partition.topic(), partition.partition());
    String problem =
        PlacementRules.cordonProblem(
            image.get(), target, current == null ? List.of() : current.replicas());
    return problem == null
        ? null
        : new ReassignmentError(ErrorCode.INVALID_REPLICA_ASSIGNMENT, problem);
  }

  @Override
  public void reassign(TopicPartition partition, @Nullable List<Integer> target) {
    log.info(
        "Received a request to {} a partition reassignment partition={} targetReplicas={}",
        target == null ? "cancel" : "start",
        partition,
        target == null ? "original" : target);
    driver.execute(controller().onReassignment(partition, target));
  }

  @Override
  public int replicationFactor(TopicPartition partition) {
    return controller().replicaCount(partition);
  }

  @Override
  public void whenWritesComplete(List<TopicPartition> partitions, Runnable action) {
    driver
        .waiters()
        .awaitAll(
            partitions.stream()
                .filter(partition -> !controller().hasNoPendingWrite(partition))
                .toList(),
            action);
  }

  @Override
  public @Nullable ReassignmentError reassignmentFailure(TopicPartition partition) {
    return controller().reassignmentFailure(partition);
  }

  @Override
  public Map<TopicPartition, ReplicaAssignment> reassignments() {
    return controller().reassignments();
  }

  private ControllerStateMachine controller() {
    return driver.controller();
  }
}
