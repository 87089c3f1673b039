package io.castellan.server.kafka.group.streams;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.StreamsGroupHeartbeat.Request.TaskOffset;
import io.castellan.kafka.protocol.message.StreamsGroupRecord.MemberMetadata;
import io.castellan.kafka.protocol.message.StreamsGroupRecord.Topology;
import io.castellan.server.heap.HeapSize;
import io.castellan.server.kafka.coordinator.CoordinatorResult;
import io.castellan.server.kafka.group.common.Group;
import io.castellan.server.kafka.group.common.GroupCoordinatorOperation;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Handles a join or regular heartbeat of a streams group member. It first updates the member, which
 * may bump the group epoch. Once the group's target assignment has been updated, it reconciles the
 * member with that assignment.
 */
final class StreamsHeartbeatOperation implements GroupCoordinatorOperation {
  private final StreamsGroupAssignmentManager group;
  private final StreamsHeartbeatRequest request;
  private final Consumer<StreamsHeartbeatResult> callback;
  private final @Nullable Map<TaskId, StreamsTaskRole> owned;
  private @Nullable StreamsGroupException rejection;
  private boolean endpointChanged;

  StreamsHeartbeatOperation(
      StreamsGroupAssignmentManager group,
      StreamsHeartbeatRequest request,
      Consumer<StreamsHeartbeatResult> callback) {
    this.group = group;
    this.request = request;
    this.callback = callback;
    this.owned = request.ownedTasks();
  }

  @Override
  public void apply(long nowMs) {
    try {
      EffectiveStreamsGroupConfig options = group.options();
      StreamsMemberValidator.ValidatedMember validatedMember =
          group.memberValidator.validate(
              request.memberId(),
              request.body().instanceId(),
              request.body().memberEpoch(),
              owned,
              options.maxSize());
      Topology topology = topology();
      ConfiguredTopology configuredTopology = group.topologyCache.get(topology);
      validateOwnedTasks(configuredTopology);
      validateTaskOffsets(request.body().taskOffsets());
      validateTaskOffsets(request.body().taskEndOffsets());
      checkRoom(validatedMember, topology);
      // Validation is complete; the state changes start here.
      if (group.tables.members.isEmpty() && options.initialRebalanceDelayMs() > 0) {
        group.transientState.initialDelayEndMs = nowMs + options.initialRebalanceDelayMs();
      }
      boolean reassign = updateMember(validatedMember);
      group.tables.putTopology(topology);
      group.maybeBumpGroupEpoch(configuredTopology, options, reassign);
      group.transientState.setOffsets(
          request.memberId(), request.body().taskOffsets(), request.body().taskEndOffsets());
      if (request.body().shutdownApplication() && group.transientState.shutdownRequester == null) {
        group.transientState.shutdownRequester = request.memberId();
      }
      group.timeouts.renewSession(request.memberId(), nowMs + options.sessionTimeoutMs());
    } catch (StreamsGroupException e) {
      rejection = e;
    }
  }

  private void checkRoom(StreamsMemberValidator.ValidatedMember member, Topology topology)
      throws StreamsGroupException {
    String replacedId = Objects.requireNonNullElse(member.replacedMemberId(), member.memberId());
    long growth =
        group.tables.members.growth(
                replacedId, member.memberId(), request.member(group.tables.members.get(replacedId)))
            + group.transientState.growth(
                request.memberId(), request.body().taskOffsets(), request.body().taskEndOffsets());
    if (group.tables.topology() == null) {
      growth += HeapSize.of(topology);
    }
    if (growth > 0 && !group.shardHandle.admitsMembers(growth)) {
      throw new StreamsGroupException(ErrorCode.GROUP_MAX_SIZE_REACHED, Group.NO_ROOM);
    }
  }

  /** Returns the group's topology, or the request's topology if the group has none yet. */
  private Topology topology() throws StreamsGroupException {
    Topology existing = group.tables.topology();
    Topology requested = request.topology();
    if (requested == null) {
      if (existing == null && !request.isJoin()) {
        // The topology record was lost or corrupt. Fencing makes the member rejoin and send the
        // topology again.
        throw new StreamsGroupException(
            ErrorCode.FENCED_MEMBER_EPOCH,
            "The group coordinator has lost the topology. The member must rejoin with its"
                + " topology.");
      }
      if (existing == null) {
        throw StreamsPartitionCountCalculator.invalidTopology(
            "The group has no topology and the request does not provide one.");
      }
      return existing;
    }
    if (existing == null) {
      return requested;
    }
    if (requested.epoch() >= existing.epoch() && !requested.equals(existing)) {
      throw new StreamsGroupException(
          ErrorCode.INVALID_REQUEST, "Topology updates are not supported yet.");
    }
    return existing;
  }

  private void validateOwnedTasks(ConfiguredTopology configuredTopology)
      throws StreamsGroupException {
    if (!configuredTopology.isReady() || owned == null) {
      return;
    }
    for (TaskId task : owned.keySet()) {
      ConfiguredTopology.ConfiguredSubtopology subtopology =
          configuredTopology.subtopology(task.subtopology());
      if (subtopology == null) {
        throw new StreamsGroupException(
            ErrorCode.INVALID_REQUEST,
            "Subtopology " + task.subtopology() + " does not exist in the topology.");
      }
      if (task.partition() < 0 || task.partition() >= subtopology.taskCount()) {
        throw new StreamsGroupException(
            ErrorCode.INVALID_REQUEST,
            String.format(
                "Task %d for subtopology %s is invalid. Number of tasks for this subtopology: %d",
                task.partition(), task.subtopology(), subtopology.taskCount()));
      }
    }
  }

  private static void validateTaskOffsets(@Nullable List<TaskOffset> offsets)
      throws StreamsGroupException {
    Set<TaskId> seen = new HashSet<>();
    for (TaskOffset offset : offsets == null ? List.<TaskOffset>of() : offsets) {
      if (!seen.add(new TaskId(offset.subtopologyId(), offset.partition()))) {
        throw new StreamsGroupException(
            ErrorCode.INVALID_REQUEST,
            String.format(
                "Task offsets contain a duplicate entry for subtopology %s and partition %d.",
                offset.subtopologyId(), offset.partition()));
      }
    }
  }

  /** Stores the member's metadata and returns whether the change requires a new task assignment. */
  private boolean updateMember(StreamsMemberValidator.ValidatedMember validatedMember) {
    String memberId = validatedMember.memberId();
    String oldMemberId = validatedMember.replacedMemberId();
    if (oldMemberId != null) {
      group.replaceStaticMember(oldMemberId, memberId);
    }
    MemberMetadata before = group.tables.members.get(oldMemberId == null ? memberId : oldMemberId);
    MemberMetadata updated = request.member(before);
    if (oldMemberId != null) {
      group.tables.members.remove(oldMemberId);
    }
    group.tables.members.put(memberId, updated);
    endpointChanged =
        before == null || !Objects.equals(before.userEndpoint(), updated.userEndpoint());
    if (request.isJoin()
        && group.tables.currentAssignmentOf(memberId).epoch()
            == StreamsMemberValidator.LEAVE_STATIC_MEMBER_EPOCH) {
      group.tables.currentAssignments.put(
          memberId,
          group
              .tables
              .currentAssignmentOf(memberId)
              .withEpochs(0, StreamsMemberValidator.LEAVE_STATIC_MEMBER_EPOCH));
    }
    return requiresReassignment(before, updated);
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

  @Override
  public void respond(long nowMs, CoordinatorResult responses) {
    if (rejection == null) {
      try {
        responses.respond(callback, reconcile(nowMs));
        return;
      } catch (StreamsGroupException e) {
        rejection = e;
      }
    }
    responses.respond(
        callback, StreamsHeartbeatResult.forError(rejection.code(), rejection.errorMessage()));
  }

  private StreamsHeartbeatResult reconcile(long nowMs) throws StreamsGroupException {
    String memberId = request.memberId();
    MemberMetadata member = group.tables.members.get(memberId);
    StreamsMemberAssignment before = group.tables.currentAssignmentOf(memberId);
    if (member == null || before.epoch() == StreamsMemberValidator.LEAVE_STATIC_MEMBER_EPOCH) {
      // The member was removed by another operation that is batched into the same log write as this
      // heartbeat.
      throw new StreamsGroupException(
          ErrorCode.UNKNOWN_MEMBER_ID,
          "Member " + memberId + " is not a member of group " + group.id + ".");
    }
    boolean inInitialDelay = group.isInInitialDelay(nowMs);
    StreamsMemberAssignment after =
        new StreamsAssignmentReconciler(
                memberId,
                member.processId(),
                inInitialDelay ? Map.of() : group.tables.targetOf(memberId),
                group.tables.targetEpoch.get().assignmentEpoch(),
                group.tables.owners)
            .reconcile(before, owned);
    group.tables.currentAssignments.put(memberId, after);
    group.timeouts.onReconciled(memberId, before, after, nowMs + member.rebalanceTimeoutMs());
    // Include the task assignment in the response if the member is joining, if the assignment
    // changed, or if the member missed the last response. A member epoch that differs from the
    // stored one shows a missed response.
    boolean sendTasks =
        request.body().memberEpoch() != before.epoch()
            || request.isJoin()
            || !after.assigned().equals(before.assigned());
    if (member.userEndpoint() != null && (endpointChanged || sendTasks)) {
      group.transientState.endpointEpoch++;
    }
    return new StreamsHeartbeatResponseBuilder(group, request, member, after)
        .build(sendTasks, nowMs);
  }

  @Override
  public void reject(ErrorCode error, CoordinatorResult out) {
    group.onRollback();
    out.respond(callback, StreamsHeartbeatResult.forError(error, ""));
  }
}
