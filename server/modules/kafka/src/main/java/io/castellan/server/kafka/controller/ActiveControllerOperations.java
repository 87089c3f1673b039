package io.castellan.server.kafka.controller;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.controller.core.ControllerStateMachine;
import io.castellan.server.kafka.controller.core.ElectionType;
import io.castellan.server.kafka.controller.core.IsrChangeRequest;
import io.castellan.server.kafka.controller.core.IsrChangeResult;
import io.castellan.server.kafka.controller.core.ReassignmentError;
import io.castellan.server.kafka.zk.data.TopicZnode;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The operations that request handlers can invoke on the local active controller. Obtained from
 * {@code ControllerClient.withController}. Use it only on the controller lane, where its callbacks
 * also run.
 */
public final class ActiveControllerOperations {
  private static final Logger log = LoggerFactory.getLogger(ActiveControllerOperations.class);

  private final ControllerStateMachineRunner driver;

  public ActiveControllerOperations(ControllerStateMachineRunner driver) {
    this.driver = driver;
  }

  /**
   * Returns whether this broker is still the controller. If it is not, changes that the caller
   * started may not have been written to ZooKeeper.
   */
  public boolean isActive() {
    return driver.isActive();
  }

  /**
   * Returns whether the broker is registered with this epoch (KIP-380). An epoch of -1 matches any
   * registration.
   */
  public boolean isBrokerEpochCurrent(int broker, long epoch) {
    long registeredEpoch = controller().brokerEpoch(broker);
    return registeredEpoch >= 0 && (epoch == -1 || epoch == registeredEpoch);
  }

  /** See {@link ControllerStateMachine#topicNamesById}. */
  public Map<Uuid, String> topicNamesById(Set<Uuid> topicIds) {
    return controller().topicNamesById(topicIds);
  }

  /**
   * Applies ISR changes, batching their writes where possible.
   *
   * @param done receives the result of each request once it is stored or rejected
   */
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

  /**
   * Moves leadership away from a broker that is shutting down.
   *
   * @param done receives the partitions that the broker still leads because no other replica can
   *     take over. It receives null if the controller has resigned in the meantime
   */
  public void controlledShutdown(int broker, Consumer<@Nullable List<TopicPartition>> done) {
    log.info("Starting controlled shutdown of broker={}", broker);
    driver.execute(controller().onControlledShutdown(broker));
    driver
        .waiters()
        .awaitAll(
            controller().partitionsWithPendingWrite(broker),
            () -> done.accept(driver.isActive() ? controller().partitionsLedBy(broker) : null));
  }

  /**
   * Runs leader elections.
   *
   * @param partitions null for all partitions that need one
   * @param done receives the result for each partition, which is {@code ELECTION_NOT_NEEDED} if
   *     nothing had to change
   */
  public void electLeaders(
      ElectionType type,
      @Nullable Collection<TopicPartition> partitions,
      Consumer<Map<TopicPartition, ErrorCode>> done) {
    Collection<TopicPartition> selected =
        partitions == null ? controller().elections().partitionsNeedingElection(type) : partitions;
    Map<TopicPartition, ErrorCode> results = new LinkedHashMap<>();
    selected.forEach(
        partition ->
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

  /** Returns why a reassignment is invalid, or null if it is valid. See {@link #reassign}. */
  public @Nullable ReassignmentError validateReassignment(
      TopicPartition partition, @Nullable List<Integer> target) {
    return controller().validateReassignment(partition, target);
  }

  /**
   * Starts a validated reassignment.
   *
   * @param target the target replicas, or null to cancel the ongoing reassignment
   */
  public void reassign(TopicPartition partition, @Nullable List<Integer> target) {
    log.info(
        "Received a request to {} a partition reassignment partition={} targetReplicas={}",
        target == null ? "cancel" : "start",
        partition,
        target == null ? "original" : target);
    driver.execute(controller().onReassignment(partition, target));
  }

  /** Returns whether the reassignment would change the partition's replication factor. */
  public boolean changesReplicationFactor(TopicPartition partition, List<Integer> target) {
    return controller().replicaCount(partition) != target.size();
  }

  /** Runs an action once none of these partitions has a ZooKeeper write in flight. */
  public void whenWritesComplete(List<TopicPartition> partitions, Runnable action) {
    driver
        .waiters()
        .awaitAll(
            partitions.stream()
                .filter(partition -> !controller().hasNoPendingWrite(partition))
                .toList(),
            action);
  }

  /** Returns why a valid reassignment did not start, or null if it started. */
  public @Nullable ReassignmentError reassignmentFailure(TopicPartition partition) {
    return controller().reassignmentFailure(partition);
  }

  /** Returns the ongoing reassignments. */
  public Map<TopicPartition, TopicZnode.Assignment> reassignments() {
    return controller().reassignments();
  }

  private ControllerStateMachine controller() {
    return driver.controller();
  }
}
