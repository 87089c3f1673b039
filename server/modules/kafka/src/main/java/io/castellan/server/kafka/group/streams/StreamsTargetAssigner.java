package io.castellan.server.kafka.group.streams;

import io.castellan.kafka.protocol.message.StreamsGroupRecord.KeyValue;
import io.castellan.kafka.protocol.message.StreamsGroupRecord.Metadata;
import io.castellan.kafka.protocol.message.StreamsGroupRecord.Topology;
import io.castellan.server.kafka.group.common.ModernGroup;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Manages the epochs and the task assignment of a streams group. Owned by its group.
 *
 * <p>A group epoch greater than the assignment epoch means that tasks must be reassigned. The
 * reassignment waits for the initial rebalance delay and for the assignment interval. That interval
 * keeps a large group from being reassigned on every heartbeat.
 */
final class StreamsTargetAssigner {
  private static final Logger log = LoggerFactory.getLogger(StreamsTargetAssigner.class);
  private static final String NUM_STANDBY_REPLICAS_CONFIG = "num.standby.replicas";
  private static final String RACK_AWARE_TAGS_CONFIG = "rack.aware.assignment.tags";

  /** The heap of a task in a target and a current assignment, and in the index of owners. */
  private static final int TASK_BYTES = 400;

  private final StreamsGroup group;

  /** The end of the initial rebalance delay; 0 if it is not running. */
  private long initialDelayEndMs;

  /**
   * The earliest time of the next task assignment. It is not derived from the stored assignment
   * timestamp, which may come from a broker whose clock is hours ahead.
   */
  private long nextAssignmentMs;

  StreamsTargetAssigner(StreamsGroup group) {
    this.group = group;
  }

  // ---- group epoch ----

  /** Bumps the group epoch if the members, topic metadata or assignment configs have changed. */
  void maybeBumpGroupEpoch(
      ConfiguredTopology configuredTopology,
      EffectiveStreamsGroupConfig options,
      boolean membersChanged) {
    Metadata current = group.metadata.get();
    Topology topology = group.topology();
    int validatedTopologyEpoch =
        configuredTopology.isReady() && topology != null ? topology.epoch() : -1;
    List<KeyValue> configs = configs(options);
    if (membersChanged
        || current.metadataHash() != group.topologyCache.hash()
        || current.validatedTopologyEpoch() != validatedTopologyEpoch
        || !configs.equals(current.lastAssignmentConfigs())) {
      bumpGroupEpoch(group.topologyCache.hash(), validatedTopologyEpoch, configs);
    }
  }

  private void bumpGroupEpoch(
      long topicsHash, int validatedTopologyEpoch, @Nullable List<KeyValue> configs) {
    Metadata current = group.metadata.get();
    group.metadata.put(
        new Metadata(
            current.epoch() + 1,
            topicsHash,
            validatedTopologyEpoch,
            configs,
            current.storedDescriptionTopologyEpoch(),
            current.failedDescriptionTopologyEpoch()));
  }

  /**
   * Returns the configs that affect task assignment, as the key-value pairs stored in the group's
   * log record.
   */
  private static List<KeyValue> configs(EffectiveStreamsGroupConfig options) {
    List<KeyValue> configs = new ArrayList<>();
    configs.add(
        new KeyValue(NUM_STANDBY_REPLICAS_CONFIG, Integer.toString(options.standbyReplicas())));
    if (!options.rackTags().isEmpty()) {
      configs.add(new KeyValue(RACK_AWARE_TAGS_CONFIG, String.join(",", options.rackTags())));
    }
    return configs;
  }

  /**
   * Bumps the group epoch. When the last member leaves, there is nothing to assign, and the time is
   * recorded as the start of offset retention.
   */
  void onMemberRemoved(long nowMs) {
    Metadata current = group.metadata.get();
    bumpGroupEpoch(
        current.metadataHash(), current.validatedTopologyEpoch(), current.lastAssignmentConfigs());
    if (group.isEmpty()) {
      group.setTargetAssignment(Map.of(), nowMs);
      initialDelayEndMs = 0;
      nextAssignmentMs = 0;
    }
  }

  // ---- target assignment ----

  void onRollback() {
    // The rollback may have undone a target assignment, so let the next one be computed without
    // waiting for the assignment interval.
    nextAssignmentMs = 0;
  }

  void startInitialDelay(long endMs) {
    initialDelayEndMs = endMs;
  }

  boolean isInInitialDelay(long nowMs) {
    return nowMs < initialDelayEndMs;
  }

  long wakeAtMs() {
    return initialDelayEndMs > 0 ? initialDelayEndMs : Long.MAX_VALUE;
  }

  /** Ends the initial rebalance delay if its time has come, and returns whether it did. */
  boolean endInitialDelay(long nowMs) {
    boolean ended = wakeAtMs() <= nowMs;
    if (ended) {
      initialDelayEndMs = 0;
    }
    return ended;
  }

  /** Recomputes the target assignment if it is stale and an assignment is due. */
  void update(long nowMs) {
    if (!group.isAssignmentStale()
        || isInInitialDelay(nowMs)
        || nowMs < nextAssignmentMs
        || !ModernGroup.hasMetadata(group.image())) {
      return;
    }
    // If the topology is no longer valid, skip the assignment; each heartbeat response reports the
    // error.
    ConfiguredTopology configuredTopology = group.configuredTopology();
    if (configuredTopology == null || !admitsAssignment(configuredTopology)) {
      return;
    }
    List<String> tags = group.options().rackTags();
    List<StickyTaskAssignor.MemberSpec> members = new ArrayList<>();
    group
        .members
        .rows()
        .forEach((memberId, member) ->
            members.add(
                new StickyTaskAssignor.MemberSpec(
                    memberId,
                    member.processId(),
                    AssignedTask.roles(group.target(memberId)),
                    group.transientState.offsetsOf(memberId),
                    tagValues(tags, member.clientTags()))));
    Map<String, Set<AssignedTask>> targets = new HashMap<>();
    StickyTaskAssignor.assign(
            members,
            configuredTopology.isReady() ? configuredTopology.subtopologies() : List.of(),
            group.options().standbyReplicas())
        .forEach((memberId, roles) -> targets.put(memberId, AssignedTask.setOf(roles)));
    group.setTargetAssignment(targets, nowMs);
    logIfTooFewStandbys(configuredTopology, members);
    nextAssignmentMs = nowMs + group.options().assignmentIntervalMs();
  }

  /**
   * Checks for room, because a small topology can have a task for every partition many times over.
   */
  private boolean admitsAssignment(ConfiguredTopology topology) {
    long count =
        topology.isReady()
            ? topology.subtopologies().stream()
                .mapToLong(ConfiguredTopology.ConfiguredSubtopology::taskCount)
                .sum()
            : 0;
    return group.admitsAssignment(count, TASK_BYTES);
  }

  private static List<String> tagValues(List<String> tags, List<KeyValue> clientTags) {
    Map<String, String> byTag = new HashMap<>();
    clientTags.forEach(tag -> byTag.put(tag.key(), tag.value()));
    return tags.stream().map(tag -> byTag.getOrDefault(tag, "")).toList();
  }

  /** Logs when there are too few processes to place all configured standby tasks. */
  private void logIfTooFewStandbys(
      ConfiguredTopology configuredTopology, List<StickyTaskAssignor.MemberSpec> members) {
    int standbyReplicas = group.options().standbyReplicas();
    long processes =
        members.stream().map(StickyTaskAssignor.MemberSpec::processId).distinct().count();
    if (configuredTopology.isReady()
        && standbyReplicas >= processes
        && configuredTopology.subtopologies().stream()
            .anyMatch(ConfiguredTopology.ConfiguredSubtopology::isStateful)) {
      log.info(
          "Streams group has too few processes to assign all standby tasks. Start more instances or"
              + " lower streams.num.standby.replicas group={} standbyReplicas={} processes={}",
          group.id(),
          standbyReplicas,
          processes);
    }
  }
}
