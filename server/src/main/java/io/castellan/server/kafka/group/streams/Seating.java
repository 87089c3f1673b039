package io.castellan.server.kafka.group.streams;

import io.castellan.kafka.protocol.ErrorCode;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Validates the member id, instance id and member epoch of a streams group heartbeat. Has no side
 * effects.
 */
final class Seating {
  /** The member epoch of a join request. */
  static final int JOINS = 0;

  /** The member epoch of a leave request. */
  static final int LEAVES = -1;

  /** The member epoch of a static member that leaves temporarily and keeps its tasks. */
  static final int AWAY = -2;

  /**
   * The member that a heartbeat comes from.
   *
   * @param predecessor the old member id of a static member that rejoins with a new id; otherwise
   *     null
   */
  record Seat(String memberId, @Nullable String predecessor) {}

  private final String groupId;
  private final StreamsTables rows;

  Seating(String groupId, StreamsTables rows) {
    this.groupId = groupId;
    this.rows = rows;
  }

  /**
   * Validates a join or regular heartbeat and identifies its member.
   *
   * @param owned the tasks that the member reports owning; null if not reported
   * @param maxSize the maximum group size
   */
  Seat find(
      String memberId,
      @Nullable String instanceId,
      int epoch,
      @Nullable Map<TaskId, Role> owned,
      int maxSize)
      throws Refusal {
    String holder = instanceId == null ? memberId : rows.memberOf(instanceId);
    if (epoch == JOINS) {
      return join(memberId, instanceId, holder, maxSize);
    }
    checkHolder(memberId, instanceId, holder);
    checkEpoch(memberId, epoch, owned);
    return new Seat(memberId, null);
  }

  /**
   * Validates a join. An existing member may rejoin, because it was fenced or its join response was
   * lost. It has given up its tasks and continues with its assignment (KAFKA-19233).
   */
  private Seat join(
      String memberId, @Nullable String instanceId, @Nullable String holder, int maxSize)
      throws Refusal {
    if (holder != null && !holder.equals(memberId)) {
      if (rows.progressOf(holder).epoch() != AWAY) {
        throw new Refusal(
            ErrorCode.UNRELEASED_INSTANCE_ID,
            String.format(
                "Static member %s with instance id %s cannot join the group because the instance id"
                    + " is owned by %s member.",
                memberId, instanceId, holder));
      }
      return new Seat(memberId, holder);
    }
    if (rows.members.get(memberId) == null && rows.members.rows().size() >= maxSize) {
      throw new Refusal(
          ErrorCode.GROUP_MAX_SIZE_REACHED,
          "The streams group has reached its maximum capacity of " + maxSize + " members.");
    }
    return new Seat(memberId, null);
  }

  /** Validates the identity of a member that leaves. */
  void checkLeaver(String memberId, @Nullable String instanceId) throws Refusal {
    checkHolder(memberId, instanceId, instanceId == null ? memberId : rows.memberOf(instanceId));
  }

  private void checkHolder(String memberId, @Nullable String instanceId, @Nullable String holder)
      throws Refusal {
    if (holder == null) {
      throw new Refusal(ErrorCode.UNKNOWN_MEMBER_ID, "Instance id " + instanceId + " is unknown.");
    }
    if (!holder.equals(memberId)) {
      throw new Refusal(
          ErrorCode.FENCED_INSTANCE_ID,
          String.format(
              "Static member %s with instance id %s was fenced by member %s.",
              memberId, instanceId, holder));
    }
    if (rows.members.get(memberId) == null) {
      throw new Refusal(
          ErrorCode.UNKNOWN_MEMBER_ID,
          String.format("Member %s is not a member of group %s.", memberId, groupId));
    }
  }

  /**
   * Accepts the current member epoch, or the previous one from a member that missed the last
   * response.
   */
  private void checkEpoch(String memberId, int epoch, @Nullable Map<TaskId, Role> owned)
      throws Refusal {
    Progress now = rows.progressOf(memberId);
    if (epoch > now.epoch()) {
      throw fenced("greater", epoch, now.epoch());
    }
    boolean hasOnlyItsOwn =
        owned != null
            && owned.entrySet().stream()
                .allMatch(
                    task -> {
                      Hold hold = now.held().get(task.getKey());
                      return hold != null && hold.role() == task.getValue();
                    });
    if (epoch < now.epoch() && (epoch != now.previousEpoch() || !hasOnlyItsOwn)) {
      throw fenced("smaller", epoch, now.epoch());
    }
  }

  private static Refusal fenced(String comparison, int received, int known) {
    return Refusal.fenced(
        String.format(
            "The streams group member has a %s member epoch (%d) than the one known by the group"
                + " coordinator (%d). The member must abandon all its partitions and rejoin.",
            comparison, received, known));
  }
}
