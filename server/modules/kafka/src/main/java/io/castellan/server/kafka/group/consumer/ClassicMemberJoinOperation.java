package io.castellan.server.kafka.group.consumer;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.ConsumerProtocol;
import io.castellan.server.kafka.group.classic.ClassicJoinGroupRequest;
import io.castellan.server.kafka.group.classic.ClassicJoinGroupResult;
import io.castellan.server.kafka.group.common.GroupException;
import io.castellan.server.kafka.group.common.ModernGroup;
import io.castellan.server.kafka.group.common.TopicIdPartition;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/**
 * Handles a JoinGroup request to a consumer group. The response does not wait for other members. It
 * makes the member a follower, which then gets its assignment with SyncGroup.
 *
 * @param memberId the member's id; newly generated if the request had none
 */
record ClassicMemberJoinOperation(
    ConsumerGroup group,
    ClassicJoinGroupRequest request,
    String memberId,
    ConsumerProtocol.Subscription subscription)
    implements ModernGroup.Change<ClassicJoinGroupResult> {

  @Override
  public ModernGroup.Reply<ClassicJoinGroupResult> apply(long nowMs) throws GroupException {
    String instanceId = request.instanceId();
    String staticId = group.staticMemberId(instanceId);
    group.classicMembers().validateJoin(request, memberId);
    ConsumerGroupMember after =
        new ConsumerGroupMember(
            instanceId,
            subscription.rackId(),
            request.clientId(),
            request.clientHost(),
            List.copyOf(new TreeSet<>(subscription.topics())),
            "",
            request.rebalanceTimeoutMs(),
            null,
            new ConsumerGroupMember.ClassicMetadata(
                request.sessionTimeoutMs(), request.protocols()));
    group.admit(memberId, staticId, after);
    boolean subscriptionChanged = !after.hasSameSubscription(group.members.get(memberId));
    group.members.put(memberId, after);
    if (subscriptionChanged) {
      group.targetAssigner.onChange();
    }
    return () -> reconcile(subscriptionChanged, nowMs);
  }

  private ClassicJoinGroupResult reconcile(boolean subscriptionChanged, long nowMs)
      throws GroupException {
    ConsumerGroupMember member = group.members.get(memberId);
    if (member == null) {
      throw group.unknownMember(memberId);
    }
    Set<TopicIdPartition> owned =
        ConsumerProtocolSerde.toTopicIdPartitions(subscription.ownedPartitions(), group.image());
    int epoch = group.reconcile(memberId, member, owned, subscriptionChanged).epoch();
    group.timeouts.renewSession(memberId, nowMs + request.sessionTimeoutMs());
    // The member must send its SyncGroup within the rebalance timeout.
    group.timeouts.scheduleRebalanceTimeout(memberId, nowMs + request.rebalanceTimeoutMs());
    String protocolName = request.protocols().get(0).name();
    return new ClassicJoinGroupResult(
        ErrorCode.NONE, epoch, group.protocolType(), protocolName, "", memberId, false, List.of());
  }
}
