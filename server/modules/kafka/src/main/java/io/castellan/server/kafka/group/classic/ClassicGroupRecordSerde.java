package io.castellan.server.kafka.group.classic;

import io.castellan.kafka.protocol.message.GroupMetadataRecord;
import io.castellan.server.kafka.coordinator.CoordinatorRecord;
import io.castellan.server.kafka.group.common.GroupRecordSerde;
import io.netty.buffer.ByteBuf;
import java.util.List;

/**
 * Serializes classic groups as {@code __consumer_offsets} records. Writes the version that Apache
 * Kafka 2.3 and later write, so that any such broker can take over the partition. Reads all
 * versions.
 */
public final class ClassicGroupRecordSerde {
  /** The key version that denotes a group metadata record. */
  public static final short KEY_VERSION = 2;

  private static final short VALUE_VERSION = 3;

  private ClassicGroupRecordSerde() {}

  static CoordinatorRecord groupRecord(PersistedClassicGroup group) {
    List<GroupMetadataRecord.Value.Member> members =
        group.members().stream()
            .map(member ->
                new GroupMetadataRecord.Value.Member(
                    member.memberId(),
                    member.instanceId(),
                    member.clientId(),
                    member.clientHost(),
                    member.rebalanceTimeoutMs(),
                    member.sessionTimeoutMs(),
                    member.subscription(),
                    member.assignment()))
            .toList();
    return GroupRecordSerde.record(
        KEY_VERSION,
        new GroupMetadataRecord.Key(group.groupId()),
        VALUE_VERSION,
        new GroupMetadataRecord.Value(
            group.protocolType(),
            group.generation(),
            group.protocolName(),
            group.leaderId(),
            group.stateTimestampMs(),
            members));
  }

  static CoordinatorRecord groupTombstone(String groupId) {
    return GroupRecordSerde.record(
        KEY_VERSION, new GroupMetadataRecord.Key(groupId), VALUE_VERSION, null);
  }

  /** Parses a group metadata value, starting at its version prefix. */
  public static PersistedClassicGroup readGroup(String groupId, ByteBuf value) {
    GroupMetadataRecord.Value group = GroupRecordSerde.read(GroupMetadataRecord.Value.class, value);
    List<PersistedClassicGroup.StoredMember> members =
        group.members().stream()
            .map(member ->
                new PersistedClassicGroup.StoredMember(
                    member.memberId(),
                    member.groupInstanceId(),
                    member.clientId(),
                    member.clientHost(),
                    member.rebalanceTimeout() < 0
                        ? member.sessionTimeout()
                        : member.rebalanceTimeout(),
                    member.sessionTimeout(),
                    member.subscription(),
                    member.assignment()))
            .toList();
    return new PersistedClassicGroup(
        groupId,
        group.protocolType(),
        group.generation(),
        group.protocol(),
        group.leader(),
        group.currentStateTimestamp(),
        members);
  }
}
