package io.castellan.server.kafka.group.consumer;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.group.common.HeartbeatResult;
import io.castellan.server.kafka.group.common.TopicIdPartition;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * A simulated KIP-848 consumer. It sends heartbeats, applies assignments immediately, and stops
 * consuming if it gets no response for a session timeout. Its requests and responses may be lost.
 */
final class SimulatedKip848Consumer implements SimulatedGroupConsumer {
  private final ConsumerGroupSimulator simulator;
  private final String id;
  private final List<String> topics;
  private final String regex;

  /**
   * The partitions that this consumer really consumes. They differ from those that it reports in
   * heartbeats only if a bug is injected.
   */
  private final Set<TopicIdPartition> ownedPartitions = new HashSet<>();

  private final Set<TopicIdPartition> reportedPartitions = new HashSet<>();
  private int epoch;
  private boolean sendFullRequest = true;
  private long nextMs;
  private long lastHeartbeatMs;
  private boolean awaitingResponse;
  private long requestSentMs;
  private int requestNumber;

  SimulatedKip848Consumer(
      ConsumerGroupSimulator simulator, String id, List<String> topics, String regex) {
    this.simulator = simulator;
    this.id = id;
    this.topics = topics;
    this.regex = regex;
    this.lastHeartbeatMs = simulator.nowMs;
  }

  @Override
  public Set<TopicIdPartition> ownedPartitions() {
    return ownedPartitions;
  }

  @Override
  public void checkSessionTimeout() {
    if (simulator.nowMs - lastHeartbeatMs >= ConsumerGroupSimulator.SESSION_MS) {
      rejoin();
      lastHeartbeatMs = simulator.nowMs;
    }
  }

  @Override
  public void step() {
    checkSessionTimeout();
    if (awaitingResponse && simulator.nowMs - requestSentMs > ConsumerGroupSimulator.HEARTBEAT_MS) {
      // No response arrived within a heartbeat interval, so treat it as lost.
      awaitingResponse = false;
      sendFullRequest = true;
    }
    if (!awaitingResponse && simulator.nowMs >= nextMs) {
      sendHeartbeat();
    }
  }

  private void rejoin() {
    ownedPartitions.clear();
    reportedPartitions.clear();
    epoch = 0;
    sendFullRequest = true;
  }

  private void sendHeartbeat() {
    awaitingResponse = true;
    requestSentMs = simulator.nowMs;
    int number = ++requestNumber;
    boolean joins = epoch == 0;
    if (isLost()) {
      // Simulate a connection that drops after the request is delivered, so that the client sends
      // the request again.
      ConsumerHeartbeatRequest firstAttempt = heartbeat(sendFullRequest);
      simulator.withGroup(
          (group, out) -> group.heartbeat(firstAttempt, lostResponse -> {}, simulator.nowMs, out),
          joins);
      sendFullRequest = true;
    }
    ConsumerHeartbeatRequest heartbeat = heartbeat(sendFullRequest);
    sendFullRequest = false;
    if (isLost()) {
      return;
    }
    long sentMs = simulator.nowMs;
    simulator.withGroup(
        (group, out) ->
            group.heartbeat(
                heartbeat,
                response -> {
                  if (!isLost() && number == requestNumber && awaitingResponse) {
                    onResponse(response, sentMs);
                  }
                },
                simulator.nowMs,
                out),
        joins);
  }

  private ConsumerHeartbeatRequest heartbeat(boolean full) {
    return new ConsumerHeartbeatRequest(
        id,
        epoch,
        null,
        null,
        id,
        "/127.0.0.1",
        full ? 2 * ConsumerGroupSimulator.SESSION_MS : -1,
        full ? topics : null,
        full ? regex : null,
        null,
        full ? Set.copyOf(reportedPartitions) : null,
        topic -> true);
  }

  private boolean isLost() {
    return !simulator.faultsDisabled && simulator.random.nextInt(20) == 0;
  }

  private void onResponse(HeartbeatResult response, long sentMs) {
    awaitingResponse = false;
    if (response.error() == ErrorCode.FENCED_MEMBER_EPOCH
        || response.error() == ErrorCode.UNKNOWN_MEMBER_ID) {
      rejoin();
      nextMs = simulator.nowMs;
      return;
    }
    if (response.error() != ErrorCode.NONE) {
      sendFullRequest = true;
      nextMs = simulator.nowMs + 100;
      return;
    }
    lastHeartbeatMs = sentMs;
    epoch = response.epoch();
    nextMs = simulator.nowMs + response.heartbeatIntervalMs();
    Set<TopicIdPartition> assignment = response.assignment();
    if (assignment != null && !assignment.equals(reportedPartitions)) {
      if (simulator.injectedBug != InjectedConsumerGroupBug.CONSUME_AFTER_REVOCATION) {
        ownedPartitions.retainAll(assignment);
      }
      ownedPartitions.addAll(assignment);
      reportedPartitions.clear();
      reportedPartitions.addAll(assignment);
      sendFullRequest = true;
      // Send the next heartbeat immediately, to acknowledge the new assignment.
      nextMs = simulator.nowMs;
    }
  }

  @Override
  public void commit() {
    simulator.commit(id, epoch);
  }

  @Override
  public void leave() {
    ownedPartitions.clear();
    reportedPartitions.clear();
    if (!isLost()) {
      simulator.withGroup(
          (group, out) ->
              group.heartbeat(
                  new ConsumerHeartbeatRequest(
                      id, -1, null, null, id, "", -1, null, null, null, null, topic -> true),
                  response -> {},
                  simulator.nowMs,
                  out),
          false);
    }
  }

  @Override
  public String toString() {
    return id
        + "@"
        + epoch
        + ownedPartitions.stream()
            .sorted()
            .map(p -> (char) p.topicId().leastSignificantBits() + "" + p.partition())
            .toList();
  }
}
