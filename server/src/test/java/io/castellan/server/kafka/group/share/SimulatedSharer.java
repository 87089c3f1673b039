package io.castellan.server.kafka.group.share;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.group.base.TopicIdPartition;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** A simulated share group member whose requests and responses may be lost or repeated. */
final class SimulatedSharer {
  private final ShareGroupWorld world;
  private final String id;
  private final Set<TopicIdPartition> reads = new HashSet<>();
  private int epoch;
  private boolean saysAll = true;
  private long nextMs;

  SimulatedSharer(ShareGroupWorld world, String id) {
    this.world = world;
    this.id = id;
  }

  Set<TopicIdPartition> reads() {
    return reads;
  }

  void step() {
    if (world.nowMs < nextMs) {
      return;
    }
    nextMs = world.nowMs + ShareGroupWorld.HEARTBEAT_MS;
    ShareHeartbeat heartbeat =
        new ShareHeartbeat(id, epoch, null, id, "/h", saysAll ? List.of("t") : null);
    saysAll = true;
    if (isLost()) {
      return;
    }
    if (isLost()) {
      // the connection drops after the request is delivered, and the client retries
      world.ask(
          (group, out) -> group.heartbeat(heartbeat, lost -> {}, world.nowMs, out), epoch == 0);
    }
    world.ask(
        (group, out) -> group.heartbeat(heartbeat, this::onAnswer, world.nowMs, out), epoch == 0);
  }

  private boolean isLost() {
    return !world.calm && world.random.nextInt(20) == 0;
  }

  private void onAnswer(ShareHeartbeatResult answer) {
    if (isLost()) {
      return;
    }
    if (answer.error() == ErrorCode.FENCED_MEMBER_EPOCH
        || answer.error() == ErrorCode.UNKNOWN_MEMBER_ID) {
      reads.clear();
      epoch = 0;
    } else if (answer.error() == ErrorCode.NONE && answer.epoch() >= 0) {
      saysAll = false;
      epoch = answer.epoch();
      nextMs = Math.min(nextMs, world.nowMs + answer.heartbeatIntervalMs());
      Set<TopicIdPartition> assignment = answer.assignment();
      if (assignment != null) {
        reads.clear();
        reads.addAll(assignment);
        reads.forEach(world.states::read);
      }
    }
  }

  /** Sends a heartbeat that leaves the group. */
  void leave() {
    ShareHeartbeat goodbye = new ShareHeartbeat(id, -1, null, id, "/h", null);
    world.ask((group, out) -> group.heartbeat(goodbye, answer -> {}, world.nowMs, out), false);
  }

  @Override
  public String toString() {
    return id + "@" + epoch + reads;
  }
}
