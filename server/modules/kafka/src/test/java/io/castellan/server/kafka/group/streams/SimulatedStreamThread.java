package io.castellan.server.kafka.group.streams;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.StreamsGroupHeartbeat.Request;
import io.castellan.kafka.protocol.message.StreamsGroupHeartbeat.Response;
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
final class SimulatedStreamThread {
  final String memberId;
  private final String processId;
  private final StreamsGroupSimulator simulator;

  private int epoch;
  private SortedMap<TaskId, StreamsTaskRole> ownedTasks = new TreeMap<>();
  private @Nullable SortedMap<TaskId, StreamsTaskRole> pendingAssignment;
  private boolean sendFullRequest = true;
  private boolean awaitingResponse;

  SimulatedStreamThread(StreamsGroupSimulator simulator, String memberId, String processId) {
    this.simulator = simulator;
    this.memberId = memberId;
    this.processId = processId;
  }

  /** Returns the tasks that the thread is running. */
  Map<TaskId, StreamsTaskRole> ownedTasks() {
    return ownedTasks;
  }

  int epoch() {
    return epoch;
  }

  /**
   * Runs one step of the simulated stream thread, which either applies an assignment that it has
   * received or sends a heartbeat.
   */
  void step() {
    if (pendingAssignment != null && simulator.random.nextBoolean()) {
      applyAssignment(pendingAssignment);
    } else if (!awaitingResponse) {
      heartbeat();
    }
  }

  /**
   * Applies an assignment in two steps. If tasks must be revoked, this call only revokes them, and
   * a later call adds the new tasks.
   */
  private void applyAssignment(SortedMap<TaskId, StreamsTaskRole> target) {
    SortedMap<TaskId, StreamsTaskRole> kept = new TreeMap<>(ownedTasks);
    kept.entrySet().removeIf(task -> target.get(task.getKey()) != task.getValue());
    if (kept.size() < ownedTasks.size()) {
      ownedTasks = kept;
    } else {
      ownedTasks = target;
      pendingAssignment = null;
    }
    sendFullRequest = true;
  }

  private void heartbeat() {
    boolean joins = epoch == 0;
    boolean full = joins || sendFullRequest;
    Request request =
        new Request(
            StreamsGroupSimulator.GROUP,
            memberId,
            epoch,
            0,
            null,
            null,
            full ? 60_000 : -1,
            joins ? StreamsTopologyFixtures.wordCount(1) : null,
            full ? tasks(StreamsTaskRole.ACTIVE) : null,
            full ? tasks(StreamsTaskRole.STANDBY) : null,
            full ? tasks(StreamsTaskRole.WARMUP) : null,
            joins ? processId : null,
            null,
            joins ? List.of() : null,
            null,
            null,
            false);
    boolean responseArrives = simulator.faultsDisabled || simulator.random.nextInt(10) > 0;
    if (!simulator.faultsDisabled && simulator.random.nextInt(20) == 0) {
      sendFullRequest = true; // Simulate a lost heartbeat request.
      return;
    }
    awaitingResponse = true;
    sendFullRequest = false;
    boolean sendTwice = !simulator.faultsDisabled && !joins && simulator.random.nextInt(20) == 0;
    simulator.send(request, outcome -> onResponse(outcome, responseArrives));
    if (sendTwice) {
      simulator.send(request, outcome -> {});
    }
  }

  private void onResponse(StreamsHeartbeatResult outcome, boolean arrives) {
    awaitingResponse = false;
    simulator.createTopics(outcome.topicsToCreate());
    if (!arrives) {
      sendFullRequest = true;
      return;
    }
    Response response = outcome.response();
    ErrorCode error = ErrorCode.forCode(response.errorCode());
    switch (error) {
      case NONE -> {
        epoch = response.memberEpoch();
        if (response.activeTasks() != null) {
          SortedMap<TaskId, StreamsTaskRole> assigned = new TreeMap<>();
          read(response.warmupTasks(), StreamsTaskRole.WARMUP, assigned);
          read(response.standbyTasks(), StreamsTaskRole.STANDBY, assigned);
          read(response.activeTasks(), StreamsTaskRole.ACTIVE, assigned);
          pendingAssignment = assigned;
        }
      }
      case UNKNOWN_MEMBER_ID, FENCED_MEMBER_EPOCH, GROUP_ID_NOT_FOUND -> {
        if (epoch == 0 && error == ErrorCode.FENCED_MEMBER_EPOCH) {
          throw new AssertionError(memberId + " was fenced while rejoining: " + response);
        }
        epoch = 0;
        ownedTasks = new TreeMap<>();
        pendingAssignment = null;
      }
      case NOT_COORDINATOR, COORDINATOR_NOT_AVAILABLE, REBALANCE_IN_PROGRESS ->
          sendFullRequest = true;
      default -> {
        if (!simulator.isCorrupted()) {
          throw new AssertionError(memberId + ": " + error + " " + response.errorMessage());
        }
      }
    }
  }

  private static void read(
      @Nullable List<Response.TaskIds> ids,
      StreamsTaskRole role,
      SortedMap<TaskId, StreamsTaskRole> assigned) {
    Objects.requireNonNull(ids)
        .forEach(subtopologyTasks ->
            subtopologyTasks
                .partitions()
                .forEach(p -> assigned.put(new TaskId(subtopologyTasks.subtopologyId(), p), role)));
  }

  private List<Request.TaskIds> tasks(StreamsTaskRole role) {
    return AssignedTask.bySubtopology(AssignedTask.setOf(ownedTasks), role, Request.TaskIds::new);
  }

  @Override
  public String toString() {
    return memberId
        + "@"
        + epoch
        + ownedTasks
        + (pendingAssignment == null ? "" : " -> " + pendingAssignment);
  }
}
