package io.castellan.server.kafka.group.classic;

import io.netty.buffer.ByteBufUtil;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A JoinGroup request, independent of its version.
 *
 * @param memberId empty for a new member
 * @param instanceId the group instance id of a static member (KIP-345)
 * @param clientId the client id from the request header
 * @param clientHost the client address as DescribeGroups reports it, such as "/10.0.0.7"
 * @param sessionTimeoutMs how long the member may go without a heartbeat before it is removed
 * @param rebalanceTimeoutMs how long the group waits for the member to rejoin
 * @param protocolType "consumer" for consumers
 * @param protocols the supported protocols, in order of preference
 * @param memberIdRequired whether a new member must rejoin with the id it is given (v4+, KIP-394)
 * @param canSkipAssignment whether the client supports the SkipAssignment flag (v9+, KIP-814)
 */
public record ClassicJoinGroupRequest(
    String memberId,
    @Nullable String instanceId,
    String clientId,
    String clientHost,
    int sessionTimeoutMs,
    int rebalanceTimeoutMs,
    String protocolType,
    List<JoinGroupProtocol> protocols,
    boolean memberIdRequired,
    boolean canSkipAssignment) {

  /** Returns the size of the protocol metadata, which the coordinator retains for the member. */
  public long metadataBytes() {
    return JoinGroupProtocol.bytes(protocols);
  }

  /**
   * Generates a member id; returns null if the client id or instance id makes it too long to store.
   *
   * @param suffix makes the id unique
   */
  @Nullable String newMemberId(String suffix) {
    String id = (instanceId == null ? clientId : instanceId) + "-" + suffix;
    return ByteBufUtil.utf8Bytes(id) > Short.MAX_VALUE ? null : id;
  }
}
