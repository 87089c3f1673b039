package io.castellan.server.kafka.group.streams;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.StreamsGroupHeartbeat.Request;
import io.castellan.kafka.protocol.message.StreamsGroupHeartbeat.Request.TaskOffset;
import io.castellan.kafka.protocol.message.StreamsGroupRecord.MemberMetadata;
import io.castellan.kafka.protocol.message.StreamsGroupRecord.Topology;
import io.castellan.server.heap.HeapSize;
import io.castellan.server.kafka.group.common.GroupException;
import io.castellan.server.kafka.group.common.MemberAssignment;
import io.castellan.server.kafka.group.common.ModernGroup;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Handles a heartbeat of a streams group member. It leaves the group, or updates the member, which
 * may bump the group epoch. Once the group's target assignment has been updated, it reconciles the
 * member with that assignment.
 */
final class StreamsHeartbeatOperation implements ModernGroup.Change<StreamsHeartbeatResult> {
  private final StreamsGroup group;
  private final StreamsHeartbeatRequest request;
  private final Request body;
  private final String memberId;
  private final @Nullable Set<AssignedTask> owned;

  StreamsHeartbeatOperation(StreamsGroup group, StreamsHeartbeatRequest request) {
    this.group = group;
    this.request = request;
    this.body = request.body();
    this.memberId = body.memberId();
    this.owned = request.ownedTasks();
  }

  @Override
  public ModernGroup.Reply<StreamsHeartbeatResult> apply(long nowMs) throws GroupException {
    if (body.memberEpoch() < 0) {
      group.validateIdentity(memberId, body.instanceId());
      noteShutdownRequest();
      group.leave(memberId, body.memberEpoch(), nowMs);
      return () -> StreamsHeartbeatResult.left(memberId, body.memberEpoch());
    }
    EffectiveStreamsGroupConfig options = group.options();
    // This differs from the member id if a static member rejoins with a new one.
    String oldId = Objects.requireNonNullElse(group.staticMemberId(body.instanceId()), memberId);
    if (request.isJoin()) {
      validateJoin(oldId, options.maxSize());
    } else {
      group.validateIdentity(memberId, body.instanceId());
      validateEpoch();
    }
    Topology topology = topology();
    ConfiguredTopology configuredTopology = group.topologyCache.get(topology);
    validateOwnedTasks(configuredTopology);
    validateTaskOffsets(body.taskOffsets());
    validateTaskOffsets(body.taskEndOffsets());
    MemberMetadata before = group.members.get(oldId);
    MemberMetadata after = request.member(before);
    group.checkRoom(
        group.members.growth(oldId, memberId, after)
            + group.transientState.growth(memberId, body.taskOffsets(), body.taskEndOffsets())
            + (group.topology.isEmpty() ? HeapSize.of(topology) : 0));

    // Validation is complete; the state changes start here.
    if (group.isEmpty() && options.initialRebalanceDelayMs() > 0) {
      group.assigner.startInitialDelay(nowMs + options.initialRebalanceDelayMs());
    }
    if (!oldId.equals(memberId)) {
      replaceStaticMember(oldId);
    }
    group.members.put(memberId, after);
    if (request.isJoin() && group.current(memberId).hasLeftTemporarily()) {
      resumeAssignmentOf(memberId);
    }
    group.topology.put(topology);
    group.assigner.maybeBumpGroupEpoch(
        configuredTopology, options, requiresReassignment(before, after));
    group.transientState.setOffsets(memberId, body.taskOffsets(), body.taskEndOffsets());
    noteShutdownRequest();
    group.renewSession(memberId, nowMs);
    boolean endpointChanged =
        before == null || !Objects.equals(before.userEndpoint(), after.userEndpoint());
    return () -> reconcile(endpointChanged, nowMs);
  }

  /**
   * Validates a join request. An existing member may join again after it was fenced or its join
   * response was lost. Such a member has stopped running its tasks, but the coordinator keeps its
   * assignment (KAFKA-19233).
   */
  private void validateJoin(String oldId, int maxSize) throws GroupException {
    String instanceId = body.instanceId();
    if (instanceId != null && !oldId.equals(memberId)) {
      if (!group.current(oldId).hasLeftTemporarily()) {
        throw GroupException.unreleasedInstance(memberId, instanceId, oldId);
      }
    } else if (!group.hasMember(memberId)) {
      group.checkSize(maxSize);
    }
  }

  private void validateEpoch() throws GroupException {
    MemberAssignment<AssignedTask> current = group.current(memberId);
    if (!current.acceptsEpoch(body.memberEpoch(), owned)) {
      throw GroupException.wrongEpoch(group.kind(), body.memberEpoch(), current.epoch());
    }
  }

  /** Returns the group's topology, or the request's topology if the group has none yet. */
  private Topology topology() throws GroupException {
    Topology existing = group.topology();
    Topology requested = request.topology();
    if (requested == null) {
      if (existing == null && !request.isJoin()) {
        // The topology record was lost or corrupt. Fencing makes the member rejoin and send the
        // topology again.
        throw GroupException.fenced(
            "The group coordinator has lost the topology. The member must rejoin with its"
                + " topology.");
      }
      if (existing == null) {
        throw PartitionCounts.invalidTopology(
            "The group has no topology and the request does not provide one.");
      }
      return existing;
    }
    if (existing == null) {
      return requested;
    }
    if (requested.epoch() >= existing.epoch() && !requested.equals(existing)) {
      throw new GroupException(
          ErrorCode.INVALID_REQUEST, "Topology updates are not supported yet.");
    }
    return existing;
  }

  private void validateOwnedTasks(ConfiguredTopology configuredTopology) throws GroupException {
    if (!configuredTopology.isReady() || owned == null) {
      return;
    }
    for (AssignedTask task : owned) {
      ConfiguredTopology.ConfiguredSubtopology subtopology =
          configuredTopology.subtopology(task.subtopology());
      if (subtopology == null) {
        throw new GroupException(
            ErrorCode.INVALID_REQUEST,
            "Subtopology " + task.subtopology() + " does not exist in the topology.");
      }
      if (task.partition() < 0 || task.partition() >= subtopology.taskCount()) {
        throw new GroupException(
            ErrorCode.INVALID_REQUEST,
            String.format(
                "Task %d for subtopology %s is invalid. Number of tasks for this subtopology: %d",
                task.partition(), task.subtopology(), subtopology.taskCount()));
      }
    }
  }

  private static void validateTaskOffsets(@Nullable List<TaskOffset> offsets)
      throws GroupException {
    Set<TaskId> seen = new HashSet<>();
    for (TaskOffset offset : offsets == null ? List.<TaskOffset>of() : offsets) {
      if (!seen.add(new TaskId(offset.subtopologyId(), offset.partition()))) {
        throw new GroupException(
            ErrorCode.INVALID_REQUEST,
            String.format(
                "Task offsets contain a duplicate entry for subtopology %s and partition %d.",
                offset.subtopologyId(), offset.partition()));
      }
    }
  }

  private void noteShutdownRequest() {
    if (body.shutdownApplication() && group.transientState.shutdownRequester == null) {
      group.transientState.shutdownRequester = memberId;
    }
  }

  /** Moves a static member's current and target assignment to its new member id. */
  private void replaceStaticMember(String oldId) {
    resumeAssignmentOf(oldId);
    group.targetAssignments.put(memberId, group.target(oldId));
    group.currentAssignments.remove(oldId);
    group.targetAssignments.remove(oldId);
    group.members.remove(oldId);
    // Do not cancel the session timeout of the old member id: if the log write fails, the rollback
    // restores that member, and it must still expire.
    group.timeouts.cancelRebalanceTimeout(oldId);
    group.transientState.clearOffsets(oldId);
  }

  /** Gives the joining member the tasks that were kept for it when it left temporarily. */
  private void resumeAssignmentOf(String oldId) {
    MemberAssignment<AssignedTask> kept = group.current(oldId);
    group.currentAssignments.put(
        memberId,
        new MemberAssignment<>(
            MemberAssignment.JOIN_EPOCH,
            kept.epoch(),
            kept.state(),
            kept.assigned(),
            kept.pendingRevocation()));
  }

  private static boolean requiresReassignment(
      @Nullable MemberMetadata before, MemberMetadata updated) {
    if (before == null || updated.instanceId() == null) {
      return !updated.equals(before);
    }
    // Tasks need not be reassigned when a static member merely rejoins from another address.
    return before.topologyEpoch() != updated.topologyEpoch()
        || !Objects.equals(before.rackId(), updated.rackId())
        || !before.clientTags().equals(updated.clientTags())
        || !before.processId().equals(updated.processId());
  }

  private StreamsHeartbeatResult reconcile(boolean endpointChanged, long nowMs)
      throws GroupException {
    MemberMetadata member = group.members.get(memberId);
    MemberAssignment<AssignedTask> before = group.current(memberId);
    if (member == null || before.hasLeftTemporarily()) {
      // The member was removed by another operation that is batched into the same log write as this
      // heartbeat.
      throw group.unknownMember(memberId);
    }
    Set<AssignedTask> target =
        group.assigner.isInInitialDelay(nowMs) ? Set.of() : group.target(memberId);
    MemberAssignment<AssignedTask> after =
        new StreamsAssignmentReconciler(group, memberId, member.processId())
            .reconcile(target, owned);
    group.currentAssignments.put(memberId, after);
    group.timeouts.onReconciled(memberId, before, after, nowMs + member.rebalanceTimeoutMs());
    // Include the task assignment in the response if the member is joining, if the assignment
    // changed, or if the member missed the last response. A member epoch that differs from the
    // stored one shows a missed response.
    boolean sendTasks =
        body.memberEpoch() != before.epoch()
            || request.isJoin()
            || !after.assigned().equals(before.assigned());
    if (member.userEndpoint() != null && (endpointChanged || sendTasks)) {
      group.transientState.endpointEpoch++;
    }
    return new StreamsResponseBuilder(group, request, member, after).build(sendTasks, nowMs);
  }
}
