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
 * What all turns of a group work on, and what they have in common: its epochs, and the assignment
 * of tasks. Owned by its group.
 *
 * <p>The group's epoch says that tasks may have to be assigned anew, the target's for which epoch
 * that was done last. They are apart while the first members wait for others, and within the
 * interval that keeps a large group from being assigned at every heartbeat.
 */
final class GroupCore {
  private static final Logger LOG = LoggerFactory.getLogger(GroupCore.class);

  /** After which time a member is let go again whose end could not be stored. */
  private static final int RETRY_MS = 1000;

  private static final String STANDBYS = "num.standby.replicas";
  private static final String RACK_TAGS = "rack.aware.assignment.tags";

  final String id;
  final StreamsTables rows;
  final LiveState live = new LiveState();
  final Planning planning;
  final Seating seating;
  private final Function<String, StreamsSettings> allSettings;

  /** Whether changes could not be stored since members were last looked at for that. */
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

  // ---- the group's epoch ----

  /**
   * Take the group to its next epoch if there is a reason: members, topics or settings that are not
   * what they were.
   */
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

  /** With which settings tasks are assigned, as they are stored. */
  private static List<KeyValue> configs(StreamsSettings settings) {
    List<KeyValue> configs = new ArrayList<>();
    configs.add(new KeyValue(STANDBYS, Integer.toString(settings.standbyReplicas())));
    if (!settings.rackTags().isEmpty()) {
      configs.add(new KeyValue(RACK_TAGS, String.join(",", settings.rackTags())));
    }
    return configs;
  }

  /**
   * A member is gone: what it had is for others. The last one leaves nothing to assign, and the
   * time from which on the group's offsets are kept.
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

  /** A static member is back under a new id, and goes on with what it had under the old one. */
  void succeed(String predecessor, String memberId) {
    rows.progress.put(memberId, rows.progressOf(predecessor).at(0, Seating.AWAY));
    rows.targets.put(memberId, rows.targetOf(predecessor));
    rows.progress.remove(predecessor);
    rows.targets.remove(predecessor);
    // Its time runs on: if this cannot be stored, it is a member again, and has what was left.
    live.forgetTasks(predecessor);
  }

  /** The last changes could not be stored; said by each turn of the batch. */
  void onUndone() {
    undone = true;
    live.assignNotBeforeMs = 0; // an assignment may be undone, too
  }

  /** Whoever was let go, and is a member again, may never be heard of: it has little time. */
  void retryUndone(long nowMs) {
    if (undone) {
      undone = false;
      rows.members
          .rows()
          .keySet()
          .forEach(memberId -> live.sessions.setIfNone(memberId, nowMs + RETRY_MS));
    }
  }

  // ---- the target ----

  /** Whether tasks are to be assigned for a later epoch than they were. */
  boolean isBehind() {
    return rows.group.get().epoch() > rows.targetEpoch.get().assignmentEpoch()
        && !rows.members.isEmpty();
  }

  /** Whether the first members still wait for others. */
  boolean isGathering(long nowMs) {
    return nowMs < live.gatheringUntilMs;
  }

  /** Assign, if there is a reason and it is time. */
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
      return; // topics have changed: every heartbeat is told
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

  /** Whoever counts on copies of state should know that some have no place to be. */
  private void sayWhetherCopiesLack(TopologyPlan plan, List<StickyAssignor.Candidate> members) {
    int wanted = settings().standbyReplicas();
    long processes = members.stream().map(StickyAssignor.Candidate::processId).distinct().count();
    if (plan.isReady()
        && wanted >= processes
        && plan.parts().stream().anyMatch(TopologyPlan.Part::isStateful)) {
      LOG.info(
          "fewer standby tasks than wanted, for lack of processes group={} wanted={} processes={}",
          id,
          wanted,
          processes);
    }
  }

  // ---- a member's progress ----

  /** Give a member that has begun to give up tasks its time for that. */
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

  /** Where the group stands, as clients know it. */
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
