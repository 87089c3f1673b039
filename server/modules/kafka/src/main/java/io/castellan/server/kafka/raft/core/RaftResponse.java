package io.castellan.server.kafka.raft.core;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.config.HostPort;
import io.netty.buffer.ByteBuf;
import java.util.List;
import java.util.Map;

/**
 * The response to any {@link RaftRequest}, or the failure to get one.
 *
 * @param leader the responder's epoch and the leader that it knows; epoch -1 if it gave none
 * @param leaderEndpoints that leader's addresses by listener name, as far as they are known
 */
public record RaftResponse(
    ErrorCode error, LeaderAndEpoch leader, Map<String, HostPort> leaderEndpoints, Body body) {

  /** Returns a response that says nothing about the epoch. */
  public static RaftResponse of(ErrorCode error, Body body) {
    return new RaftResponse(error, new LeaderAndEpoch(LeaderAndEpoch.NONE, -1), Map.of(), body);
  }

  public boolean isOk() {
    return error == ErrorCode.NONE;
  }

  /** The part of a response that depends on the request. */
  public sealed interface Body {}

  /** The bodies that have no fields. */
  public enum Flag implements Body {
    EMPTY,
    VOTE_GRANTED,
    /** The peer's host refused the connection, so its process may have died. */
    CONNECTION_REFUSED
  }

  /** The explanation of an error. */
  public record Message(String text) implements Body {}

  /**
   * Batches that continue the fetcher's log.
   *
   * @param highWatermark -1 until the leader has committed a record of its own epoch
   */
  public record Batches(ByteBuf bytes, long highWatermark, long startOffset) implements Body {}

  /** The end of the leader's last epoch that is not later than the fetcher's last (KIP-320). */
  public record Diverging(OffsetAndEpoch end) implements Body {}

  /** The snapshot that the fetcher needs, because the leader's log starts too late for it. */
  public record Snapshot(OffsetAndEpoch end) implements Body {}

  /** A part of a snapshot of {@code size} bytes. */
  public record Chunk(OffsetAndEpoch snapshot, long size, long position, ByteBuf bytes)
      implements Body {}

  /** The levels of {@code kraft.version} that a node supports. */
  public record Versions(int min, int max) implements Body {}

  /** The leader's view of the quorum. */
  public record Quorum(
      long highWatermark, List<Progress> voters, List<Progress> observers, VoterSet voterSet)
      implements Body {}

  /** The progress of one replica. An unknown offset or age is -1. */
  public record Progress(ReplicaKey key, long endOffset, long fetchAgeMs, long caughtUpAgeMs) {}
}
