package io.castellan.server.kafka.group.share;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.group.base.MemberTimes;
import io.castellan.server.kafka.group.base.Turn;
import io.castellan.server.kafka.shard.Effects;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Handles a join or regular heartbeat of a share group member: updates its subscription and returns
 * its assignment.
 */
final class Heartbeat implements Turn {
  /** The shortened heartbeat interval for a member that is waiting for partitions. */
  private static final int HURRY_MS = 200;

  private final ShareGroup group;
  private final ShareHeartbeat request;
  private final Consumer<ShareHeartbeatResult> to;
  private @Nullable ShareHeartbeatResult refusal;

  Heartbeat(ShareGroup group, ShareHeartbeat request, Consumer<ShareHeartbeatResult> to) {
    this.group = group;
    this.request = request;
    this.to = to;
  }

  @Override
  public void change(long nowMs) {
    refusal = validate();
    if (refusal != null) {
      return;
    }
    ShareTables tables = group.tables;
    MemberDetails before = tables.members.get(request.memberId());
    List<String> topics = request.topics();
    MemberDetails after =
        new MemberDetails(
            request.rack() != null || before == null ? request.rack() : before.rack(),
            request.clientId(),
            request.clientHost(),
            topics != null
                ? List.copyOf(new TreeSet<>(topics))
                : before == null ? List.of() : before.topics());
    tables.members.put(request.memberId(), after);
    if (before == null || !before.topics().equals(after.topics())) {
      group.targets.onChange();
    }
  }

  private @Nullable ShareHeartbeatResult validate() {
    boolean known = group.tables.members.get(request.memberId()) != null;
    if (request.epoch() == 0) {
      return known || group.tables.members.rows().size() < group.rules.maxMembers()
          ? null
          : ShareHeartbeatResult.refused(
              ErrorCode.GROUP_MAX_SIZE_REACHED,
              "The share group has reached its maximum capacity of "
                  + group.rules.maxMembers()
                  + " members.");
    }
    if (!known) {
      return ShareGroup.unknown(request.memberId());
    }
    CurrentAssignment now = group.tables.current(request.memberId());
    return request.epoch() == now.epoch() || request.epoch() == now.previousEpoch()
        ? null
        : ShareHeartbeatResult.refused(
            ErrorCode.FENCED_MEMBER_EPOCH,
            "The share group member has a "
                + (request.epoch() > now.epoch() ? "greater" : "smaller")
                + " member epoch ("
                + request.epoch()
                + ") than the one known by the group coordinator ("
                + now.epoch()
                + "). The member must abandon all its partitions and rejoin.");
  }

  @Override
  public void answer(long nowMs, Effects answers) {
    if (refusal != null) {
      answers.answer(to, refusal);
      return;
    }
    ShareTables tables = group.tables;
    CurrentAssignment before = tables.current(request.memberId());
    CurrentAssignment after =
        before.step(tables.targetEpoch.get().epoch(), tables.target(request.memberId()));
    tables.currents.put(request.memberId(), after);
    MemberTimes times = group.times();
    group.sessions.set(request.memberId(), nowMs + times.sessionTimeoutMs());
    boolean tells =
        request.epoch() != after.epoch()
            || request.topics() != null
            || !before.has().equals(after.has());
    answers.answer(
        to,
        new ShareHeartbeatResult(
            ErrorCode.NONE,
            null,
            request.memberId(),
            after.epoch(),
            // Shorten the interval while share partitions are being initialized.
            group.isBeginning()
                ? Math.min(HURRY_MS, times.heartbeatIntervalMs())
                : times.heartbeatIntervalMs(),
            tells ? Set.copyOf(after.has()) : null));
    group.talk.tell(nowMs, answers);
  }

  @Override
  public void refuse(ErrorCode error, Effects out) {
    group.targets.onUndone();
    out.answer(to, ShareHeartbeatResult.refused(error, null));
  }
}
