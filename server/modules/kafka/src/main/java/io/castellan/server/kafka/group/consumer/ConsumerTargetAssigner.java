package io.castellan.server.kafka.group.consumer;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.kafka.group.assignor.AssignorMemberSpec;
import io.castellan.server.kafka.group.assignor.ServerSideAssignor;
import io.castellan.server.kafka.group.common.GroupEpoch;
import io.castellan.server.kafka.group.common.ModernGroup;
import io.castellan.server.kafka.group.common.TargetAssignmentEpoch;
import io.castellan.server.kafka.group.common.TopicIdPartition;
import io.castellan.server.kafka.group.common.TopicMetadataHash;
import io.castellan.server.kafka.metadata.ClusterImage;
import io.castellan.server.kafka.metadata.TopicImage;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Bumps a consumer group's epoch when its members or topic metadata change, and recomputes the
 * target assignment. Owned by its group.
 *
 * <p>Computing an assignment visits every member, and thousands of members may join within a
 * second. The assignor therefore runs at most once per log write and once per assignment interval.
 * That interval defaults to one millisecond per member. Members that wait for the next run get a
 * shorter heartbeat interval.
 */
final class ConsumerTargetAssigner {
  /**
   * The upper limit of the default interval between two target assignment computations. The default
   * interval grows with the group size, whereas Apache Kafka always uses this value.
   */
  private static final int MAX_DEFAULT_INTERVAL_MS = 1000;

  /** How often a broker that has just started checks whether it has received topic metadata. */
  private static final int METADATA_RETRY_MS = 100;

  /** The heap of a partition in a target and a current assignment. */
  private static final int PARTITION_BYTES = 224;

  private final ConsumerGroup group;
  private boolean changed;
  private @Nullable ClusterImage lastImage;
  private long nextAssignmentMs;

  ConsumerTargetAssigner(ConsumerGroup group) {
    this.group = group;
  }

  /** Records that members or subscriptions changed, so the group epoch must be bumped. */
  void onChange() {
    changed = true;
  }

  /**
   * Makes the next target assignment update recheck the topic metadata. Called after a failed log
   * write was rolled back.
   */
  void onRollback() {
    lastImage = null;
  }

  /** Bumps the group epoch if needed, and recomputes the target assignment if that is due. */
  void update(long nowMs) {
    if (group.groupEpoch.isEmpty() && !group.isEmpty()) {
      // The first member has joined, so store the initial epochs.
      group.groupEpoch.put(group.groupEpoch.get());
      group.targetEpoch.put(new TargetAssignmentEpoch(group.epoch(), 0));
    }
    ClusterImage image = group.image();
    boolean hasMetadata = ModernGroup.hasMetadata(image);
    if (changed || (image != lastImage && hasMetadata)) {
      GroupEpoch epoch = group.groupEpoch.get();
      long hash =
          hasMetadata
              ? TopicMetadataHash.ofConsumer(group.subscribedTopics(), image)
              : epoch.topicsHash();
      if (changed || (hash != epoch.topicsHash() && !group.isEmpty())) {
        group.legacyPartitionMetadata.remove();
        group.groupEpoch.put(epoch.next(hash));
      }
      if (changed && group.isEmpty()) {
        group.targetEpoch.put(new TargetAssignmentEpoch(group.assignmentEpoch(), nowMs));
      }
      changed = false;
      // An empty group gets no heartbeats, and would keep an old image in memory.
      lastImage = group.isEmpty() ? null : image;
    }
    if (group.isAssignmentStale() && nowMs >= nextAssignmentMs) {
      if (hasMetadata) {
        assign(image, nowMs);
      } else {
        nextAssignmentMs = nowMs + METADATA_RETRY_MS;
      }
    }
  }

  /** Returns the time at which {@link #update} must next be called. */
  long wakeAtMs() {
    return group.isAssignmentStale() ? nextAssignmentMs : Long.MAX_VALUE;
  }

  private void assign(ClusterImage image, long nowMs) {
    int memberCount = group.size();
    int intervalMs = group.context.options().assignmentIntervalMs().applyAsInt(group.id());
    nextAssignmentMs =
        nowMs
            + (intervalMs == ConsumerGroupBrokerConfig.INTERVAL_BY_GROUP_SIZE
                ? Math.min(memberCount, MAX_DEFAULT_INTERVAL_MS)
                : intervalMs);
    Map<ConsumerGroupMember, Set<Uuid>> topicsBySubscription = new HashMap<>();
    List<AssignorMemberSpec> subscribers = new ArrayList<>(memberCount);
    Set<Uuid> topics = new HashSet<>();
    group
        .members
        .rows()
        .forEach((memberId, member) -> {
          Set<Uuid> subscribed =
              topicsBySubscription.computeIfAbsent(
                  subscriptionKey(member), same -> topicsOf(member, image));
          topics.addAll(subscribed);
          subscribers.add(
              new AssignorMemberSpec(
                  memberId,
                  member.instanceId(),
                  member.rack(),
                  subscribed,
                  group.target(memberId)));
        });
    if (!admitsAssignment(topics, image)) {
      nextAssignmentMs = nowMs + MAX_DEFAULT_INTERVAL_MS;
      return;
    }
    ServerSideAssignor assignor = group.context.options().assignor(group.index.preferredAssignor());
    if (assignor == null) {
      // The members' preferred assignor is no longer in the broker config, so use the default
      // assignor.
      assignor = group.context.options().assignors().get(0);
    }
    group.setTargetAssignment(
        assignor.assign(subscribers, PartitionRackLookup.of(topics, image)), nowMs);
  }

  /**
   * Returns a cache key that holds only the member's subscription, so that members with equal
   * subscriptions share one lookup of their topics.
   */
  private static ConsumerGroupMember subscriptionKey(ConsumerGroupMember member) {
    return new ConsumerGroupMember(
        null, null, "", "", member.topics(), member.regex(), 0, null, null);
  }

  /** Checks for room, because one new topic can enlarge the assignments of all groups. */
  private boolean admitsAssignment(Set<Uuid> topics, ClusterImage image) {
    long count = 0;
    for (Uuid id : topics) {
      TopicImage topic = image.topic(id);
      count += topic == null ? 0 : topic.partitions().size();
    }
    return group.admitsAssignment(count, PARTITION_BYTES);
  }

  /** Returns the ids of the existing topics that a member subscribes to. */
  Set<Uuid> topicsOf(ConsumerGroupMember member, ClusterImage image) {
    Set<Uuid> topics = new HashSet<>();
    member.topics().forEach(name -> addTopic(name, image, topics));
    ResolvedRegularExpression resolved =
        member.regex().isEmpty() ? null : group.resolvedRegexes.get(member.regex());
    if (resolved != null) {
      resolved.topics().forEach(name -> addTopic(name, image, topics));
    }
    return topics;
  }

  private static void addTopic(String name, ClusterImage image, Set<Uuid> topics) {
    TopicImage topic = image.topic(name);
    if (topic != null && !topic.id().isZero()) {
      topics.add(topic.id());
    }
  }

  /** Returns the member's target assignment, restricted to its current subscription. */
  Set<TopicIdPartition> targetOf(String memberId, ConsumerGroupMember member) {
    Set<Uuid> subscribed = topicsOf(member, group.image());
    Set<TopicIdPartition> target = new HashSet<>();
    for (TopicIdPartition partition : group.target(memberId)) {
      if (subscribed.contains(partition.topicId())) {
        target.add(partition);
      }
    }
    return target;
  }
}
