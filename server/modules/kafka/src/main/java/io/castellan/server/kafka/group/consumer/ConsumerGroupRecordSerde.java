package io.castellan.server.kafka.group.consumer;

import io.castellan.kafka.protocol.message.ConsumerGroupCurrentMemberAssignmentRecord;
import io.castellan.kafka.protocol.message.ConsumerGroupMemberMetadataRecord;
import io.castellan.kafka.protocol.message.ConsumerGroupMetadataRecord;
import io.castellan.kafka.protocol.message.ConsumerGroupPartitionMetadataRecord;
import io.castellan.kafka.protocol.message.ConsumerGroupRegularExpressionRecord;
import io.castellan.kafka.protocol.message.ConsumerGroupTargetAssignmentMemberRecord;
import io.castellan.kafka.protocol.message.ConsumerGroupTargetAssignmentMetadataRecord;
import io.castellan.server.kafka.coordinator.CoordinatorRecord;
import io.castellan.server.kafka.group.classic.JoinGroupProtocol;
import io.castellan.server.kafka.group.common.GroupEpoch;
import io.castellan.server.kafka.group.common.GroupRecordSerde;
import io.castellan.server.kafka.group.common.TargetAssignmentEpoch;
import io.castellan.server.kafka.group.common.TopicIdPartition;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** Converts consumer group state to and from Apache Kafka's {@code __consumer_offsets} records. */
final class ConsumerGroupRecordSerde {
  static final short EPOCH = 3;
  static final short LEGACY_PARTITION_METADATA = 4;
  static final short MEMBER = 5;
  static final short TARGET_EPOCH = 6;
  static final short TARGET = 7;
  static final short CURRENT = 8;
  static final short REGEX = 16;

  private ConsumerGroupRecordSerde() {}

  static CoordinatorRecord epoch(String groupId, @Nullable GroupEpoch row) {
    return GroupRecordSerde.record(
        EPOCH,
        new ConsumerGroupMetadataRecord.Key(groupId),
        0,
        row == null ? null : new ConsumerGroupMetadataRecord.Value(row.epoch(), row.topicsHash()));
  }

  static GroupEpoch epoch(ConsumerGroupMetadataRecord.Value row) {
    return new GroupEpoch(row.epoch(), row.metadataHash());
  }

  /**
   * Returns the tombstone for the partition metadata record of brokers before 4.1. Castellan never
   * writes that record.
   */
  static CoordinatorRecord partitionMetadataTombstone(String groupId) {
    return GroupRecordSerde.record(
        LEGACY_PARTITION_METADATA, new ConsumerGroupPartitionMetadataRecord.Key(groupId), 0, null);
  }

  static CoordinatorRecord member(
      String groupId, String memberId, @Nullable ConsumerGroupMember row) {
    return GroupRecordSerde.record(
        MEMBER,
        new ConsumerGroupMemberMetadataRecord.Key(groupId, memberId),
        0,
        row == null ? null : toRecordValue(row));
  }

  private static ConsumerGroupMemberMetadataRecord.Value toRecordValue(ConsumerGroupMember row) {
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
            : new ConsumerGroupMemberMetadataRecord.Value.ClassicMemberMetadata(
                classic.sessionTimeoutMs(),
                classic.protocols().stream()
                    .map(
                        protocol ->
                            new ConsumerGroupMemberMetadataRecord.Value.ClassicProtocol(
                                protocol.name(), protocol.metadata()))
                    .toList()));
  }

  static ConsumerGroupMember member(ConsumerGroupMemberMetadataRecord.Value row) {
    ConsumerGroupMemberMetadataRecord.Value.ClassicMemberMetadata classic =
        row.classicMemberMetadata();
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

  static CoordinatorRecord targetEpoch(String groupId, @Nullable TargetAssignmentEpoch row) {
    return GroupRecordSerde.record(
        TARGET_EPOCH,
        new ConsumerGroupTargetAssignmentMetadataRecord.Key(groupId),
        0,
        row == null
            ? null
            : new ConsumerGroupTargetAssignmentMetadataRecord.Value(row.epoch(), row.timeMs()));
  }

  static TargetAssignmentEpoch targetEpoch(ConsumerGroupTargetAssignmentMetadataRecord.Value row) {
    return new TargetAssignmentEpoch(row.assignmentEpoch(), row.assignmentTimestamp());
  }

  static CoordinatorRecord target(
      String groupId, String memberId, @Nullable Set<TopicIdPartition> row) {
    List<ConsumerGroupTargetAssignmentMemberRecord.Value.TopicPartition> topics = new ArrayList<>();
    if (row != null) {
      TopicIdPartition.byTopic(row)
          .forEach(
              (topic, partitions) ->
                  topics.add(
                      new ConsumerGroupTargetAssignmentMemberRecord.Value.TopicPartition(
                          topic, partitions)));
    }
    return GroupRecordSerde.record(
        TARGET,
        new ConsumerGroupTargetAssignmentMemberRecord.Key(groupId, memberId),
        0,
        row == null ? null : new ConsumerGroupTargetAssignmentMemberRecord.Value(topics));
  }

  static Set<TopicIdPartition> target(ConsumerGroupTargetAssignmentMemberRecord.Value row) {
    Set<TopicIdPartition> target = new HashSet<>();
    row.topicPartitions()
        .forEach(
            topic ->
                topic
                    .partitions()
                    .forEach(number -> target.add(new TopicIdPartition(topic.topicId(), number))));
    return target;
  }

  static CoordinatorRecord current(
      String groupId, String memberId, @Nullable ConsumerMemberAssignment row) {
    return GroupRecordSerde.record(
        CURRENT,
        new ConsumerGroupCurrentMemberAssignmentRecord.Key(groupId, memberId),
        0,
        row == null
            ? null
            : new ConsumerGroupCurrentMemberAssignmentRecord.Value(
                row.epoch(),
                row.previousEpoch(),
                row.state().code(),
                toRecordValue(row.assigned()),
                toRecordValue(row.pendingRevocation())));
  }

  static ConsumerMemberAssignment current(ConsumerGroupCurrentMemberAssignmentRecord.Value row) {
    return new ConsumerMemberAssignment(
        row.memberEpoch(),
        row.previousMemberEpoch(),
        ConsumerMemberReconciliationState.of(row.state()),
        partitions(row.assignedPartitions(), row.memberEpoch()),
        partitions(row.partitionsPendingRevocation(), row.memberEpoch()));
  }

  private static List<ConsumerGroupCurrentMemberAssignmentRecord.Value.TopicPartitions>
      toRecordValue(Map<TopicIdPartition, Integer> held) {
    List<ConsumerGroupCurrentMemberAssignmentRecord.Value.TopicPartitions> topics =
        new ArrayList<>();
    TopicIdPartition.byTopic(held.keySet())
        .forEach(
            (topic, partitions) ->
                topics.add(
                    new ConsumerGroupCurrentMemberAssignmentRecord.Value.TopicPartitions(
                        topic,
                        partitions,
                        partitions.stream()
                            .map(number -> held.get(new TopicIdPartition(topic, number)))
                            .toList())));
    return topics;
  }

  /**
   * Parses partitions with their assignment epochs. Records written by brokers before 4.2 have no
   * assignment epochs, and the member epoch is used instead.
   */
  private static Map<TopicIdPartition, Integer> partitions(
      List<ConsumerGroupCurrentMemberAssignmentRecord.Value.TopicPartitions> topics,
      int memberEpoch) {
    Map<TopicIdPartition, Integer> held = new HashMap<>();
    for (ConsumerGroupCurrentMemberAssignmentRecord.Value.TopicPartitions topic : topics) {
      List<Integer> epochs = topic.assignmentEpochs();
      for (int i = 0; i < topic.partitions().size(); i++) {
        held.put(
            new TopicIdPartition(topic.topicId(), topic.partitions().get(i)),
            epochs == null || i >= epochs.size() ? memberEpoch : epochs.get(i));
      }
    }
    return held;
  }

  static CoordinatorRecord regex(
      String groupId, String regex, @Nullable ResolvedRegularExpression row) {
    return GroupRecordSerde.record(
        REGEX,
        new ConsumerGroupRegularExpressionRecord.Key(groupId, regex),
        0,
        row == null
            ? null
            : new ConsumerGroupRegularExpressionRecord.Value(row.topics(), 0, row.timeMs()));
  }

  static ResolvedRegularExpression regex(ConsumerGroupRegularExpressionRecord.Value row) {
    return new ResolvedRegularExpression(List.copyOf(new TreeSet<>(row.topics())), row.timestamp());
  }
}
