package io.castellan.server.ops.records;

import static java.util.Objects.requireNonNull;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.failure.OperationException;
import io.castellan.server.kafkaclient.PartitionId;
import io.castellan.server.kafkaclient.TopicCalls;
import io.castellan.server.kafkaclient.admin.AdminError;
import io.castellan.server.kafkaclient.admin.ClusterAdmin;
import io.castellan.server.kafkaclient.admin.OffsetCalls;
import io.castellan.server.lane.Clock;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a reader's positions as the committed offsets of a group. The coordinator accepts the
 * commits of a reader that has not joined only while the group has no members, so they cannot
 * disturb a running application.
 */
public final class GroupBookmark {
  private static final long INTERVAL_MS = 500;

  private final TopicTracker tracker;
  private final ClusterAdmin admin;
  private final String group;
  private final Map<PartitionId, OffsetCalls.GroupOffset> stored = new HashMap<>();
  private final GroupSession.@Nullable Generation member;

  private long savedMs;
  private boolean resumed;
  private boolean refused;

  /** Takes the generation in which the reader is a member, or null if it is none. */
  public GroupBookmark(
      TopicTracker tracker, String group, GroupSession.@Nullable Generation member) {
    this.member = member;
    this.tracker = tracker;
    this.admin = new ClusterAdmin(tracker.cluster(), 0);
    this.group = group;
  }

  /**
   * Returns the committed offsets, or else the given ones.
   *
   * @param commits whether to commit them, which also fails before anything is read if it may not
   */
  public Map<PartitionId, Long> resume(Map<PartitionId, Long> defaults, boolean commits)
      throws InterruptedException {
    stored.putAll(
        tracker.retrying(() -> {
          var fetched =
              admin.askCoordinator(
                  group, OffsetCalls.fetch(group), OffsetCalls.FetchedOffsets::error);
          fetched
              .error()
              .or(AdminError.first(fetched.failures()))
              .check("read the offsets of group " + group);
          return fetched.offsets();
        }));
    Map<PartitionId, OffsetCalls.GroupOffset> offsets = new HashMap<>();
    defaults.forEach((id, offset) ->
        offsets.put(id, stored.getOrDefault(id, new OffsetCalls.GroupOffset(offset, ""))));
    tracker
        .offsets(defaults.keySet(), TopicCalls.LATEST, false)
        .forEach((id, end) -> {
          if (requireNonNull(offsets.get(id)).offset() > end) {
            throw OperationException.conflict(
                "The offset of group "
                    + group
                    + " is beyond the end of "
                    + id
                    + ". Move it with castellan group seek.");
          }
        });
    resumed = defaults.keySet().stream().anyMatch(stored::containsKey);
    if (commits) {
      commit(offsets);
    }
    Map<PartitionId, Long> starts = new HashMap<>();
    offsets.forEach((id, at) -> starts.put(id, at.offset()));
    stored.putAll(offsets);
    return starts;
  }

  /** Returns whether a committed offset has taken the place of a given one. */
  public boolean hasResumed() {
    return resumed;
  }

  /** Returns whether the member had lost its partitions before it could commit. */
  public boolean wasRefused() {
    return refused;
  }

  public boolean isDue() {
    return Clock.SYSTEM.monotonicMs() - savedMs >= INTERVAL_MS;
  }

  /** Commits the positions that have changed. */
  public void save(Map<PartitionId, Long> positions) throws InterruptedException {
    Map<PartitionId, OffsetCalls.GroupOffset> changed = new HashMap<>();
    positions.forEach((id, offset) -> {
      var old = stored.get(id);
      if (old == null || old.offset() != offset) {
        changed.put(id, new OffsetCalls.GroupOffset(offset, ""));
      }
    });
    commit(changed);
  }

  private void commit(Map<PartitionId, OffsetCalls.GroupOffset> offsets)
      throws InterruptedException {
    savedMs = Clock.SYSTEM.monotonicMs();
    if (offsets.isEmpty() || refused) {
      return;
    }
    var call =
        member == null
            ? OffsetCalls.commit(group, offsets)
            : OffsetCalls.commit(group, member.id, member.memberId, offsets);
    stored.putAll(
        tracker.retrying(() -> {
          AdminError error = AdminError.first(admin.askCoordinator(group, call, AdminError::first));
          if (error.is(
              ErrorCode.UNKNOWN_MEMBER_ID,
              ErrorCode.ILLEGAL_GENERATION,
              ErrorCode.REBALANCE_IN_PROGRESS)) {
            onRefusal();
            return Map.of();
          }
          error.check("commit the offsets of group " + group);
          return offsets;
        }));
  }

  private void onRefusal() {
    if (member == null) {
      throw OperationException.conflict(
          "Group "
              + group
              + " has members. Stop them, use another group, or add --join to share its partitions with them.");
    }
    refused = true;
    member.end();
    tracker.notice(
        "Group "
            + group
            + " has rebalanced without this member, so the last records that it printed will be read again.");
  }
}
