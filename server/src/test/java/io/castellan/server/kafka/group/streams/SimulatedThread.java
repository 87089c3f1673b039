package io.castellan.server.kafka.group.streams;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.StreamsGroupHeartbeat.Request;
import io.castellan.kafka.protocol.message.StreamsGroupHeartbeat.Response;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * A simulated stream thread. It applies assignments after a random delay, and reports its owned
 * tasks when they change or a response was lost.
 */
final class SimulatedThread {
  final String memberId;
  private final String processId;
  private final StreamsWorld world;

  private int epoch;
  private SortedMap<TaskId, Role> has = new TreeMap<>();
  private @Nullable SortedMap<TaskId, Role> shallHave;
  private boolean saysAll = true;
  private boolean waits;

  SimulatedThread(StreamsWorld world, String memberId, String processId) {
    this.world = world;
    this.memberId = memberId;
    this.processId = processId;
  }

  /** Returns the tasks that the thread is running. */
  Map<TaskId, Role> has() {
    return has;
  }

  int epoch() {
    return epoch;
  }

  /** Either applies a pending assignment or sends a heartbeat. */
  void step() {
    if (shallHave != null && world.random.nextBoolean()) {
      settle(shallHave);
    } else if (!waits) {
      heartbeat();
    }
  }

  /** Revokes tasks first, and takes on new ones in a later step. */
  private void settle(SortedMap<TaskId, Role> target) {
    SortedMap<TaskId, Role> kept = new TreeMap<>(has);
    kept.entrySet().removeIf(task -> target.get(task.getKey()) != task.getValue());
    if (kept.size() < has.size()) {
      has = kept;
    } else {
      has = target;
      shallHave = null;
    }
    saysAll = true;
  }

  private void heartbeat() {
    boolean joins = epoch == 0;
    boolean all = joins || saysAll;
    Request request =
        new Request(
            StreamsWorld.GROUP,
            memberId,
            epoch,
            0,
            null,
            null,
            all ? 60_000 : -1,
            joins ? Topologies.wordCount(1) : null,
            all ? tasks(Role.ACTIVE) : null,
            all ? tasks(Role.STANDBY) : null,
            all ? tasks(Role.WARMUP) : null,
            joins ? processId : null,
            null,
            joins ? List.of() : null,
            null,
            null,
            false);
    boolean answerArrives = world.calm || world.random.nextInt(10) > 0;
    if (!world.calm && world.random.nextInt(20) == 0) {
      saysAll = true; // the request is lost
      return;
    }
    waits = true;
    saysAll = false;
    boolean twice = !world.calm && !joins && world.random.nextInt(20) == 0;
    world.send(request, outcome -> onAnswer(outcome, answerArrives));
    if (twice) {
      world.send(request, outcome -> {});
    }
  }

  private void onAnswer(HeartbeatOutcome outcome, boolean arrives) {
    waits = false;
    world.create(outcome.toCreate());
    if (!arrives) {
      saysAll = true;
      return;
    }
    Response response = outcome.response();
    ErrorCode error = ErrorCode.forCode(response.errorCode());
    switch (error) {
      case NONE -> {
        epoch = response.memberEpoch();
        if (response.activeTasks() != null) {
          SortedMap<TaskId, Role> told = new TreeMap<>();
          read(response.warmupTasks(), Role.WARMUP, told);
          read(response.standbyTasks(), Role.STANDBY, told);
          read(response.activeTasks(), Role.ACTIVE, told);
          shallHave = told;
        }
      }
      case UNKNOWN_MEMBER_ID, FENCED_MEMBER_EPOCH, GROUP_ID_NOT_FOUND -> {
        if (epoch == 0 && error == ErrorCode.FENCED_MEMBER_EPOCH) {
          throw new AssertionError(memberId + " was fenced while rejoining: " + response);
        }
        epoch = 0;
        has = new TreeMap<>();
        shallHave = null;
      }
      case NOT_COORDINATOR, COORDINATOR_NOT_AVAILABLE, REBALANCE_IN_PROGRESS -> saysAll = true;
      default -> {
        if (!world.isDamaged()) {
          throw new AssertionError(memberId + ": " + error + " " + response.errorMessage());
        }
      }
    }
  }

  private static void read(
      @Nullable List<Response.TaskIds> ids, Role role, SortedMap<TaskId, Role> told) {
    Objects.requireNonNull(ids)
        .forEach(
            part ->
                part.partitions()
                    .forEach(p -> told.put(new TaskId(part.subtopologyId(), p), role)));
  }

  private List<Request.TaskIds> tasks(Role role) {
    List<Request.TaskIds> ids = new ArrayList<>();
    StreamsRecords.partitions(has, role)
        .forEach((part, partitions) -> ids.add(new Request.TaskIds(part, partitions)));
    return ids;
  }

  @Override
  public String toString() {
    return memberId + "@" + epoch + has + (shallHave == null ? "" : " -> " + shallHave);
  }
}
