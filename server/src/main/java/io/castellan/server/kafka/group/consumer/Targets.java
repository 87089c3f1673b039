package io.castellan.server.kafka.group.consumer;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.kafka.cluster.ClusterImage;
import io.castellan.server.kafka.cluster.TopicImage;
import io.castellan.server.kafka.group.assignor.Assignor;
import io.castellan.server.kafka.group.assignor.Subscriber;
import io.castellan.server.kafka.group.base.GroupEpoch;
import io.castellan.server.kafka.group.base.TargetEpoch;
import io.castellan.server.kafka.group.base.TopicIdPartition;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Bumps the group epoch when members or topic metadata change, and recomputes the target assignment
 * for it. Owned by its group.
 *
 * <p>An assignor run visits every member, and thousands may join within a second. It therefore runs
 * once per batch of operations, and again only after the configured interval, which defaults to one
 * millisecond per member. Members that join in between get a shortened heartbeat interval.
 */
final class Targets {
  /**
   * The upper bound of the default interval. Apache Kafka uses this interval for groups of any
   * size.
   */
  private static final int LONGEST_BY_SIZE_MS = 1000;

  /** How often a broker that has just started checks whether it has received topic metadata. */
  private static final int STARTING_MS = 100;

  private final String groupId;
  private final ConsumerTables tables;
  private final Surroundings around;
  private boolean changed;
  private @Nullable ClusterImage seen;
  private long notBeforeMs;

  Targets(String groupId, ConsumerTables tables, Surroundings around) {
    this.groupId = groupId;
    this.tables = tables;
    this.around = around;
  }

  /** Records that members or subscriptions changed, so the group epoch must be bumped. */
  void onChange() {
    changed = true;
  }

  /** Forces the next update to recheck the topic metadata, after a rollback. */
  void onUndone() {
    seen = null;
  }

  /** Bumps the group epoch if needed, and recomputes the target assignment if that is due. */
  void update(long nowMs) {
    if (!tables.epoch.isThere() && !tables.members.isEmpty()) {
      tables.epoch.put(ConsumerTables.FIRST_EPOCH);
      tables.targetEpoch.put(ConsumerTables.FIRST_TARGET);
    }
    ClusterImage image = around.cluster().get();
    // At least the offsets topic exists, so an empty image means that the broker has no metadata
    // yet. Assigning now would revoke all partitions.
    boolean knowsTopics = !image.topics().isEmpty();
    if (changed || (image != seen && knowsTopics)) {
      GroupEpoch epoch = tables.epoch.get();
      long hash = knowsTopics ? TopicsHash.of(tables.topics(), image) : epoch.topicsHash();
      if (changed || (hash != epoch.topicsHash() && !tables.members.isEmpty())) {
        tables.oldTopics.remove();
        tables.epoch.put(epoch.next(hash));
      }
      if (changed && tables.members.isEmpty()) {
        tables.targetEpoch.put(new TargetEpoch(tables.targetEpoch.get().epoch(), nowMs));
      }
      changed = false;
      seen = image;
    }
    if (isBehind() && nowMs >= notBeforeMs) {
      if (knowsTopics) {
        assign(image, nowMs);
      } else {
        notBeforeMs = nowMs + STARTING_MS;
      }
    }
  }

  /** Returns whether the target assignment of a non-empty group is older than the group epoch. */
  boolean isBehind() {
    return tables.epoch.get().epoch() > tables.targetEpoch.get().epoch()
        && !tables.members.isEmpty();
  }

  /** Returns the time at which {@link #update} must next be called. */
  long wakeAtMs() {
    return isBehind() ? notBeforeMs : Long.MAX_VALUE;
  }

  private void assign(ClusterImage image, long nowMs) {
    int memberCount = tables.members.rows().size();
    int intervalMs = around.rules().assignmentIntervalMs().applyAsInt(groupId);
    notBeforeMs =
        nowMs
            + (intervalMs == ConsumerRules.BY_SIZE
                ? Math.min(memberCount, LONGEST_BY_SIZE_MS)
                : intervalMs);
    Map<MemberMetadata, Set<Uuid>> readings = new HashMap<>();
    List<Subscriber> subscribers = new ArrayList<>(memberCount);
    Set<Uuid> topics = new HashSet<>();
    tables
        .members
        .rows()
        .forEach(
            (memberId, member) -> {
              Set<Uuid> reads =
                  readings.computeIfAbsent(reading(member), same -> topicsOf(member, image));
              topics.addAll(reads);
              subscribers.add(
                  new Subscriber(
                      memberId,
                      member.instanceId(),
                      member.rack(),
                      reads,
                      tables.target(memberId)));
            });
    Assignor assignor = around.rules().assignor(tables.roster.favouriteAssignor());
    if (assignor == null) {
      // the preferred assignor has been removed from the config
      assignor = around.rules().assignors().get(0);
    }
    assignor
        .assign(subscribers, TopicRacks.of(topics, image))
        .forEach((memberId, target) -> tables.targets.put(memberId, Set.copyOf(target)));
    tables.targetEpoch.put(new TargetEpoch(tables.epoch.get().epoch(), nowMs));
  }

  /**
   * Returns a key that holds only the member's subscription, so that equal subscriptions are
   * resolved once.
   */
  private static MemberMetadata reading(MemberMetadata member) {
    return new MemberMetadata(null, null, "", "", member.topics(), member.regex(), 0, null, null);
  }

  /** Returns the ids of the existing topics that a member subscribes to. */
  Set<Uuid> topicsOf(MemberMetadata member, ClusterImage image) {
    Set<Uuid> topics = new HashSet<>();
    member.topics().forEach(name -> addTopic(name, image, topics));
    FoundTopics found = member.regex().isEmpty() ? null : tables.regexes.get(member.regex());
    if (found != null) {
      found.topics().forEach(name -> addTopic(name, image, topics));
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
  Set<TopicIdPartition> targetOf(String memberId, MemberMetadata member) {
    Set<Uuid> reads = topicsOf(member, around.cluster().get());
    Set<TopicIdPartition> target = new HashSet<>();
    for (TopicIdPartition partition : tables.target(memberId)) {
      if (reads.contains(partition.topicId())) {
        target.add(partition);
      }
    }
    return target;
  }
}
