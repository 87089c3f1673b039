package io.castellan.server.kafka.group.consumer;

import io.castellan.kafka.protocol.message.ConsumerGroupCurrentMemberAssignmentRecord;
import io.castellan.kafka.protocol.message.ConsumerGroupCurrentMemberAssignmentRecord.Value.TopicPartitions;
import io.castellan.kafka.protocol.message.ConsumerGroupMemberMetadataRecord;
import io.castellan.kafka.protocol.message.ConsumerGroupMemberMetadataRecord.Value.ClassicMemberMetadata;
import io.castellan.kafka.protocol.message.ConsumerGroupMemberMetadataRecord.Value.ClassicProtocol;
import io.castellan.kafka.protocol.message.ConsumerGroupMetadataRecord;
import io.castellan.kafka.protocol.message.ConsumerGroupPartitionMetadataRecord;
import io.castellan.kafka.protocol.message.ConsumerGroupRegularExpressionRecord;
import io.castellan.kafka.protocol.message.ConsumerGroupTargetAssignmentMemberRecord;
import io.castellan.kafka.protocol.message.ConsumerGroupTargetAssignmentMemberRecord.Value.TopicPartition;
import io.castellan.kafka.protocol.message.ConsumerGroupTargetAssignmentMetadataRecord;
import io.castellan.server.kafka.group.classic.JoinGroupProtocol;
import io.castellan.server.kafka.group.common.GroupEpoch;
import io.castellan.server.kafka.group.common.MemberAssignment;
import io.castellan.server.kafka.group.common.MemberState;
import io.castellan.server.kafka.group.common.RecordType;
import io.castellan.server.kafka.group.common.TargetAssignmentEpoch;
import io.castellan.server.kafka.group.common.TopicIdPartition;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/** Converts consumer group state to and from Apache Kafka's {@code __consumer_offsets} records. */
final class ConsumerGroupRecords {
  static final RecordType<GroupEpoch> EPOCH =
      RecordType.ofGroup(
          3,
          ConsumerGroupMetadataRecord.Key::new,
          ConsumerGroupMetadataRecord.Value.class,
          row -> new ConsumerGroupMetadataRecord.Value(row.epoch(), row.topicsHash()),
          value -> new GroupEpoch(value.epoch(), value.metadataHash()));

  /** The partition metadata record of brokers before 4.1. Castellan writes only its tombstone. */
  static final RecordType<Boolean> LEGACY_PARTITION_METADATA =
      new RecordType<>(
          4,
          true,
          (groupId, name) -> new ConsumerGroupPartitionMetadataRecord.Key(groupId),
          row -> null,
          value -> true);

  static final RecordType<ConsumerGroupMember> MEMBER =
      RecordType.named(
          5,
          ConsumerGroupMemberMetadataRecord.Key::new,
          ConsumerGroupMemberMetadataRecord.Value.class,
          ConsumerGroupRecords::writeMember,
          ConsumerGroupRecords::readMember);

  static final RecordType<TargetAssignmentEpoch> TARGET_EPOCH =
      RecordType.ofGroup(
          6,
          ConsumerGroupTargetAssignmentMetadataRecord.Key::new,
          ConsumerGroupTargetAssignmentMetadataRecord.Value.class,
          row -> new ConsumerGroupTargetAssignmentMetadataRecord.Value(row.epoch(), row.timeMs()),
          value -> new TargetAssignmentEpoch(value.assignmentEpoch(), value.assignmentTimestamp()));

  static final RecordType<Set<TopicIdPartition>> TARGET =
      RecordType.named(
          7,
          ConsumerGroupTargetAssignmentMemberRecord.Key::new,
          ConsumerGroupTargetAssignmentMemberRecord.Value.class,
          row ->
              new ConsumerGroupTargetAssignmentMemberRecord.Value(
                  TopicIdPartition.byTopic(row, TopicPartition::new)),
          value ->
              TopicIdPartition.setOf(
                  value.topicPartitions(), TopicPartition::topicId, TopicPartition::partitions));

  static final RecordType<MemberAssignment<TopicIdPartition>> CURRENT =
      RecordType.named(
          8,
          ConsumerGroupCurrentMemberAssignmentRecord.Key::new,
          ConsumerGroupCurrentMemberAssignmentRecord.Value.class,
          row ->
              new ConsumerGroupCurrentMemberAssignmentRecord.Value(
                  row.epoch(),
                  row.previousEpoch(),
                  row.state().code(),
                  topics(row.assigned()),
                  topics(row.pendingRevocation())),
          value ->
              new MemberAssignment<>(
                  value.memberEpoch(),
                  value.previousMemberEpoch(),
                  MemberState.of(value.state()),
                  partitions(value.assignedPartitions(), value.memberEpoch()),
                  partitions(value.partitionsPendingRevocation(), value.memberEpoch())));

  static final RecordType<ResolvedRegularExpression> REGEX =
      RecordType.named(
          16,
          ConsumerGroupRegularExpressionRecord.Key::new,
          ConsumerGroupRegularExpressionRecord.Value.class,
          row -> new ConsumerGroupRegularExpressionRecord.Value(row.topics(), 0, row.timeMs()),
          value ->
              new ResolvedRegularExpression(
                  List.copyOf(new TreeSet<>(value.topics())), value.timestamp()));

  private ConsumerGroupRecords() {}

  private static ConsumerGroupMemberMetadataRecord.Value writeMember(ConsumerGroupMember row) {
    ConsumerGroupMember.ClassicMetadata classic = row.classic();
    return new ConsumerGroupMemberMetadataRecord.Value(
        row.instanceId(),
        row.rack(),
        row.clientId(),
        row.clientHost(),
        row.topics(),
        row.regex(),
        row.rebalanceTimeoutMs(),
        row.assignor(),
        classic == null
            ? null
            : new ClassicMemberMetadata(
                classic.sessionTimeoutMs(),
                classic.protocols().stream()
                    .map(protocol -> new ClassicProtocol(protocol.name(), protocol.metadata()))
                    .toList()));
  }

  private static ConsumerGroupMember readMember(ConsumerGroupMemberMetadataRecord.Value row) {
    ClassicMemberMetadata classic = row.classicMemberMetadata();
    String regex = row.subscribedTopicRegex();
    return new ConsumerGroupMember(
        row.instanceId(),
        row.rackId(),
        row.clientId(),
        row.clientHost(),
        List.copyOf(new TreeSet<>(row.subscribedTopicNames())),
        regex == null ? "" : regex,
        row.rebalanceTimeoutMs(),
        row.serverAssignor(),
        classic == null || classic.supportedProtocols().isEmpty()
            ? null
            : new ConsumerGroupMember.ClassicMetadata(
                classic.sessionTimeoutMs(),
                classic.supportedProtocols().stream()
                    .map(protocol -> new JoinGroupProtocol(protocol.name(), protocol.metadata()))
                    .toList()));
  }

  private static List<TopicPartitions> topics(Map<TopicIdPartition, Integer> held) {
    return TopicIdPartition.byTopic(
        held.keySet(),
        (topic, numbers) ->
            new TopicPartitions(
                topic,
                numbers,
                numbers.stream()
                    .map(number -> held.get(new TopicIdPartition(topic, number)))
                    .toList()));
  }

  /**
   * Parses partitions with their assignment epochs. Records written by brokers before 4.2 have no
   * assignment epochs, and the member epoch is used instead.
   */
  private static Map<TopicIdPartition, Integer> partitions(
      List<TopicPartitions> topics, int memberEpoch) {
    Map<TopicIdPartition, Integer> held = new HashMap<>();
    for (TopicPartitions topic : topics) {
      List<Integer> epochs = topic.assignmentEpochs();
      for (int i = 0; i < topic.partitions().size(); i++) {
        held.put(
            new TopicIdPartition(topic.topicId(), topic.partitions().get(i)),
            epochs == null || i >= epochs.size() ? memberEpoch : epochs.get(i));
      }
    }
    return held;
  }
}
