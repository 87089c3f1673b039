package io.castellan.server.kafka.group.share;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.ShareGroupRecord;
import io.castellan.server.kafka.group.base.GroupEpoch;
import io.castellan.server.kafka.group.base.RecordForm;
import io.castellan.server.kafka.group.base.TargetEpoch;
import io.castellan.server.kafka.group.base.TopicIdPartition;
import io.castellan.server.kafka.shard.CoordinatorRecord;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** Converts share group state to and from Apache Kafka's {@code __consumer_offsets} records. */
final class ShareRecords {
  static final short MEMBER = 10;
  static final short EPOCH = 11;
  static final short TARGET_EPOCH = 12;
  static final short TARGET = 13;
  static final short CURRENT = 14;
  static final short STATES = 15;

  private ShareRecords() {}

  private static CoordinatorRecord ofGroup(short kind, String groupId, @Nullable Record value) {
    return RecordForm.record(kind, new ShareGroupRecord.GroupKey(groupId), 0, value);
  }

  private static CoordinatorRecord ofMember(
      short kind, String groupId, String memberId, @Nullable Record value) {
    return RecordForm.record(kind, new ShareGroupRecord.MemberKey(groupId, memberId), 0, value);
  }

  static CoordinatorRecord member(String groupId, String memberId, @Nullable MemberDetails row) {
    return ofMember(
        MEMBER,
        groupId,
        memberId,
        row == null
            ? null
            : new ShareGroupRecord.Member(
                row.rack(), row.clientId(), row.clientHost(), row.topics()));
  }

  static MemberDetails member(ShareGroupRecord.Member row) {
    return new MemberDetails(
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

  static CoordinatorRecord targetEpoch(String groupId, @Nullable TargetEpoch row) {
    return ofGroup(
        TARGET_EPOCH,
        groupId,
        row == null ? null : new ShareGroupRecord.TargetEpoch(row.epoch(), row.timeMs()));
  }

  static TargetEpoch targetEpoch(ShareGroupRecord.TargetEpoch row) {
    return new TargetEpoch(row.assignmentEpoch(), row.assignmentTimestamp());
  }

  static CoordinatorRecord target(
      String groupId, String memberId, @Nullable Set<TopicIdPartition> row) {
    return ofMember(
        TARGET, groupId, memberId, row == null ? null : new ShareGroupRecord.Target(stored(row)));
  }

  static Set<TopicIdPartition> target(ShareGroupRecord.Target row) {
    return partitions(row.topicPartitions());
  }

  static CoordinatorRecord current(
      String groupId, String memberId, @Nullable CurrentAssignment row) {
    return ofMember(
        CURRENT,
        groupId,
        memberId,
        row == null
            ? null
            : new ShareGroupRecord.Current(
                row.epoch(), row.previousEpoch(), (byte) 0, stored(row.has())));
  }

  static CurrentAssignment current(ShareGroupRecord.Current row) {
    return new CurrentAssignment(
        row.memberEpoch(), row.previousMemberEpoch(), partitions(row.assignedPartitions()));
  }

  /**
   * Serializes the state partition metadata. The record has no partition list for deleting topics,
   * so their partitions are stored with the initializing topics, which Apache Kafka also handles.
   */
  static CoordinatorRecord states(String groupId, @Nullable BegunTopics row) {
    if (row == null) {
      return ofGroup(STATES, groupId, null);
    }
    Map<Uuid, BegunTopics.Topic> unsettled = new TreeMap<>(row.beginning());
    unsettled.putAll(row.ending());
    return ofGroup(
        STATES,
        groupId,
        new ShareGroupRecord.States(
            named(unsettled),
            named(row.begun()),
            row.ending().entrySet().stream()
                .map(one -> new ShareGroupRecord.NamedTopic(one.getKey(), one.getValue().name()))
                .toList()));
  }

  static BegunTopics states(ShareGroupRecord.States row) {
    Map<Uuid, BegunTopics.Topic> beginning = topics(row.initializingTopics());
    Map<Uuid, BegunTopics.Topic> ending = new TreeMap<>();
    for (ShareGroupRecord.NamedTopic topic : row.deletingTopics()) {
      BegunTopics.Topic known = beginning.remove(topic.topicId());
      if (known != null) {
        ending.put(topic.topicId(), known);
      }
    }
    return new BegunTopics(beginning, topics(row.initializedTopics()), ending);
  }

  private static List<ShareGroupRecord.NamedPartitions> named(Map<Uuid, BegunTopics.Topic> topics) {
    return topics.entrySet().stream()
        .map(
            topic ->
                new ShareGroupRecord.NamedPartitions(
                    topic.getKey(),
                    topic.getValue().name(),
                    List.copyOf(topic.getValue().partitions())))
        .toList();
  }

  private static Map<Uuid, BegunTopics.Topic> topics(List<ShareGroupRecord.NamedPartitions> all) {
    Map<Uuid, BegunTopics.Topic> topics = new TreeMap<>();
    for (ShareGroupRecord.NamedPartitions topic : all) {
      topics.put(
          topic.topicId(),
          new BegunTopics.Topic(topic.topicName(), new TreeSet<>(topic.partitions())));
    }
    return topics;
  }

  private static List<ShareGroupRecord.TopicPartitions> stored(Set<TopicIdPartition> partitions) {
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
