package io.castellan.server.kafka.group.share;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.ShareGroupRecord;
import io.castellan.server.kafka.group.common.GroupEpoch;
import io.castellan.server.kafka.group.common.MemberAssignment;
import io.castellan.server.kafka.group.common.RecordType;
import io.castellan.server.kafka.group.common.TargetAssignmentEpoch;
import io.castellan.server.kafka.group.common.TopicIdPartition;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/** Converts share group state to and from Apache Kafka's {@code __consumer_offsets} records. */
final class ShareGroupRecords {
  static final RecordType<ShareGroupMember> MEMBER =
      RecordType.named(
          10,
          ShareGroupRecord.MemberKey::new,
          ShareGroupRecord.Member.class,
          row ->
              new ShareGroupRecord.Member(
                  row.rack(), row.clientId(), row.clientHost(), row.topics()),
          value ->
              new ShareGroupMember(
                  value.rackId(),
                  value.clientId(),
                  value.clientHost(),
                  List.copyOf(new TreeSet<>(value.subscribedTopicNames()))));

  static final RecordType<GroupEpoch> EPOCH =
      RecordType.ofGroup(
          11,
          ShareGroupRecord.GroupKey::new,
          ShareGroupRecord.Epoch.class,
          row -> new ShareGroupRecord.Epoch(row.epoch(), row.topicsHash()),
          value -> new GroupEpoch(value.epoch(), value.metadataHash()));

  static final RecordType<TargetAssignmentEpoch> TARGET_EPOCH =
      RecordType.ofGroup(
          12,
          ShareGroupRecord.GroupKey::new,
          ShareGroupRecord.TargetEpoch.class,
          row -> new ShareGroupRecord.TargetEpoch(row.epoch(), row.timeMs()),
          value -> new TargetAssignmentEpoch(value.assignmentEpoch(), value.assignmentTimestamp()));

  static final RecordType<Set<TopicIdPartition>> TARGET =
      RecordType.named(
          13,
          ShareGroupRecord.MemberKey::new,
          ShareGroupRecord.Target.class,
          row -> new ShareGroupRecord.Target(byTopic(row)),
          value -> partitions(value.topicPartitions()));

  static final RecordType<MemberAssignment<TopicIdPartition>> CURRENT =
      RecordType.named(
          14,
          ShareGroupRecord.MemberKey::new,
          ShareGroupRecord.Current.class,
          row ->
              new ShareGroupRecord.Current(
                  row.epoch(),
                  row.previousEpoch(),
                  row.state().code(),
                  byTopic(row.assigned().keySet())),
          value ->
              MemberAssignment.stable(
                  value.memberEpoch(),
                  value.previousMemberEpoch(),
                  MemberAssignment.withEpoch(partitions(value.assignedPartitions()), 0)));

  static final RecordType<ShareStatePartitionMetadata> STATE_METADATA =
      RecordType.ofGroup(
          15,
          ShareGroupRecord.GroupKey::new,
          ShareGroupRecord.States.class,
          ShareGroupRecords::writeStates,
          ShareGroupRecords::readStates);

  private ShareGroupRecords() {}

  /**
   * Serializes the record that tracks which partitions have share state. Apache Kafka's format has
   * no field for the partitions of a topic that is being deleted. Castellan needs those partitions,
   * so it stores them in the record's list of initializing topics, which keeps the format
   * compatible.
   */
  private static ShareGroupRecord.States writeStates(ShareStatePartitionMetadata row) {
    Map<Uuid, ShareStatePartitionMetadata.TopicPartitions> pending =
        new TreeMap<>(row.initializing());
    pending.putAll(row.deleting());
    return new ShareGroupRecord.States(
        toNamedPartitions(pending),
        toNamedPartitions(row.initialized()),
        row.deleting().entrySet().stream()
            .map(entry -> new ShareGroupRecord.NamedTopic(entry.getKey(), entry.getValue().name()))
            .toList());
  }

  private static ShareStatePartitionMetadata readStates(ShareGroupRecord.States row) {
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
        .map(topic ->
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

  private static List<ShareGroupRecord.TopicPartitions> byTopic(Set<TopicIdPartition> partitions) {
    return TopicIdPartition.byTopic(partitions, ShareGroupRecord.TopicPartitions::new);
  }

  private static Set<TopicIdPartition> partitions(List<ShareGroupRecord.TopicPartitions> topics) {
    return TopicIdPartition.setOf(topics, topic -> topic.topicId(), topic -> topic.partitions());
  }
}
