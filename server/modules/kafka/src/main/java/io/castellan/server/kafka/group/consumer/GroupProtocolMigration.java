package io.castellan.server.kafka.group.consumer;

import io.castellan.kafka.protocol.Bytes;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.coordinator.CoordinatorRecord;
import io.castellan.server.kafka.coordinator.CoordinatorResult;
import io.castellan.server.kafka.group.classic.ClassicGroup;
import io.castellan.server.kafka.group.classic.JoinGroupProtocol;
import io.castellan.server.kafka.group.classic.PersistedClassicGroup;
import io.castellan.server.kafka.group.common.Group;
import io.castellan.server.kafka.group.common.GroupException;
import io.castellan.server.kafka.group.common.ModernGroup;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Migrates a group between protocols online. A classic group is upgraded when the first consumer
 * protocol member joins, and downgraded when the last one leaves. Owned by the group.
 */
record GroupProtocolMigration(ConsumerGroup group) {
  /** Starts an online upgrade; see {@link ModernGroup#upgradeFrom}. */
  void upgradeFrom(Group previous, long nowMs, CoordinatorResult out) throws GroupException {
    if (!(previous instanceof ClassicGroup classic)) {
      throw GroupException.otherType(group.id(), group.kind());
    }
    if (!group.context.options().migration().allowsUpgrade()) {
      throw GroupException.cannotUpgrade(group.id(), "online upgrade is disabled");
    }
    if (!classic.protocolType().equals(group.protocolType())) {
      throw GroupException.cannotUpgrade(
          group.id(), "the group does not use the consumer embedded protocol");
    }
    PersistedClassicGroup stored = classic.describe();
    if (stored.members().size() > group.context.options().maxMembers()) {
      throw GroupException.cannotUpgrade(
          group.id(), "the group size exceeds the consumer group maximum size");
    }
    ClassicGroupUpgradeOperation upgrade =
        ClassicGroupUpgradeOperation.of(
            stored, group, rejections -> revertUpgrade(stored, nowMs, rejections));
    group.writeQueue.prependToNextWrite(classic.allTombstones());
    classic.close(ErrorCode.REBALANCE_IN_PROGRESS, nowMs, out);
    // Together with the heartbeat that follows, so that the classic members rebalance only once.
    group.writeQueue.defer(upgrade);
  }

  /**
   * Restores the classic group after the log write that upgrades it to a consumer group has failed.
   * Waiting requests get an error, so that clients retry. The consumer group's records may have
   * reached the log despite the failure, so tombstones are written for them.
   */
  private void revertUpgrade(PersistedClassicGroup stored, long nowMs, CoordinatorResult out) {
    if (group.writeQueue.isClosed()) {
      // The group has moved to another coordinator, so this coordinator must not revert the failed
      // upgrade.
      return;
    }
    ClassicGroup classic = group.context.classicFactory().restore(stored, nowMs);
    group.shardHandle.replaceWith(classic);
    classic.resumeAfterFailedUpgrade(group.tombstones(), out);
    group.writeQueue.close(ErrorCode.COORDINATOR_NOT_AVAILABLE, out);
  }

  /** Downgrades the group to the classic protocol if only classic members remain. */
  void maybeDowngrade(CoordinatorResult out) {
    int count = group.size();
    if (count == 0
        || group.index.classicCount() < count
        || count > group.context.classicFactory().options().maxMembers()
        || !group.context.options().migration().allowsDowngrade()) {
      return;
    }
    PersistedClassicGroup classic = snapshot();
    if (classic == null) {
      return;
    }
    List<CoordinatorRecord> records = new ArrayList<>(group.tombstones());
    records.add(ClassicGroup.record(classic));
    List<CoordinatorRecord> repairRecords = new ArrayList<>(group.records());
    repairRecords.add(0, ClassicGroup.tombstone(classic.groupId()));
    group.writeQueue.writeFinal(
        records,
        (nowMs, next) -> {
          ClassicGroup successor = group.context.classicFactory().restore(classic, nowMs);
          successor.rebalance(nowMs, next);
          group.shardHandle.replaceWith(successor);
          group.writeQueue.close(ErrorCode.COORDINATOR_NOT_AVAILABLE, next);
        },
        repairRecords,
        out);
  }

  /**
   * Converts the group to a classic group snapshot; returns null if its members share no protocol.
   */
  private @Nullable PersistedClassicGroup snapshot() {
    Map<String, ConsumerGroupMember> members = new TreeMap<>(group.members.rows());
    String protocolName = commonProtocol(members);
    if (protocolName == null) {
      return null;
    }
    List<PersistedClassicGroup.StoredMember> stored = new ArrayList<>();
    members.forEach((memberId, member) -> {
      ConsumerGroupMember.ClassicMetadata classic = member.classic();
      Bytes subscription = classic == null ? null : metadata(classic, protocolName);
      if (classic != null && subscription != null) {
        stored.add(
            new PersistedClassicGroup.StoredMember(
                memberId,
                member.instanceId(),
                member.clientId(),
                member.clientHost(),
                member.rebalanceTimeoutMs(),
                classic.sessionTimeoutMs(),
                subscription,
                ConsumerProtocolSerde.assignment(
                    group.current(memberId).assigned().keySet(), subscription, group.image())));
      }
    });
    return new PersistedClassicGroup(
        group.id(),
        group.protocolType(),
        group.epoch(),
        protocolName,
        stored.get(0).memberId(),
        -1,
        stored);
  }

  private static @Nullable String commonProtocol(Map<String, ConsumerGroupMember> members) {
    ConsumerGroupMember.ClassicMetadata first = members.values().iterator().next().classic();
    for (JoinGroupProtocol candidate :
        first == null ? List.<JoinGroupProtocol>of() : first.protocols()) {
      boolean common =
          members.values().stream()
              .allMatch(member ->
                  member.classic() != null && metadata(member.classic(), candidate.name()) != null);
      if (common) {
        return candidate.name();
      }
    }
    return null;
  }

  private static @Nullable Bytes metadata(
      ConsumerGroupMember.ClassicMetadata member, String protocolName) {
    for (JoinGroupProtocol protocol : member.protocols()) {
      if (protocol.name().equals(protocolName)) {
        return protocol.metadata();
      }
    }
    return null;
  }
}
