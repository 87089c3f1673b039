package io.castellan.server.kafka.group.share;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.kafka.group.common.GroupEpoch;
import io.castellan.server.kafka.group.common.ModernGroup;
import io.castellan.server.kafka.group.common.TopicIdPartition;
import io.castellan.server.kafka.group.common.TopicMetadataHash;
import io.castellan.server.kafka.metadata.ClusterImage;
import io.castellan.server.kafka.metadata.PartitionImage;
import io.castellan.server.kafka.metadata.TopicImage;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Bumps a share group's epoch when members or topic metadata change, marks new partitions for
 * initialization, and assigns the initialized ones. Owned by its group.
 */
final class ShareTargetAssigner {
  /** The heap of a partition in the state metadata and the assignments. */
  private static final int PARTITION_BYTES = 280;

  private final ShareGroup group;
  private boolean changed;
  private @Nullable ClusterImage lastImage;

  ShareTargetAssigner(ShareGroup group) {
    this.group = group;
  }

  /**
   * Notes that the group epoch must be bumped, after a change to the members, their subscriptions
   * or the initialized share partitions.
   */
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

  /** Updates the group epoch and the target assignment. */
  void update(long nowMs) {
    ClusterImage image = group.image();
    boolean hasMetadata = ModernGroup.hasMetadata(image);
    if (changed || (!image.equals(lastImage) && hasMetadata)) {
      Set<String> topics = group.subscribedTopics();
      boolean initialized = initializeNewPartitions(topics, image);
      GroupEpoch epoch = group.groupEpoch.get();
      long hash = hasMetadata ? TopicMetadataHash.ofShare(topics, image) : epoch.topicsHash();
      // New partitions cannot be assigned yet. The end of their initialization bumps the epoch.
      if (changed || (hash != epoch.topicsHash() && !group.isEmpty() && !group.isInitializing())) {
        group.bumpEpoch(hash);
      }
      changed = false;
      // An empty group gets no heartbeats, and would keep an old image in memory.
      lastImage = initialized && !topics.isEmpty() ? image : null;
    }
    if (hasMetadata && group.isAssignmentStale() && isDue(nowMs)) {
      assign(image, nowMs);
    }
  }

  /** A postponed assignment needs no timer, because members learn of it only by a heartbeat. */
  private boolean isDue(long nowMs) {
    long lastMs = group.targetEpoch.get().timeMs();
    // The previous coordinator's clock may have been ahead.
    return lastMs == 0
        || lastMs > nowMs
        || nowMs - lastMs >= group.context.assignmentIntervalMs().applyAsInt(group.id());
  }

  /** Returns false if there was no room for the partitions, so that they must be tried again. */
  private boolean initializeNewPartitions(Set<String> topics, ClusterImage image) {
    ShareStatePartitionMetadata stateMetadata = group.stateMetadata.get();
    ShareStatePartitionMetadata after = stateMetadata;
    long newCount = 0;
    for (String name : topics) {
      TopicImage topic = image.topic(name);
      if (topic == null || topic.id().isZero()) {
        continue;
      }
      Set<Integer> newPartitions = new TreeSet<>();
      for (PartitionImage partition : topic.partitions()) {
        int number = partition.partition();
        if (stateMetadata.needsInitialization(topic.id(), number)) {
          newPartitions.add(number);
        }
      }
      if (!newPartitions.isEmpty()) {
        newCount += newPartitions.size();
        after =
            after.withInitializing(
                topic.id(), new ShareStatePartitionMetadata.TopicPartitions(name, newPartitions));
      }
    }
    if (newCount > 0 && !group.shardHandle.admitsMembers(newCount * PARTITION_BYTES)) {
      return false;
    }
    if (!after.equals(stateMetadata)) {
      group.stateMetadata.put(after);
    }
    return true;
  }

  private void assign(ClusterImage image, long nowMs) {
    Map<String, Set<Uuid>> subscriptions = new HashMap<>();
    Set<TopicIdPartition> partitions = new HashSet<>();
    ShareStatePartitionMetadata stateMetadata = group.stateMetadata.get();
    group
        .members
        .rows()
        .forEach((memberId, member) -> {
          Set<Uuid> topics = new HashSet<>();
          for (String name : member.topics()) {
            TopicImage topic = image.topic(name);
            ShareStatePartitionMetadata.TopicPartitions initialized =
                topic == null ? null : stateMetadata.initialized().get(topic.id());
            if (topic != null && initialized != null) {
              topics.add(topic.id());
              initialized
                  .partitions()
                  .forEach(number -> partitions.add(new TopicIdPartition(topic.id(), number)));
            }
          }
          subscriptions.put(memberId, topics);
        });
    group.setTargetAssignment(
        SimpleShareAssignor.computeAssignment(
            subscriptions, group.targetAssignments.rows(), partitions),
        nowMs);
  }
}
