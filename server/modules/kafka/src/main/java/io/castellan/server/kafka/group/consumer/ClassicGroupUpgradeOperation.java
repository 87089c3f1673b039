package io.castellan.server.kafka.group.consumer;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.ConsumerProtocol;
import io.castellan.server.kafka.coordinator.CoordinatorResult;
import io.castellan.server.kafka.group.classic.JoinGroupProtocol;
import io.castellan.server.kafka.group.classic.PersistedClassicGroup;
import io.castellan.server.kafka.group.common.GroupCoordinatorOperation;
import io.castellan.server.kafka.group.common.GroupEpoch;
import io.castellan.server.kafka.group.common.GroupException;
import io.castellan.server.kafka.group.common.MemberAssignment;
import io.castellan.server.kafka.group.common.TargetAssignmentEpoch;
import io.castellan.server.kafka.group.common.TopicIdPartition;
import io.castellan.server.kafka.metadata.ClusterImage;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;

/**
 * Upgrades a classic group to a consumer group online. Members keep their partitions, and the
 * generation becomes their member epoch.
 */
record ClassicGroupUpgradeOperation(
    ConsumerGroup group,
    int epoch,
    Map<String, ConsumerGroupMember> members,
    ClassicGroupPartitionOwners owners,
    Consumer<CoordinatorResult> onFailure)
    implements GroupCoordinatorOperation {

  /**
   * Creates the operation that upgrades a classic group to a consumer group.
   *
   * @param onFailure restores the classic group
   * @throws GroupException if a subscription or assignment cannot be parsed, or if an assignment
   *     has user data, because a client-side assignor that relies on user data cannot be replaced
   *     by a server-side one
   */
  static ClassicGroupUpgradeOperation of(
      PersistedClassicGroup classic, ConsumerGroup group, Consumer<CoordinatorResult> onFailure)
      throws GroupException {
    ClusterImage image = group.image();
    Map<String, ConsumerGroupMember> members = new HashMap<>();
    ClassicGroupPartitionOwners owners = new ClassicGroupPartitionOwners();
    String protocolName = classic.protocolName();
    if (protocolName != null) {
      // Copy the classic group's members into the consumer group only if the classic group has
      // selected a protocol. Without a protocol, no member has an assignment yet, and all members
      // must rejoin.
      for (PersistedClassicGroup.StoredMember member : classic.members()) {
        ConsumerProtocol.Subscription subscription =
            ConsumerProtocolSerde.subscription(member.subscription());
        ConsumerProtocol.Assignment assignment =
            ConsumerProtocolSerde.assignment(member.assignment());
        if (subscription == null || assignment == null) {
          throw GroupException.cannotUpgrade(
              group.id(), "the embedded consumer protocol is malformed");
        }
        if (hasUserData(assignment)) {
          throw GroupException.cannotUpgrade(
              group.id(),
              "an unsupported custom assignor is in use. Please refer to the documentation or"
                  + " switch to a default assignor before re-attempting the upgrade");
        }
        members.put(member.memberId(), metadata(member, protocolName, subscription));
        owners.add(
            member.memberId(),
            classic.generation(),
            ConsumerProtocolSerde.toTopicIdPartitions(assignment.assignedPartitions(), image));
        owners.add(
            member.memberId(),
            Math.min(subscription.generationId(), classic.generation() - 1),
            ConsumerProtocolSerde.toTopicIdPartitions(subscription.ownedPartitions(), image));
      }
    }
    return new ClassicGroupUpgradeOperation(
        group, Math.max(classic.generation(), 1), members, owners, onFailure);
  }

  private static boolean hasUserData(ConsumerProtocol.Assignment assignment) {
    return assignment.userData() != null && assignment.userData().size() > 0;
  }

  private static ConsumerGroupMember metadata(
      PersistedClassicGroup.StoredMember member,
      String protocolName,
      ConsumerProtocol.Subscription subscription) {
    return new ConsumerGroupMember(
        member.instanceId(),
        subscription.rackId(),
        member.clientId(),
        member.clientHost(),
        List.copyOf(new TreeSet<>(subscription.topics())),
        "",
        member.rebalanceTimeoutMs(),
        null,
        new ConsumerGroupMember.ClassicMetadata(
            member.sessionTimeoutMs(),
            List.of(new JoinGroupProtocol(protocolName, member.subscription()))));
  }

  @Override
  public void apply(long nowMs) {
    group.groupEpoch.put(new GroupEpoch(epoch, 0));
    Map<String, Set<TopicIdPartition>> owned = owners.byMember();
    members.forEach((memberId, member) -> {
      Set<TopicIdPartition> assignment = owned.getOrDefault(memberId, Set.of());
      group.members.put(memberId, member);
      group.renewSession(memberId, nowMs);
      group.targetAssignments.put(memberId, assignment);
      group.currentAssignments.put(
          memberId,
          MemberAssignment.stable(epoch, epoch, MemberAssignment.withEpoch(assignment, epoch)));
    });
    group.targetEpoch.put(new TargetAssignmentEpoch(epoch, nowMs));
  }

  @Override
  public void reject(ErrorCode error, CoordinatorResult out) {
    onFailure.accept(out);
  }
}
