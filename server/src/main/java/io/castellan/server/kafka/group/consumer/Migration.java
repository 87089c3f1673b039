package io.castellan.server.kafka.group.consumer;

import io.castellan.kafka.protocol.Bytes;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.group.base.Group;
import io.castellan.server.kafka.group.base.Journal;
import io.castellan.server.kafka.group.base.ModernGroup;
import io.castellan.server.kafka.group.classic.ClassicGroup;
import io.castellan.server.kafka.group.classic.GroupSnapshot;
import io.castellan.server.kafka.group.classic.Protocol;
import io.castellan.server.kafka.shard.CoordinatorRecord;
import io.castellan.server.kafka.shard.Effects;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Migrates a group between protocols online. A classic group is upgraded when the first consumer
 * protocol member joins, and downgraded when the last one leaves. Owned by the group.
 */
final class Migration {
  private final ConsumerGroup group;
  private final ConsumerTables tables;
  private final Surroundings around;
  private final Journal journal;
  private final ModernGroup.Seat seat;

  Migration(ConsumerGroup group, Surroundings around, Journal journal, ModernGroup.Seat seat) {
    this.group = group;
    this.tables = group.tables;
    this.around = around;
    this.journal = journal;
    this.seat = seat;
  }

  /** Starts an online upgrade; see {@link ModernGroup#adopt}. */
  boolean adopt(Group before, long nowMs, Effects out) {
    if (!(before instanceof ClassicGroup classic)
        || !around.rules().migration().allowsUpgrade()
        || !classic.protocolType().equals(group.protocolType())) {
      return false;
    }
    GroupSnapshot stored = classic.describe();
    Adoption adoption =
        stored.members().size() > around.rules().maxMembers()
            ? null
            : Adoption.of(
                stored, tables, group.image(), refusals -> stayClassic(stored, nowMs, refusals));
    if (adoption == null) {
      return false;
    }
    journal.precede(classic.allTombstones());
    classic.abandon(ErrorCode.REBALANCE_IN_PROGRESS, nowMs, out);
    journal.take(adoption, nowMs, out);
    group.startSessions(nowMs);
    return true;
  }

  /**
   * Restores the classic group after the upgrade write failed, and fails waiting requests so that
   * clients retry. The upgrade records may have reached the log anyway, so they are tombstoned.
   */
  private void stayClassic(GroupSnapshot stored, long nowMs, Effects out) {
    if (journal.isClosed()) {
      return; // the group has moved to another coordinator
    }
    ClassicGroup classic = around.classics().restore(stored, nowMs);
    seat.leaveTo(classic);
    classic.goOn(group.tombstones(), out);
    journal.close(ErrorCode.COORDINATOR_NOT_AVAILABLE, out);
  }

  /** Downgrades the group to the classic protocol if only classic members remain. */
  void goBackIfAlone(Effects out) {
    int count = tables.members.rows().size();
    if (count == 0
        || tables.roster.classicCount() < count
        || count > around.classics().settings().maxMembers()
        || !around.rules().migration().allowsDowngrade()) {
      return;
    }
    GroupSnapshot classic = snapshot();
    if (classic == null) {
      return;
    }
    List<CoordinatorRecord> records = new ArrayList<>(group.tombstones());
    records.add(ClassicGroup.record(classic));
    List<CoordinatorRecord> otherwise = new ArrayList<>(tables.records());
    otherwise.add(0, ClassicGroup.tombstone(classic.groupId()));
    journal.writeLast(
        records,
        (nowMs, next) -> {
          ClassicGroup successor = around.classics().restore(classic, nowMs);
          successor.rebalance(nowMs, next);
          seat.leaveTo(successor);
          journal.close(ErrorCode.COORDINATOR_NOT_AVAILABLE, next);
        },
        otherwise,
        out);
  }

  /**
   * Converts the group to a classic group snapshot; returns null if its members share no protocol.
   */
  private @Nullable GroupSnapshot snapshot() {
    Map<String, MemberMetadata> members = new TreeMap<>(tables.members.rows());
    String protocolName = commonProtocol(members);
    if (protocolName == null) {
      return null;
    }
    List<GroupSnapshot.StoredMember> stored = new ArrayList<>();
    members.forEach(
        (memberId, member) -> {
          MemberMetadata.Classic classic = member.classic();
          Bytes subscription = classic == null ? null : metadata(classic, protocolName);
          if (classic != null && subscription != null) {
            stored.add(
                new GroupSnapshot.StoredMember(
                    memberId,
                    member.instanceId(),
                    member.clientId(),
                    member.clientHost(),
                    member.rebalanceTimeoutMs(),
                    classic.sessionTimeoutMs(),
                    subscription,
                    EmbeddedProtocol.assignment(
                        tables.current(memberId).has().keySet(), subscription, group.image())));
          }
        });
    return new GroupSnapshot(
        group.id(),
        group.protocolType(),
        tables.epoch.get().epoch(),
        protocolName,
        stored.get(0).memberId(),
        -1,
        stored);
  }

  private static @Nullable String commonProtocol(Map<String, MemberMetadata> members) {
    MemberMetadata.Classic first = members.values().iterator().next().classic();
    for (Protocol candidate : first == null ? List.<Protocol>of() : first.protocols()) {
      boolean common =
          members.values().stream()
              .allMatch(
                  member ->
                      member.classic() != null
                          && metadata(member.classic(), candidate.name()) != null);
      if (common) {
        return candidate.name();
      }
    }
    return null;
  }

  private static @Nullable Bytes metadata(MemberMetadata.Classic member, String protocolName) {
    for (Protocol protocol : member.protocols()) {
      if (protocol.name().equals(protocolName)) {
        return protocol.metadata();
      }
    }
    return null;
  }
}
