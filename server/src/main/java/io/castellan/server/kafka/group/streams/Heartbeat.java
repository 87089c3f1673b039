package io.castellan.server.kafka.group.streams;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.StreamsGroupHeartbeat.Request.TaskOffset;
import io.castellan.kafka.protocol.message.StreamsGroupRecord.MemberMetadata;
import io.castellan.kafka.protocol.message.StreamsGroupRecord.Topology;
import io.castellan.server.kafka.group.base.Turn;
import io.castellan.server.kafka.shard.Effects;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Handles a join or regular heartbeat of a streams group member. It first updates the member, which
 * may bump the group epoch. After the assignment step it reconciles the member with its target
 * assignment.
 */
final class Heartbeat implements Turn {
  private final GroupCore group;
  private final HeartbeatRequest request;
  private final Consumer<HeartbeatOutcome> answer;
  private final @Nullable Map<TaskId, Role> owned;
  private @Nullable Refusal refusal;
  private boolean endpointMoved;

  Heartbeat(GroupCore group, HeartbeatRequest request, Consumer<HeartbeatOutcome> answer) {
    this.group = group;
    this.request = request;
    this.answer = answer;
    this.owned = request.owned();
  }

  @Override
  public void change(long nowMs) {
    try {
      StreamsSettings settings = group.settings();
      Seating.Seat seat =
          group.seating.find(
              request.memberId(),
              request.body().instanceId(),
              request.body().memberEpoch(),
              owned,
              settings.maxSize());
      Topology topology = topology();
      TopologyPlan plan = group.planning.of(topology);
      checkTasks(plan);
      checkOffsets(request.body().taskOffsets());
      checkOffsets(request.body().taskEndOffsets());
      // Validation is complete; the state changes start here.
      if (group.rows.members.isEmpty() && settings.initialRebalanceDelayMs() > 0) {
        group.live.gatheringUntilMs = nowMs + settings.initialRebalanceDelayMs();
      }
      boolean reassign = seat(seat);
      group.rows.put(topology);
      group.advance(plan, settings, reassign);
      group.live.setOffsets(
          request.memberId(), request.body().taskOffsets(), request.body().taskEndOffsets());
      if (request.body().shutdownApplication() && group.live.shutdownRequester == null) {
        group.live.shutdownRequester = request.memberId();
      }
      group.live.sessions.set(request.memberId(), nowMs + settings.sessionTimeoutMs());
    } catch (Refusal e) {
      refusal = e;
    }
  }

  /** Returns the group's topology, or the request's topology if the group has none yet. */
  private Topology topology() throws Refusal {
    Topology known = group.rows.topology();
    Topology brought = request.topology();
    if (brought == null) {
      if (known == null && !request.isJoin()) {
        // the topology record was corrupt, but members can resend it
        throw new Refusal(
            ErrorCode.FENCED_MEMBER_EPOCH,
            "The group coordinator has lost the topology. The member must rejoin with its"
                + " topology.");
      }
      if (known == null) {
        throw PartitionCounts.invalid(
            "The group has no topology and the request does not provide one.");
      }
      return known;
    }
    if (known == null) {
      return brought;
    }
    if (brought.epoch() >= known.epoch() && !brought.equals(known)) {
      throw new Refusal(ErrorCode.INVALID_REQUEST, "Topology updates are not supported yet.");
    }
    return known;
  }

  private void checkTasks(TopologyPlan plan) throws Refusal {
    if (!plan.isReady() || owned == null) {
      return;
    }
    for (TaskId task : owned.keySet()) {
      TopologyPlan.Part part = plan.part(task.subtopology());
      if (part == null) {
        throw new Refusal(
            ErrorCode.INVALID_REQUEST,
            "Subtopology " + task.subtopology() + " does not exist in the topology.");
      }
      if (task.partition() < 0 || task.partition() >= part.taskCount()) {
        throw new Refusal(
            ErrorCode.INVALID_REQUEST,
            String.format(
                "Task %d for subtopology %s is invalid. Number of tasks for this subtopology: %d",
                task.partition(), task.subtopology(), part.taskCount()));
      }
    }
  }

  private static void checkOffsets(@Nullable List<TaskOffset> offsets) throws Refusal {
    Set<TaskId> seen = new HashSet<>();
    for (TaskOffset offset : offsets == null ? List.<TaskOffset>of() : offsets) {
      if (!seen.add(new TaskId(offset.subtopologyId(), offset.partition()))) {
        throw new Refusal(
            ErrorCode.INVALID_REQUEST,
            String.format(
                "Task offsets contain a duplicate entry for subtopology %s and partition %d.",
                offset.subtopologyId(), offset.partition()));
      }
    }
  }

  /** Stores the member's metadata and returns whether the change requires a new task assignment. */
  private boolean seat(Seating.Seat seat) {
    String memberId = seat.memberId();
    String predecessor = seat.predecessor();
    if (predecessor != null) {
      group.succeed(predecessor, memberId);
    }
    MemberMetadata before = group.rows.members.get(predecessor == null ? memberId : predecessor);
    MemberMetadata now = request.member(before);
    if (predecessor != null) {
      group.rows.members.remove(predecessor);
    }
    group.rows.members.put(memberId, now);
    endpointMoved = before == null || !Objects.equals(before.userEndpoint(), now.userEndpoint());
    if (request.isJoin() && group.rows.progressOf(memberId).epoch() == Seating.AWAY) {
      group.rows.progress.put(memberId, group.rows.progressOf(memberId).at(0, Seating.AWAY));
    }
    return needsTasks(before, now);
  }

  private static boolean needsTasks(@Nullable MemberMetadata before, MemberMetadata now) {
    if (before == null || now.instanceId() == null) {
      return !now.equals(before);
    }
    // A static member that rejoins from another address needs no reassignment.
    return before.topologyEpoch() != now.topologyEpoch()
        || !Objects.equals(before.rackId(), now.rackId())
        || !before.clientTags().equals(now.clientTags())
        || !before.processId().equals(now.processId());
  }

  @Override
  public void answer(long nowMs, Effects answers) {
    if (refusal == null) {
      try {
        answers.answer(answer, step(nowMs));
        return;
      } catch (Refusal e) {
        refusal = e;
      }
    }
    answers.answer(answer, HeartbeatOutcome.refused(refusal.code(), refusal.text()));
  }

  private HeartbeatOutcome step(long nowMs) throws Refusal {
    String memberId = request.memberId();
    MemberMetadata member = group.rows.members.get(memberId);
    Progress before = group.rows.progressOf(memberId);
    if (member == null || before.epoch() == Seating.AWAY) {
      // removed by another operation in the batch
      throw new Refusal(
          ErrorCode.UNKNOWN_MEMBER_ID,
          "Member " + memberId + " is not a member of group " + group.id + ".");
    }
    boolean gathers = group.isGathering(nowMs);
    Progress after =
        new Reconciliation(
                memberId,
                member.processId(),
                gathers ? Map.of() : group.rows.targetOf(memberId),
                group.rows.targetEpoch.get().assignmentEpoch(),
                group.rows.owners)
            .next(before, owned);
    group.rows.progress.put(memberId, after);
    group.timeRevocation(memberId, member, before, after, nowMs);
    // A member whose epoch differs from the stored one has just joined or missed the last response.
    boolean tellsTasks =
        request.body().memberEpoch() != before.epoch()
            || request.isJoin()
            || !after.held().equals(before.held());
    if (member.userEndpoint() != null && (endpointMoved || tellsTasks)) {
      group.live.endpointEpoch++;
    }
    return new HeartbeatAnswer(group, request, member, after).build(tellsTasks, nowMs);
  }

  @Override
  public void refuse(ErrorCode error, Effects out) {
    group.onUndone();
    out.answer(answer, HeartbeatOutcome.refused(error, ""));
  }
}
