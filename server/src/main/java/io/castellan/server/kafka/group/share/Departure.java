package io.castellan.server.kafka.group.share;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.group.base.Turn;
import io.castellan.server.kafka.shard.Effects;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Removes share group members that leave or whose session has expired. */
final class Departure implements Turn {
  /** The delay before retrying the removal of a member after the write failed. */
  private static final int RETRY_MS = 1000;

  private final ShareGroup group;
  private final List<String> memberIds;

  /** The response callback; null if the members are removed by a timeout. */
  private final @Nullable Consumer<ShareHeartbeatResult> to;

  private boolean unknown;
  private long decidedMs;

  Departure(ShareGroup group, List<String> memberIds, @Nullable Consumer<ShareHeartbeatResult> to) {
    this.group = group;
    this.memberIds = memberIds;
    this.to = to;
  }

  @Override
  public void change(long nowMs) {
    decidedMs = nowMs;
    for (String memberId : memberIds) {
      if (group.tables.members.get(memberId) == null) {
        unknown = true;
      } else if (to != null || !group.sessions.has(memberId)) {
        // An expired member that sent a heartbeat while this operation was queued is kept.
        group.sessions.clear(memberId);
        group.tables.removeMember(memberId);
        group.targets.onChange();
      }
    }
  }

  @Override
  public void answer(long nowMs, Effects answers) {
    if (to != null) {
      answers.answer(
          to,
          unknown
              ? ShareGroup.unknown(memberIds.get(0))
              : new ShareHeartbeatResult(ErrorCode.NONE, null, memberIds.get(0), -1, 0, null));
    }
    group.talk.tell(nowMs, answers);
  }

  @Override
  public void refuse(ErrorCode error, Effects out) {
    group.targets.onUndone();
    if (to != null) {
      out.answer(to, ShareHeartbeatResult.refused(error, null));
    }
    // The rollback restored the members, which may never send another heartbeat.
    memberIds.forEach(memberId -> group.sessions.setIfNone(memberId, decidedMs + RETRY_MS));
  }
}
