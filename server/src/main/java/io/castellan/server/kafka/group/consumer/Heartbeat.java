package io.castellan.server.kafka.group.consumer;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.group.base.MemberTimes;
import io.castellan.server.kafka.group.base.Turn;
import io.castellan.server.kafka.shard.Effects;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Handles a join or regular heartbeat of a consumer group member: updates its subscription,
 * reconciles it and returns its assignment.
 */
final class Heartbeat implements Turn {
  /**
   * The lower bound of the shortened heartbeat interval for a member that is waiting for
   * partitions.
   */
  private static final int HURRY_MS = 200;

  private final ConsumerGroup group;
  private final ConsumerTables tables;
  private final HeartbeatRequest request;
  private final Consumer<HeartbeatResult> to;
  private @Nullable HeartbeatResult refusal;
  private boolean rereads;

  Heartbeat(ConsumerGroup group, HeartbeatRequest request, Consumer<HeartbeatResult> to) {
    this.group = group;
    this.tables = group.tables;
    this.request = request;
    this.to = to;
  }

  @Override
  public void change(long nowMs) {
    String regex = request.regex();
    refusal = group.admission.refuse(request);
    if (refusal == null && regex != null) {
      refusal = group.regexes.refuse(regex);
    }
    if (refusal != null) {
      return;
    }
    String memberId = request.memberId();
    if (request.instanceId() != null) {
      String holder = tables.roster.memberOf(request.instanceId());
      if (holder != null && !holder.equals(memberId)) {
        group.takePlace(holder, memberId);
      }
    }
    if (isAway()) { // the static member rejoins with the same member id
      tables.currents.put(memberId, tables.current(memberId).at(0));
    }
    MemberMetadata before = tables.members.get(memberId);
    MemberMetadata after = merged(before);
    String favourite = tables.roster.favouriteAssignor();
    tables.members.put(memberId, after);
    rereads = !after.readsAs(before);
    if (rereads || !Objects.equals(favourite, tables.roster.favouriteAssignor())) {
      group.targets.onChange();
    }
    group.regexes.update(request.visible(), nowMs);
  }

  private boolean isAway() {
    return tables.current(request.memberId()).epoch() == CurrentAssignment.AWAY;
  }

  /** Merges the request into the member's metadata. Omitted fields keep their values. */
  private MemberMetadata merged(@Nullable MemberMetadata before) {
    List<String> topics = request.topics();
    String regex = request.regex();
    return new MemberMetadata(
        request.instanceId() != null || before == null ? request.instanceId() : before.instanceId(),
        request.rack() != null || before == null ? request.rack() : before.rack(),
        request.clientId(),
        request.clientHost(),
        topics != null
            ? List.copyOf(new TreeSet<>(topics))
            : before == null ? List.of() : before.topics(),
        regex != null ? regex : before == null ? "" : before.regex(),
        request.rebalanceTimeoutMs() != -1 || before == null
            ? request.rebalanceTimeoutMs()
            : before.rebalanceTimeoutMs(),
        request.assignor() != null || before == null ? request.assignor() : before.assignor(),
        null);
  }

  @Override
  public void answer(long nowMs, Effects answers) {
    MemberMetadata member = tables.members.get(request.memberId());
    // A later operation in the batch may have removed the member; reconciling would restore it.
    if (refusal != null || member == null || isAway()) {
      answers.answer(to, refusal != null ? refusal : Admission.unknown(request.memberId()));
      return;
    }
    CurrentAssignment before = tables.current(request.memberId());
    CurrentAssignment after = group.step(request.memberId(), member, request.owned(), rereads);
    MemberTimes times = group.times();
    group.patience.heardOf(request.memberId(), nowMs + times.sessionTimeoutMs());
    group.patience.stepped(request.memberId(), before, after, nowMs + member.rebalanceTimeoutMs());
    boolean tells =
        request.epoch() == 0
            || request.isFull()
            || !before.has().keySet().equals(after.has().keySet());
    answers.answer(
        to,
        new HeartbeatResult(
            ErrorCode.NONE,
            null,
            request.memberId(),
            after.epoch(),
            intervalMs(after, times),
            tells ? Set.copyOf(after.has().keySet()) : null));
  }

  /**
   * Returns the heartbeat interval. It is shortened while the member waits for unreleased
   * partitions or a new target assignment; otherwise each rebalance step would take a full
   * interval. The shortened interval is at least one millisecond per member, which limits waiting
   * members to about 1,000 heartbeats per second in total.
   */
  private int intervalMs(CurrentAssignment after, MemberTimes times) {
    boolean waits =
        after.state() == MemberState.WAITING || group.targets.isBehind() || group.regexes.isBusy();
    return waits
        ? Math.min(times.heartbeatIntervalMs(), Math.max(HURRY_MS, tables.members.rows().size()))
        : times.heartbeatIntervalMs();
  }

  @Override
  public void refuse(ErrorCode error, Effects out) {
    group.onUndone();
    out.answer(to, HeartbeatResult.refused(error, null));
  }
}
