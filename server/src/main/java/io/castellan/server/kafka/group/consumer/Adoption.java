package io.castellan.server.kafka.group.consumer;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.ConsumerProtocol;
import io.castellan.server.kafka.cluster.ClusterImage;
import io.castellan.server.kafka.group.base.GroupEpoch;
import io.castellan.server.kafka.group.base.TargetEpoch;
import io.castellan.server.kafka.group.base.TopicIdPartition;
import io.castellan.server.kafka.group.base.Turn;
import io.castellan.server.kafka.group.classic.GroupSnapshot;
import io.castellan.server.kafka.group.classic.Protocol;
import io.castellan.server.kafka.shard.Effects;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Upgrades a classic group to a consumer group online. Members keep their partitions, and the
 * generation becomes their member epoch.
 */
final class Adoption implements Turn {
  private final ConsumerTables tables;
  private final int epoch;
  private final Map<String, MemberMetadata> members;
  private final ClassicOwners owners;
  private final Consumer<Effects> whenRefused;

  private Adoption(
      ConsumerTables tables,
      int epoch,
      Map<String, MemberMetadata> members,
      ClassicOwners owners,
      Consumer<Effects> whenRefused) {
    this.tables = tables;
    this.epoch = epoch;
    this.members = members;
    this.owners = owners;
    this.whenRefused = whenRefused;
  }

  /**
   * Creates the upgrade operation for a classic group.
   *
   * @param whenRefused restores the classic group
   * @return null if a subscription or assignment cannot be parsed, or if an assignment has user
   *     data, because such an assignor cannot be replaced by a server-side one
   */
  static @Nullable Adoption of(
      GroupSnapshot group,
      ConsumerTables tables,
      ClusterImage image,
      Consumer<Effects> whenRefused) {
    Map<String, MemberMetadata> members = new HashMap<>();
    ClassicOwners owners = new ClassicOwners();
    String protocolName = group.protocolName();
    if (protocolName != null) {
      // otherwise no member has an assignment yet, and all must rejoin
      for (GroupSnapshot.StoredMember member : group.members()) {
        ConsumerProtocol.Subscription reads = EmbeddedProtocol.subscription(member.subscription());
        ConsumerProtocol.Assignment has = EmbeddedProtocol.assignment(member.assignment());
        if (reads == null || has == null || hasOwnData(has)) {
          return null;
        }
        members.put(member.memberId(), metadata(member, protocolName, reads));
        owners.add(
            member.memberId(),
            group.generation(),
            EmbeddedProtocol.byId(has.assignedPartitions(), image));
        owners.add(
            member.memberId(),
            Math.min(reads.generationId(), group.generation() - 1),
            EmbeddedProtocol.byId(reads.ownedPartitions(), image));
      }
    }
    return new Adoption(tables, Math.max(group.generation(), 1), members, owners, whenRefused);
  }

  private static boolean hasOwnData(ConsumerProtocol.Assignment assignment) {
    return assignment.userData() != null && assignment.userData().size() > 0;
  }

  private static MemberMetadata metadata(
      GroupSnapshot.StoredMember member,
      String protocolName,
      ConsumerProtocol.Subscription subscription) {
    return new MemberMetadata(
        member.instanceId(),
        subscription.rackId(),
        member.clientId(),
        member.clientHost(),
        List.copyOf(new TreeSet<>(subscription.topics())),
        "",
        member.rebalanceTimeoutMs(),
        null,
        new MemberMetadata.Classic(
            member.sessionTimeoutMs(), List.of(new Protocol(protocolName, member.subscription()))));
  }

  @Override
  public void change(long nowMs) {
    tables.epoch.put(new GroupEpoch(epoch, 0));
    Map<String, Set<TopicIdPartition>> owned = owners.byMember();
    members.forEach(
        (memberId, member) -> {
          Set<TopicIdPartition> has = owned.getOrDefault(memberId, Set.of());
          Map<TopicIdPartition, Integer> since = new HashMap<>();
          has.forEach(partition -> since.put(partition, epoch));
          tables.members.put(memberId, member);
          tables.targets.put(memberId, has);
          tables.currents.put(
              memberId, new CurrentAssignment(epoch, epoch, MemberState.STABLE, since, Map.of()));
        });
    tables.targetEpoch.put(new TargetEpoch(epoch, nowMs));
  }

  @Override
  public void refuse(ErrorCode error, Effects out) {
    whenRefused.accept(out);
  }
}
