package io.castellan.server.kafka.group.share;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.ShareGroupRecord;
import io.castellan.server.kafka.coordinator.CoordinatorRecord;
import io.castellan.server.kafka.group.common.GroupEpoch;
import io.castellan.server.kafka.group.common.GroupRecordSerde;
import io.castellan.server.kafka.group.common.TargetAssignmentEpoch;
import io.castellan.server.kafka.group.common.TopicIdPartition;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** Converts share group state to and from Apache Kafka's {@code __consumer_offsets} records. */
final class ShareGroupRecordSerde {
  static final short MEMBER = 10;
  static final short EPOCH = 11;
  static final short TARGET_EPOCH = 12;
  static final short TARGET = 13;
  static final short CURRENT = 14;
  static final short STATE_PARTITION_METADATA = 15;

  private ShareGroupRecordSerde() {}

  private static CoordinatorRecord ofGroup(
      short keyVersion, String groupId, @Nullable Record value) {
    return GroupRecordSerde.record(keyVersion, new ShareGroupRecord.GroupKey(groupId), 0, value);
  }

  private static CoordinatorRecord ofMember(
      short keyVersion, String groupId, String memberId, @Nullable Record value) {
    return GroupRecordSerde.record(
        keyVersion, new ShareGroupRecord.MemberKey(groupId, memberId), 0, value);
  }

  static CoordinatorRecord member(String groupId, String memberId, @Nullable ShareGroupMember row) {
    return ofMember(
        MEMBER,
        groupId,
        memberId,
        row == null
            ? null
            : new ShareGroupRecord.Member(
                row.rack(), row.clientId(), row.clientHost(), row.topics()));
  }

  static ShareGroupMember member(ShareGroupRecord.Member row) {
    return new ShareGroupMember(
        row.rackId(),
        row.clientId(),
        row.clientHost(),
        List.copyOf(new TreeSet<>(row.subscribedTopicNames())));
  }

  static CoordinatorRecord epoch(String groupId, @Nullable GroupEpoch row) {
    return ofGroup(
        EPOCH,
        groupId,
        row == null ? null : new ShareGroupRecord.Epoch(row.epoch(), row.topicsHash()));
  }

  static GroupEpoch epoch(ShareGroupRecord.Epoch row) {
    return new GroupEpoch(row.epoch(), row.metadataHash());
  }

  static CoordinatorRecord targetEpoch(String groupId, @Nullable TargetAssignmentEpoch row) {
    return ofGroup(
        TARGET_EPOCH,
        groupId,
        row == null ? null : new ShareGroupRecord.TargetEpoch(row.epoch(), row.timeMs()));
  }

  static TargetAssignmentEpoch targetEpoch(ShareGroupRecord.TargetEpoch row) {
    return new TargetAssignmentEpoch(row.assignmentEpoch(), row.assignmentTimestamp());
  }

  static CoordinatorRecord target(
      String groupId, String memberId, @Nullable Set<TopicIdPartition> row) {
    return ofMember(
        TARGET,
        groupId,
        memberId,
        row == null ? null : new ShareGroupRecord.Target(toTopicPartitions(row)));
  }

  static Set<TopicIdPartition> target(ShareGroupRecord.Target row) {
    return partitions(row.topicPartitions());
  }

  static CoordinatorRecord current(
      String groupId, String memberId, @Nullable ShareMemberAssignment row) {
    return ofMember(
        CURRENT,
        groupId,
        memberId,
        row == null
            ? null
            : new ShareGroupRecord.Current(
                row.epoch(), row.previousEpoch(), (byte) 0, toTopicPartitions(row.assigned())));
  }

  static ShareMemberAssignment current(ShareGroupRecord.Current row) {
    return new ShareMemberAssignment(
        row.memberEpoch(), row.previousMemberEpoch(), partitions(row.assignedPartitions()));
  }

  /**
   * Serializes the record that tracks which partitions have share state. Apache Kafka's format has
   * no field for the partitions of a topic that is being deleted. Castellan needs those partitions,
   * so it stores them in the record's list of initializing topics, which keeps the format
   * compatible.
   */
  static CoordinatorRecord statePartitionMetadata(
      String groupId, @Nullable ShareStatePartitionMetadata row) {
    if (row == null) {
      return ofGroup(STATE_PARTITION_METADATA, groupId, null);
    }
    Map<Uuid, ShareStatePartitionMetadata.TopicPartitions> pending =
        new TreeMap<>(row.initializing());
    pending.putAll(row.deleting());
    return ofGroup(
        STATE_PARTITION_METADATA,
        groupId,
        new ShareGroupRecord.States(
            toNamedPartitions(pending),
            toNamedPartitions(row.initialized()),
            row.deleting().entrySet().stream()
                .map(
                    entry ->
                        new ShareGroupRecord.NamedTopic(entry.getKey(), entry.getValue().name()))
                .toList()));
  }

  static ShareStatePartitionMetadata statePartitionMetadata(ShareGroupRecord.States row) {
    Map<Uuid, ShareStatePartitionMetadata.TopicPartitions> initializing =
        topics(row.initializingTopics());
    Map<Uuid, ShareStatePartitionMetadata.TopicPartitions> deleting = new TreeMap<>();
    for (ShareGroupRecord.NamedTopic topic : row.deletingTopics()) {
      ShareStatePartitionMetadata.TopicPartitions partitions = initializing.remove(topic.topicId());
      if (partitions != null) {
        deleting.put(topic.topicId(), partitions);
      }
    }
    return new ShareStatePartitionMetadata(initializing, topics(row.initializedTopics()), deleting);
  }

  private static List<ShareGroupRecord.NamedPartitions> toNamedPartitions(
      Map<Uuid, ShareStatePartitionMetadata.TopicPartitions> topics) {
    return topics.entrySet().stream()
        .map(
            topic ->
                new ShareGroupRecord.NamedPartitions(
                    topic.getKey(),
                    topic.getValue().name(),
                    List.copyOf(topic.getValue().partitions())))
        .toList();
  }

  private static Map<Uuid, ShareStatePartitionMetadata.TopicPartitions> topics(
      List<ShareGroupRecord.NamedPartitions> all) {
    Map<Uuid, ShareStatePartitionMetadata.TopicPartitions> topics = new TreeMap<>();
    for (ShareGroupRecord.NamedPartitions topic : all) {
      topics.put(
          topic.topicId(),
          new ShareStatePartitionMetadata.TopicPartitions(
              topic.topicName(), new TreeSet<>(topic.partitions())));
    }
    return topics;
  }

  private static List<ShareGroupRecord.TopicPartitions> toTopicPartitions(
      Set<TopicIdPartition> partitions) {
    List<ShareGroupRecord.TopicPartitions> topics = new ArrayList<>();
    TopicIdPartition.byTopic(partitions)
        .forEach(
            (topic, numbers) -> topics.add(new ShareGroupRecord.TopicPartitions(topic, numbers)));
    return topics;
  }

  private static Set<TopicIdPartition> partitions(List<ShareGroupRecord.TopicPartitions> topics) {
    Set<TopicIdPartition> partitions = new HashSet<>();
    for (ShareGroupRecord.TopicPartitions topic : topics) {
      topic
          .partitions()
          .forEach(number -> partitions.add(new TopicIdPartition(topic.topicId(), number)));
    }
    return partitions;
  }
}
