package io.castellan.server.kafka.group.consumer;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.group.base.TopicIdPartition;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * A simulated KIP-848 consumer. It sends heartbeats, applies assignments immediately, and stops
 * consuming if it gets no response for a session timeout. Its requests and responses may be lost.
 */
final class SimulatedMember implements SimulatedReader {
  private final GroupWorld world;
  private final String id;
  private final List<String> topics;
  private final String regex;

  /**
   * The partitions that it consumes. They equal the reported partitions unless a bug is injected.
   */
  private final Set<TopicIdPartition> reads = new HashSet<>();

  private final Set<TopicIdPartition> says = new HashSet<>();
  private int epoch;
  private boolean saysAll = true;
  private long nextMs;
  private long heardMs;
  private boolean waits;
  private long askedMs;
  private int request;

  SimulatedMember(GroupWorld world, String id, List<String> topics, String regex) {
    this.world = world;
    this.id = id;
    this.topics = topics;
    this.regex = regex;
    this.heardMs = world.nowMs;
  }

  @Override
  public Set<TopicIdPartition> reads() {
    return reads;
  }

  @Override
  public void watchItsSession() {
    if (world.nowMs - heardMs >= GroupWorld.SESSION_MS) {
      startAgain();
      heardMs = world.nowMs;
    }
  }

  @Override
  public void step() {
    watchItsSession();
    if (waits && world.nowMs - askedMs > GroupWorld.HEARTBEAT_MS) {
      waits = false; // the response was lost
      saysAll = true;
    }
    if (!waits && world.nowMs >= nextMs) {
      beat();
    }
  }

  private void startAgain() {
    reads.clear();
    says.clear();
    epoch = 0;
    saysAll = true;
  }

  private void beat() {
    waits = true;
    askedMs = world.nowMs;
    int number = ++request;
    boolean joins = epoch == 0;
    if (isLost()) {
      // the connection drops after the request is delivered, and the client retries
      HeartbeatRequest broken = heartbeat(saysAll);
      world.ask((group, out) -> group.heartbeat(broken, lost -> {}, world.nowMs, out), joins);
      saysAll = true;
    }
    HeartbeatRequest heartbeat = heartbeat(saysAll);
    saysAll = false;
    if (isLost()) {
      return;
    }
    long sentMs = world.nowMs;
    world.ask(
        (group, out) ->
            group.heartbeat(
                heartbeat,
                answer -> {
                  if (!isLost() && number == request && waits) {
                    onAnswer(answer, sentMs);
                  }
                },
                world.nowMs,
                out),
        joins);
  }

  private HeartbeatRequest heartbeat(boolean all) {
    return new HeartbeatRequest(
        id,
        epoch,
        null,
        null,
        id,
        "/127.0.0.1",
        all ? 2 * GroupWorld.SESSION_MS : -1,
        all ? topics : null,
        all ? regex : null,
        null,
        all ? Set.copyOf(says) : null,
        topic -> true);
  }

  private boolean isLost() {
    return !world.calm && world.random.nextInt(20) == 0;
  }

  private void onAnswer(HeartbeatResult answer, long sentMs) {
    waits = false;
    if (answer.error() == ErrorCode.FENCED_MEMBER_EPOCH
        || answer.error() == ErrorCode.UNKNOWN_MEMBER_ID) {
      startAgain();
      nextMs = world.nowMs;
      return;
    }
    if (answer.error() != ErrorCode.NONE) {
      saysAll = true;
      nextMs = world.nowMs + 100;
      return;
    }
    heardMs = sentMs;
    epoch = answer.epoch();
    nextMs = world.nowMs + answer.heartbeatIntervalMs();
    Set<TopicIdPartition> assignment = answer.assignment();
    if (assignment != null && !assignment.equals(says)) {
      if (world.mutation != GroupMutation.CLAIMS_TO_HAVE_STOPPED) {
        reads.retainAll(assignment);
      }
      reads.addAll(assignment);
      says.clear();
      says.addAll(assignment);
      saysAll = true;
      nextMs = world.nowMs; // acknowledge the assignment immediately
    }
  }

  @Override
  public void commit() {
    world.commit(id, epoch);
  }

  @Override
  public void leave() {
    reads.clear();
    says.clear();
    if (!isLost()) {
      world.ask(
          (group, out) ->
              group.heartbeat(
                  new HeartbeatRequest(
                      id, -1, null, null, id, "", -1, null, null, null, null, topic -> true),
                  answer -> {},
                  world.nowMs,
                  out),
          false);
    }
  }

  @Override
  public String toString() {
    return id
        + "@"
        + epoch
        + reads.stream()
            .sorted()
            .map(p -> (char) p.topicId().leastSignificantBits() + "" + p.partition())
            .toList();
  }
}
