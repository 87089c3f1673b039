package io.castellan.server.kafka.group.share;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.group.common.HeartbeatResult;
import io.castellan.server.kafka.group.common.TopicIdPartition;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** A simulated share group member whose requests and responses may be lost or repeated. */
final class SimulatedShareConsumer {
  private final ShareGroupSimulator simulator;
  private final String id;
  private final Set<TopicIdPartition> assignedPartitions = new HashSet<>();
  private int epoch;
  private boolean sendFullRequest = true;
  private long nextMs;

  SimulatedShareConsumer(ShareGroupSimulator simulator, String id) {
    this.simulator = simulator;
    this.id = id;
  }

  Set<TopicIdPartition> assignedPartitions() {
    return assignedPartitions;
  }

  void step() {
    if (simulator.nowMs < nextMs) {
      return;
    }
    nextMs = simulator.nowMs + ShareGroupSimulator.HEARTBEAT_MS;
    ShareHeartbeatRequest heartbeat =
        new ShareHeartbeatRequest(id, epoch, null, id, "/h", sendFullRequest ? List.of("t") : null);
    sendFullRequest = true;
    if (isLost()) {
      return;
    }
    if (isLost()) {
      // Simulate a connection that drops after the request is delivered, so that the client sends
      // the request again.
      simulator.withGroup(
          (group, out) -> group.heartbeat(heartbeat, lostResponse -> {}, simulator.nowMs, out),
          epoch == 0);
    }
    simulator.withGroup(
        (group, out) -> group.heartbeat(heartbeat, this::onResponse, simulator.nowMs, out),
        epoch == 0);
  }

  private boolean isLost() {
    return !simulator.faultsDisabled && simulator.random.nextInt(20) == 0;
  }

  private void onResponse(HeartbeatResult response) {
    if (isLost()) {
      return;
    }
    if (response.error() == ErrorCode.FENCED_MEMBER_EPOCH
        || response.error() == ErrorCode.UNKNOWN_MEMBER_ID) {
      assignedPartitions.clear();
      epoch = 0;
    } else if (response.error() == ErrorCode.NONE && response.epoch() >= 0) {
      sendFullRequest = false;
      epoch = response.epoch();
      nextMs = Math.min(nextMs, simulator.nowMs + response.heartbeatIntervalMs());
      Set<TopicIdPartition> assignment = response.assignment();
      if (assignment != null) {
        assignedPartitions.clear();
        assignedPartitions.addAll(assignment);
        assignedPartitions.forEach(simulator.shareCoordinator::read);
      }
    }
  }

  /** Sends a heartbeat that leaves the group. */
  void leave() {
    ShareHeartbeatRequest leaveRequest = new ShareHeartbeatRequest(id, -1, null, id, "/h", null);
    simulator.withGroup(
        (group, out) -> group.heartbeat(leaveRequest, response -> {}, simulator.nowMs, out), false);
  }

  @Override
  public String toString() {
    return id + "@" + epoch + assignedPartitions;
  }
}
