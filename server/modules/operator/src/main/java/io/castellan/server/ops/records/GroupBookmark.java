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

/**
 * Keeps a reader's positions as the committed offsets of a group, without joining it. The
 * coordinator accepts such commits only while the group has no members, so they cannot disturb a
 * running application.
 */
public final class GroupBookmark {
  private static final long INTERVAL_MS = 500;

  private final TopicTracker tracker;
  private final ClusterAdmin admin;
  private final String group;
  private final Map<PartitionId, OffsetCalls.GroupOffset> stored = new HashMap<>();
  private long savedMs;

  public GroupBookmark(TopicTracker tracker, String group) {
    this.tracker = tracker;
    this.admin = new ClusterAdmin(tracker.cluster(), 0);
    this.group = group;
  }

  /**
   * Returns the committed offsets, or else the given ones. It commits them, to fail before anything
   * is read if it may not.
   */
  public Map<PartitionId, Long> resume(Map<PartitionId, Long> defaults)
      throws InterruptedException {
    stored.putAll(
        tracker.retrying(
            () -> {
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
    defaults.forEach(
        (id, offset) ->
            offsets.put(id, stored.getOrDefault(id, new OffsetCalls.GroupOffset(offset, ""))));
    tracker
        .offsets(defaults.keySet(), TopicCalls.LATEST, false)
        .forEach(
            (id, end) -> {
              if (requireNonNull(offsets.get(id)).offset() > end) {
                throw OperationException.conflict(
                    "The offset of group "
                        + group
                        + " is beyond the end of "
                        + id
                        + ". Move it with castellan group seek.");
              }
            });
    commit(offsets);
    Map<PartitionId, Long> starts = new HashMap<>();
    offsets.forEach((id, at) -> starts.put(id, at.offset()));
    return starts;
  }

  public boolean isDue() {
    return Clock.SYSTEM.monotonicMs() - savedMs >= INTERVAL_MS;
  }

  /** Commits the positions that have changed. */
  public void save(Map<PartitionId, Long> positions) throws InterruptedException {
    Map<PartitionId, OffsetCalls.GroupOffset> changed = new HashMap<>();
    positions.forEach(
        (id, offset) -> {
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
    if (offsets.isEmpty()) {
      return;
    }
    stored.putAll(
        tracker.retrying(
            () -> {
              AdminError error =
                  AdminError.first(
                      admin.askCoordinator(
                          group, OffsetCalls.commit(group, offsets), AdminError::first));
              if (error.is(
                  ErrorCode.UNKNOWN_MEMBER_ID,
                  ErrorCode.ILLEGAL_GENERATION,
                  ErrorCode.REBALANCE_IN_PROGRESS)) {
                throw OperationException.conflict(
                    "Group " + group + " has members. Stop them, or use another group.");
              }
              error.check("commit the offsets of group " + group);
              return offsets;
            }));
  }
}
