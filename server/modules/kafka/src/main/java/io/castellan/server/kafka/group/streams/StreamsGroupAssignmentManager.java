package io.castellan.server.kafka.group.streams;

import io.castellan.kafka.protocol.message.StreamsGroupRecord.KeyValue;
import io.castellan.kafka.protocol.message.StreamsGroupRecord.Metadata;
import io.castellan.kafka.protocol.message.StreamsGroupRecord.TargetMetadata;
import io.castellan.kafka.protocol.message.StreamsGroupRecord.Topology;
import io.castellan.server.kafka.group.common.GroupStateWriteQueue;
import io.castellan.server.kafka.group.common.MemberTimeouts;
import io.castellan.server.kafka.group.common.ModernGroup;
import io.castellan.server.kafka.metadata.ClusterImage;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.function.Function;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Manages the epochs and the task assignment of a streams group. Owned by its group.
 *
 * <p>A group epoch greater than the assignment epoch means that tasks must be reassigned. The
 * reassignment waits for the initial rebalance delay and for the assignment interval. That interval
 * keeps a large group from being reassigned on every heartbeat.
 */
final class StreamsGroupAssignmentManager {
  private static final Logger log = LoggerFactory.getLogger(StreamsGroupAssignmentManager.class);

  private static final String NUM_STANDBY_REPLICAS_CONFIG = "num.standby.replicas";
  private static final String RACK_AWARE_TAGS_CONFIG = "rack.aware.assignment.tags";

  /** The heap of a task in a target and a current assignment, and in the index of owners. */
  private static final int TASK_BYTES = 400;

  final String id;
  final ModernGroup.ShardHandle shardHandle;
  final StreamsGroupPersistentState tables;
  final MemberTimeouts timeouts;
  final StreamsGroupTransientState transientState = new StreamsGroupTransientState();
  final ConfiguredStreamsTopologyCache topologyCache;
  final StreamsMemberValidator memberValidator;
  private final Function<String, EffectiveStreamsGroupConfig> optionsByGroup;

  /** The number of active tasks in the last target assignment. */
  private long assignedCount;

  StreamsGroupAssignmentManager(
      String id,
      GroupStateWriteQueue writeQueue,
      Function<String, EffectiveStreamsGroupConfig> optionsByGroup,
      Supplier<ClusterImage> cluster,
      ModernGroup.ShardHandle shardHandle) {
    this.shardHandle = shardHandle;
    this.id = id;
    this.tables = new StreamsGroupPersistentState(id, writeQueue);
    this.timeouts = new MemberTimeouts(tables.members);
    this.topologyCache = new ConfiguredStreamsTopologyCache(cluster);
    this.memberValidator = new StreamsMemberValidator(id, tables);
    this.optionsByGroup = optionsByGroup;
  }

  EffectiveStreamsGroupConfig options() {
    return optionsByGroup.apply(id);
  }

  // ---- group epoch ----

  /** Bumps the group epoch if the members, topic metadata or assignment configs have changed. */
  void maybeBumpGroupEpoch(
      ConfiguredTopology configuredTopology,
      EffectiveStreamsGroupConfig options,
      boolean membersChanged) {
    Metadata current = tables.group.get();
    Topology topology = tables.topology();
    int validatedTopologyEpoch =
        configuredTopology.isReady() && topology != null ? topology.epoch() : -1;
    List<KeyValue> configs = configs(options);
    if (membersChanged
        || current.metadataHash() != topologyCache.hash()
        || current.validatedTopologyEpoch() != validatedTopologyEpoch
        || !configs.equals(current.lastAssignmentConfigs())) {
      tables.group.put(
          new Metadata(
              current.epoch() + 1,
              topologyCache.hash(),
              validatedTopologyEpoch,
              configs,
              current.storedDescriptionTopologyEpoch(),
              current.failedDescriptionTopologyEpoch()));
    }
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
   * Removes a member and bumps the group epoch. When the last member leaves, there is nothing to
   * assign, and the time is recorded as the start of offset retention.
   */
  void removeMember(String memberId, long nowMs) {
    tables.removeMember(memberId);
    timeouts.cancelAll(memberId);
    transientState.clearOffsets(memberId);
    Metadata current = tables.group.get();
    tables.group.put(
        new Metadata(
            current.epoch() + 1,
            current.metadataHash(),
            current.validatedTopologyEpoch(),
            current.lastAssignmentConfigs(),
            current.storedDescriptionTopologyEpoch(),
            current.failedDescriptionTopologyEpoch()));
    if (tables.members.isEmpty()) {
      tables.targetEpoch.put(new TargetMetadata(current.epoch() + 1, nowMs));
      transientState.initialDelayEndMs = 0;
      transientState.nextAssignmentMs = 0;
      transientState.shutdownRequester = null;
    }
  }

  /** Moves a static member's current and target assignment to its new member id. */
  void replaceStaticMember(String oldMemberId, String memberId) {
    tables.currentAssignments.put(
        memberId,
        tables
            .currentAssignmentOf(oldMemberId)
            .withEpochs(0, StreamsMemberValidator.LEAVE_STATIC_MEMBER_EPOCH));
    tables.targetAssignments.put(memberId, tables.targetOf(oldMemberId));
    tables.currentAssignments.remove(oldMemberId);
    tables.targetAssignments.remove(oldMemberId);
    // Do not cancel the session timeout of the old member id: if the log write fails, the rollback
    // restores that member, and it must still expire.
    timeouts.cancelRebalanceTimeout(oldMemberId);
    transientState.clearOffsets(oldMemberId);
  }

  /**
   * Called when a failed log write is rolled back, once per operation in that write. Notifies the
   * member timeouts, and allows the next target assignment to be computed immediately.
   */
  void onRollback() {
    timeouts.onRollback();
    // The rollback may have undone a target assignment, so let the next one be computed without
    // waiting for the assignment interval.
    transientState.nextAssignmentMs = 0;
  }

  // ---- target assignment ----

  /** Returns whether the target assignment of a non-empty group is older than the group epoch. */
  boolean isAssignmentStale() {
    return tables.group.get().epoch() > tables.targetEpoch.get().assignmentEpoch()
        && !tables.members.isEmpty();
  }

  /** Returns whether the initial rebalance delay is still running. */
  boolean isInInitialDelay(long nowMs) {
    return nowMs < transientState.initialDelayEndMs;
  }

  /** Recomputes the target assignment if it is stale and an assignment is due. */
  void updateTargetAssignment(long nowMs) {
    Topology topology = tables.topology();
    if (topology == null
        || !isAssignmentStale()
        || isInInitialDelay(nowMs)
        || nowMs < transientState.nextAssignmentMs
        || !topologyCache.hasMetadata()) {
      return;
    }
    ConfiguredTopology configuredTopology;
    try {
      configuredTopology = topologyCache.get(topology);
    } catch (StreamsGroupException noLongerValid) {
      // The topology is no longer valid for the cluster's current topics. Skip the assignment; each
      // heartbeat response reports the error.
      return;
    }
    if (!admitsAssignment(configuredTopology)) {
      return;
    }
    List<String> tags = options().rackTags();
    List<StickyTaskAssignor.MemberSpec> members = new ArrayList<>();
    tables
        .members
        .rows()
        .forEach(
            (memberId, member) ->
                members.add(
                    new StickyTaskAssignor.MemberSpec(
                        memberId,
                        member.processId(),
                        tables.targetOf(memberId),
                        transientState.offsetsOf(memberId),
                        tagValues(tags, member.clientTags()))));
    Map<String, SortedMap<TaskId, StreamsTaskRole>> targets =
        StickyTaskAssignor.assign(
            members,
            configuredTopology.isReady() ? configuredTopology.subtopologies() : List.of(),
            options().standbyReplicas());
    targets.forEach(tables.targetAssignments::put);
    logIfTooFewStandbys(configuredTopology, members);
    tables.targetEpoch.put(new TargetMetadata(tables.group.get().epoch(), nowMs));
    transientState.nextAssignmentMs = nowMs + options().assignmentIntervalMs();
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
    long held =
        Math.max(
            assignedCount,
            tables.targetAssignments.rows().values().stream().mapToLong(Map::size).sum());
    boolean admitted = count <= held || shardHandle.admitsMembers((count - held) * TASK_BYTES);
    assignedCount = admitted ? count : held;
    return admitted;
  }

  private static List<String> tagValues(List<String> tags, List<KeyValue> clientTags) {
    Map<String, String> byTag = new HashMap<>();
    clientTags.forEach(tag -> byTag.put(tag.key(), tag.value()));
    return tags.stream().map(tag -> byTag.getOrDefault(tag, "")).toList();
  }

  /** Logs when there are too few processes to place all configured standby tasks. */
  private void logIfTooFewStandbys(
      ConfiguredTopology configuredTopology, List<StickyTaskAssignor.MemberSpec> members) {
    int standbyReplicas = options().standbyReplicas();
    long processes =
        members.stream().map(StickyTaskAssignor.MemberSpec::processId).distinct().count();
    if (configuredTopology.isReady()
        && standbyReplicas >= processes
        && configuredTopology.subtopologies().stream()
            .anyMatch(ConfiguredTopology.ConfiguredSubtopology::isStateful)) {
      log.info(
          "Streams group has too few processes to assign all standby tasks. Start more instances or"
              + " lower streams.num.standby.replicas group={} standbyReplicas={} processes={}",
          id,
          standbyReplicas,
          processes);
    }
  }

  // ---- group state ----

  /** Returns the group state as reported to clients. */
  String stateAsString() {
    if (tables.members.isEmpty()) {
      return "Empty";
    }
    Topology topology = tables.topology();
    if (topology == null || topology.epoch() != tables.group.get().validatedTopologyEpoch()) {
      return "NotReady";
    }
    if (isAssignmentStale()) {
      return "Assigning";
    }
    int epoch = tables.targetEpoch.get().assignmentEpoch();
    boolean reconciled =
        tables.members.rows().keySet().stream()
            .map(tables::currentAssignmentOf)
            .allMatch(
                current ->
                    current.state() == StreamsMemberReconciliationState.STABLE
                        && current.epoch() == epoch);
    return reconciled ? "Stable" : "Reconciling";
  }
}
