package io.castellan.server.kafka.group.share;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.kafka.cluster.ClusterImage;
import io.castellan.server.kafka.cluster.PartitionImage;
import io.castellan.server.kafka.cluster.TopicImage;
import io.castellan.server.kafka.group.base.GroupEpoch;
import io.castellan.server.kafka.group.base.TargetEpoch;
import io.castellan.server.kafka.group.base.TopicIdPartition;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Bumps a share group's epoch when members or topic metadata change, marks new partitions for
 * initialization, and assigns the initialized ones. Owned by its group.
 */
final class ShareTargets {
  private static final long FACTOR = 0x9E3779B97F4A7C15L;

  private final ShareTables tables;
  private final Supplier<ClusterImage> cluster;
  private boolean changed;
  private @Nullable ClusterImage seen;

  ShareTargets(ShareTables tables, Supplier<ClusterImage> cluster) {
    this.tables = tables;
    this.cluster = cluster;
  }

  /**
   * Records that members, subscriptions or initialized partitions changed, so the group epoch must
   * be bumped.
   */
  void onChange() {
    changed = true;
  }

  /** Forces the next update to recheck the topic metadata, after a rollback. */
  void onUndone() {
    seen = null;
  }

  /** Updates the group epoch and the target assignment. */
  void update(long nowMs) {
    ClusterImage image = cluster.get();
    // At least the offsets topic exists, so an empty image means that the broker has no metadata
    // yet. Assigning now would revoke all partitions.
    boolean knowsTopics = !image.topics().isEmpty();
    if (changed || (!image.equals(seen) && knowsTopics)) {
      Set<String> topics = tables.topics();
      beginWith(topics, image);
      GroupEpoch epoch = tables.epoch.get();
      long hash = knowsTopics ? hash(topics, image) : epoch.topicsHash();
      if (changed || (hash != epoch.topicsHash() && !tables.members.isEmpty())) {
        tables.epoch.put(epoch.next(hash));
      }
      changed = false;
      seen = image;
    }
    if (knowsTopics
        && tables.epoch.get().epoch() > tables.targetEpoch.get().epoch()
        && !tables.members.isEmpty()) {
      assign(image, nowMs);
    }
  }

  private void beginWith(Set<String> topics, ClusterImage image) {
    BegunTopics states = tables.states.get();
    BegunTopics after = states;
    for (String name : topics) {
      TopicImage topic = image.topic(name);
      if (topic == null || topic.id().isZero()) {
        continue;
      }
      Set<Integer> fresh = new TreeSet<>();
      for (PartitionImage partition : topic.partitions()) {
        int number = partition.partition();
        if (states.isFresh(topic.id(), number)) {
          fresh.add(number);
        }
      }
      if (!fresh.isEmpty()) {
        after = after.beginningWith(topic.id(), new BegunTopics.Topic(name, fresh));
      }
    }
    if (!after.equals(states)) {
      tables.states.put(after);
    }
  }

  private void assign(ClusterImage image, long nowMs) {
    Map<String, Set<Uuid>> readers = new HashMap<>();
    Set<TopicIdPartition> partitions = new HashSet<>();
    BegunTopics states = tables.states.get();
    tables
        .members
        .rows()
        .forEach(
            (memberId, member) -> {
              Set<Uuid> topics = new HashSet<>();
              for (String name : member.topics()) {
                TopicImage topic = image.topic(name);
                BegunTopics.Topic begun = topic == null ? null : states.begun().get(topic.id());
                if (topic != null && begun != null) {
                  topics.add(topic.id());
                  begun
                      .partitions()
                      .forEach(number -> partitions.add(new TopicIdPartition(topic.id(), number)));
                }
              }
              readers.put(memberId, topics);
            });
    Sharing.of(readers, tables.targets.rows(), partitions)
        .forEach((memberId, target) -> tables.targets.put(memberId, Set.copyOf(target)));
    tables.targetEpoch.put(new TargetEpoch(tables.epoch.get().epoch(), nowMs));
  }

  /** Returns a hash of the topic ids and partition counts, used to detect metadata changes. */
  private static long hash(Set<String> names, ClusterImage image) {
    long hash = 1;
    for (String name : names) {
      TopicImage topic = image.topic(name);
      if (topic != null) {
        hash = mix(hash, topic.id().mostSignificantBits());
        hash = mix(hash, topic.id().leastSignificantBits());
        hash = mix(hash, topic.partitions().size());
      }
    }
    return hash;
  }

  private static long mix(long hash, long value) {
    long mixed = (hash ^ value) * FACTOR;
    return mixed ^ (mixed >>> 32);
  }
}
