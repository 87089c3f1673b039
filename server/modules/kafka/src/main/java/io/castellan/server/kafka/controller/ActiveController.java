package io.castellan.server.kafka.controller;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.controller.core.ElectionType;
import io.castellan.server.kafka.controller.core.IsrChangeRequest;
import io.castellan.server.kafka.controller.core.IsrChangeResult;
import io.castellan.server.kafka.controller.core.ReassignmentError;
import io.castellan.server.kafka.metadata.ReplicaAssignment;
import io.castellan.server.kafka.txn.core.ProducerIdBlockAllocator;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The operations that request handlers can invoke on the local active controller. Obtained from
 * {@code ControllerClient.withController}. Use it only on the controller lane, where its callbacks
 * also run.
 */
public interface ActiveController {
  /**
   * Returns whether this broker is still the controller. If it is not, changes that the caller
   * started may not have been stored.
   */
  boolean isActive();

  /**
   * Returns whether the broker is registered with this epoch (KIP-380). An epoch of -1 matches any
   * registration.
   */
  boolean isBrokerEpochCurrent(int broker, long epoch);

  /** Returns the names of those of the topics that exist. */
  Map<Uuid, String> topicNamesById(Set<Uuid> topicIds);

  /**
   * Applies ISR changes, batching their writes where possible.
   *
   * @param done receives the result of each request once it is stored or rejected
   */
  void alterIsrs(
      Collection<IsrChangeRequest> requests, BiConsumer<IsrChangeRequest, IsrChangeResult> done);

  /**
   * Moves leadership away from a broker that is shutting down.
   *
   * @param done receives the partitions that the broker still leads because no other replica can
   *     take over. It receives null if the controller has resigned in the meantime
   */
  void controlledShutdown(int broker, Consumer<@Nullable List<TopicPartition>> done);

  /**
   * Runs leader elections.
   *
   * @param partitions null for all partitions that need one
   * @param done receives the result for each partition, which is {@code ELECTION_NOT_NEEDED} if
   *     nothing had to change
   */
  void electLeaders(
      ElectionType type,
      @Nullable Collection<TopicPartition> partitions,
      Consumer<Map<TopicPartition, ErrorCode>> done);

  /** Returns why a reassignment is invalid, or null if it is valid. See {@link #reassign}. */
  @Nullable ReassignmentError validateReassignment(
      TopicPartition partition, @Nullable List<Integer> target);

  /**
   * Starts a validated reassignment.
   *
   * @param target the target replicas, or null to cancel the ongoing reassignment
   */
  void reassign(TopicPartition partition, @Nullable List<Integer> target);

  /** Returns how many replicas a partition has, or will have after its current reassignment. */
  int replicationFactor(TopicPartition partition);

  /** Runs an action once none of these partitions has a write in flight. */
  void whenWritesComplete(List<TopicPartition> partitions, Runnable action);

  /** Returns why a valid reassignment did not start, or null if it started. */
  @Nullable ReassignmentError reassignmentFailure(TopicPartition partition);

  /** Returns the ongoing reassignments. */
  Map<TopicPartition, ReplicaAssignment> reassignments();

  /** Returns an allocator that reserves producer ID blocks on behalf of a broker. */
  ProducerIdBlockAllocator producerIdBlocks(int broker);
}
