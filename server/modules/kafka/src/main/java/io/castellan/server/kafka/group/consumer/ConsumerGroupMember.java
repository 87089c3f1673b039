package io.castellan.server.kafka.group.consumer;

import io.castellan.server.kafka.group.classic.JoinGroupProtocol;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The identity and subscription of a consumer group member.
 *
 * @param instanceId the group instance id of a static member; otherwise null
 * @param rack the member's rack; null if unknown
 * @param clientId the client id from the request header
 * @param clientHost the client address, such as "/10.0.0.7"
 * @param topics the subscribed topic names, sorted
 * @param regex the subscribed regular expression; empty if there is none
 * @param rebalanceTimeoutMs how long the member may take to revoke partitions
 * @param assignor the preferred server-side assignor, or null
 * @param classic null for a member that uses the consumer protocol
 */
public record ConsumerGroupMember(
    @Nullable String instanceId,
    @Nullable String rack,
    String clientId,
    String clientHost,
    List<String> topics,
    String regex,
    int rebalanceTimeoutMs,
    @Nullable String assignor,
    @Nullable ClassicMetadata classic) {

  /**
   * The additional metadata of a member that joined with JoinGroup.
   *
   * @param protocols the supported protocols, in order of preference
   */
  public record ClassicMetadata(int sessionTimeoutMs, List<JoinGroupProtocol> protocols) {
    Set<String> protocolNames() {
      return protocols.stream().map(JoinGroupProtocol::name).collect(Collectors.toSet());
    }
  }

  /**
   * Returns whether the subscription is unchanged.
   *
   * @param before null for a new member, which counts as an empty subscription
   */
  boolean hasSameSubscription(@Nullable ConsumerGroupMember before) {
    return before == null
        ? topics.isEmpty() && regex.isEmpty()
        : topics.equals(before.topics) && regex.equals(before.regex);
  }
}
