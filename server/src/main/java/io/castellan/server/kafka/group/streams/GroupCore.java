package io.castellan.server.kafka.group.streams;

import io.castellan.kafka.protocol.message.StreamsGroupRecord.KeyValue;
import io.castellan.kafka.protocol.message.StreamsGroupRecord.MemberMetadata;
import io.castellan.kafka.protocol.message.StreamsGroupRecord.Metadata;
import io.castellan.kafka.protocol.message.StreamsGroupRecord.TargetMetadata;
import io.castellan.kafka.protocol.message.StreamsGroupRecord.Topology;
import io.castellan.server.kafka.cluster.ClusterImage;
import io.castellan.server.kafka.group.base.Journal;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The state and logic shared by all operations of a streams group: its epochs and its task
 * assignment. Owned by its group.
 *
 * <p>A group epoch greater than the assignment epoch means that tasks must be reassigned. The two
 * differ during the initial rebalance delay and during the assignment interval, which keeps a large
 * group from being reassigned on every heartbeat.
 */
final class GroupCore {
  private static final Logger LOG = LoggerFactory.getLogger(GroupCore.class);

  /** The delay before retrying the removal of a member after the write failed. */
  private static final int RETRY_MS = 1000;

  private static final String STANDBYS = "num.standby.replicas";
  private static final String RACK_TAGS = "rack.aware.assignment.tags";

  final String id;
  final StreamsTables rows;
  final LiveState live = new LiveState();
  final Planning planning;
  final Seating seating;
  private final Function<String, StreamsSettings> allSettings;

  /** Whether a write was rolled back since the member sessions were last checked. */
  private boolean undone;

  GroupCore(
      String id,
      Journal journal,
      Function<String, StreamsSettings> allSettings,
      Supplier<ClusterImage> cluster) {
    this.id = id;
    this.rows = new StreamsTables(id, journal);
    this.planning = new Planning(cluster);
    this.seating = new Seating(id, rows);
    this.allSettings = allSettings;
  }

  StreamsSettings settings() {
    return allSettings.apply(id);
  }

  // ---- group epoch ----

  /** Bumps the group epoch if the members, topic metadata or assignment configs have changed. */
  void advance(TopologyPlan plan, StreamsSettings settings, boolean membersChanged) {
    Metadata now = rows.group.get();
    Topology topology = rows.topology();
    int validated = plan.isReady() && topology != null ? topology.epoch() : -1;
    List<KeyValue> configs = configs(settings);
    if (membersChanged
        || now.metadataHash() != planning.hash()
        || now.validatedTopologyEpoch() != validated
        || !configs.equals(now.lastAssignmentConfigs())) {
      rows.group.put(
          new Metadata(
              now.epoch() + 1,
              planning.hash(),
              validated,
              configs,
              now.storedDescriptionTopologyEpoch(),
              now.failedDescriptionTopologyEpoch()));
    }
  }

  /** Returns the assignment configs in their stored form. */
  private static List<KeyValue> configs(StreamsSettings settings) {
    List<KeyValue> configs = new ArrayList<>();
    configs.add(new KeyValue(STANDBYS, Integer.toString(settings.standbyReplicas())));
    if (!settings.rackTags().isEmpty()) {
      configs.add(new KeyValue(RACK_TAGS, String.join(",", settings.rackTags())));
    }
    return configs;
  }

  /**
   * Removes a member and bumps the group epoch. When the last member leaves, there is nothing to
   * assign, and the time is recorded as the start of offset retention.
   */
  void remove(String memberId, long nowMs) {
    rows.removeMember(memberId);
    live.forget(memberId);
    Metadata now = rows.group.get();
    rows.group.put(
        new Metadata(
            now.epoch() + 1,
            now.metadataHash(),
            now.validatedTopologyEpoch(),
            now.lastAssignmentConfigs(),
            now.storedDescriptionTopologyEpoch(),
            now.failedDescriptionTopologyEpoch()));
    if (rows.members.isEmpty()) {
      rows.targetEpoch.put(new TargetMetadata(now.epoch() + 1, nowMs));
      live.gatheringUntilMs = 0;
      live.assignNotBeforeMs = 0;
      live.shutdownRequester = null;
    }
  }

  /** Moves a static member's current and target assignment to its new member id. */
  void succeed(String predecessor, String memberId) {
    rows.progress.put(memberId, rows.progressOf(predecessor).at(0, Seating.AWAY));
    rows.targets.put(memberId, rows.targetOf(predecessor));
    rows.progress.remove(predecessor);
    rows.targets.remove(predecessor);
    // Keep the old id's session running, because a failed write would restore that member.
    live.forgetTasks(predecessor);
  }

  /** Called by each operation of a batch whose write failed and was rolled back. */
  void onUndone() {
    undone = true;
    live.assignNotBeforeMs = 0; // an assignment may have been rolled back too
  }

  /**
   * Gives members restored by a rollback a short session, because they may never send another
   * heartbeat.
   */
  void retryUndone(long nowMs) {
    if (undone) {
      undone = false;
      rows.members
          .rows()
          .keySet()
          .forEach(memberId -> live.sessions.setIfNone(memberId, nowMs + RETRY_MS));
    }
  }

  // ---- target assignment ----

  /** Returns whether the target assignment of a non-empty group is older than the group epoch. */
  boolean isBehind() {
    return rows.group.get().epoch() > rows.targetEpoch.get().assignmentEpoch()
        && !rows.members.isEmpty();
  }

  /** Returns whether the initial rebalance delay is still running. */
  boolean isGathering(long nowMs) {
    return nowMs < live.gatheringUntilMs;
  }

  /** Recomputes the target assignment if it is stale and an assignment is due. */
  void assign(long nowMs) {
    Topology topology = rows.topology();
    if (topology == null
        || !isBehind()
        || isGathering(nowMs)
        || nowMs < live.assignNotBeforeMs
        || !planning.knowsTopics()) {
      return;
    }
    TopologyPlan plan;
    try {
      plan = planning.of(topology);
    } catch (Refusal noLongerValid) {
      return; // the topics changed; each heartbeat reports the error
    }
    List<String> tags = settings().rackTags();
    List<StickyAssignor.Candidate> members = new ArrayList<>();
    rows.members
        .rows()
        .forEach(
            (memberId, member) ->
                members.add(
                    new StickyAssignor.Candidate(
                        memberId,
                        member.processId(),
                        rows.targetOf(memberId),
                        live.offsetsOf(memberId),
                        values(tags, member.clientTags()))));
    Map<String, SortedMap<TaskId, Role>> targets =
        StickyAssignor.assign(
            members, plan.isReady() ? plan.parts() : List.of(), settings().standbyReplicas());
    targets.forEach(rows.targets::put);
    sayWhetherCopiesLack(plan, members);
    rows.targetEpoch.put(new TargetMetadata(rows.group.get().epoch(), nowMs));
    live.assignNotBeforeMs = nowMs + settings().assignmentIntervalMs();
  }

  private static List<String> values(List<String> tags, List<KeyValue> clientTags) {
    Map<String, String> byTag = new HashMap<>();
    clientTags.forEach(tag -> byTag.put(tag.key(), tag.value()));
    return tags.stream().map(tag -> byTag.getOrDefault(tag, "")).toList();
  }

  /** Logs when there are too few processes to place all configured standby tasks. */
  private void sayWhetherCopiesLack(TopologyPlan plan, List<StickyAssignor.Candidate> members) {
    int wanted = settings().standbyReplicas();
    long processes = members.stream().map(StickyAssignor.Candidate::processId).distinct().count();
    if (plan.isReady()
        && wanted >= processes
        && plan.parts().stream().anyMatch(TopologyPlan.Part::isStateful)) {
      LOG.info(
          "Streams group has too few processes to assign all standby tasks. Start more instances or"
              + " lower streams.num.standby.replicas group={} standbyReplicas={} processes={}",
          id,
          wanted,
          processes);
    }
  }

  // ---- member reconciliation ----

  /** Starts the rebalance timeout of a member that must revoke tasks, or cancels it otherwise. */
  void timeRevocation(
      String memberId,
      MemberMetadata member,
      @Nullable Progress before,
      Progress after,
      long nowMs) {
    if (after.state() != MemberState.UNREVOKED_TASKS) {
      live.revocations.clear(memberId);
    } else if (!after.equals(before)) {
      live.revocations.set(memberId, nowMs + member.rebalanceTimeoutMs());
    } else {
      // Its deadline may have passed while this heartbeat was queued.
      live.revocations.setIfNone(memberId, nowMs + member.rebalanceTimeoutMs());
    }
  }

  /** Returns the group state as reported to clients. */
  String stateText() {
    if (rows.members.isEmpty()) {
      return "Empty";
    }
    Topology topology = rows.topology();
    if (topology == null || topology.epoch() != rows.group.get().validatedTopologyEpoch()) {
      return "NotReady";
    }
    if (isBehind()) {
      return "Assigning";
    }
    int epoch = rows.targetEpoch.get().assignmentEpoch();
    boolean settled =
        rows.members.rows().keySet().stream()
            .map(rows::progressOf)
            .allMatch(now -> now.state() == MemberState.STABLE && now.epoch() == epoch);
    return settled ? "Stable" : "Reconciling";
  }
}
