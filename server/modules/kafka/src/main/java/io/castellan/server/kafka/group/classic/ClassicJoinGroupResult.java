package io.castellan.server.kafka.group.classic;

import io.castellan.kafka.protocol.Bytes;
import io.castellan.kafka.protocol.ErrorCode;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The result of a JoinGroup request.
 *
 * @param generation -1 on error
 * @param protocolType null on error
 * @param protocolName the selected protocol; null on error
 * @param leaderId empty on error
 * @param skipAssignment whether the leader must keep the current assignment
 * @param members all members for the leader; empty for followers
 */
public record ClassicJoinGroupResult(
    ErrorCode error,
    int generation,
    @Nullable String protocolType,
    @Nullable String protocolName,
    String leaderId,
    String memberId,
    boolean skipAssignment,
    List<JoinedMember> members) {

  /** A member as reported to the group leader. */
  public record JoinedMember(String memberId, @Nullable String instanceId, Bytes metadata) {}

  /** Returns a copy with the given SkipAssignment flag (KIP-814). */
  ClassicJoinGroupResult withSkipAssignment(boolean skip) {
    return new ClassicJoinGroupResult(
        error, generation, protocolType, protocolName, leaderId, memberId, skip, members);
  }

  /**
   * Returns a copy of this JoinGroup result that names another member as the group leader, so the
   * recipient acts as a follower.
   */
  ClassicJoinGroupResult asFollowerOf(String otherLeaderId) {
    return new ClassicJoinGroupResult(
        error, generation, protocolType, protocolName, otherLeaderId, memberId, false, List.of());
  }

  /** Returns an error result. */
  public static ClassicJoinGroupResult forError(ErrorCode error, String memberId) {
    return new ClassicJoinGroupResult(error, -1, null, null, "", memberId, false, List.of());
  }
}
