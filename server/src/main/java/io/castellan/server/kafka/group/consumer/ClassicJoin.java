package io.castellan.server.kafka.group.consumer;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.ConsumerProtocol;
import io.castellan.server.kafka.group.base.Turn;
import io.castellan.server.kafka.group.classic.JoinRequest;
import io.castellan.server.kafka.group.classic.JoinResult;
import io.castellan.server.kafka.shard.Effects;
import java.util.List;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Handles a JoinGroup request to a consumer group. The response does not wait for other members. It
 * makes the member a follower, which then gets its assignment with SyncGroup.
 */
final class ClassicJoin implements Turn {
  private final ConsumerGroup group;
  private final ConsumerTables tables;
  private final JoinRequest request;

  /** The member's id; newly generated if the request had none. */
  private final String memberId;

  private final ConsumerProtocol.Subscription subscription;
  private final Consumer<JoinResult> to;
  private ErrorCode refusal = ErrorCode.NONE;
  private boolean rereads;

  ClassicJoin(
      ConsumerGroup group,
      JoinRequest request,
      String memberId,
      ConsumerProtocol.Subscription subscription,
      Consumer<JoinResult> to) {
    this.group = group;
    this.tables = group.tables;
    this.request = request;
    this.memberId = memberId;
    this.subscription = subscription;
    this.to = to;
  }

  @Override
  public void change(long nowMs) {
    String instanceId = request.instanceId();
    String holder = instanceId == null ? null : tables.roster.memberOf(instanceId);
    refusal = check(holder);
    if (refusal != ErrorCode.NONE) {
      return;
    }
    if (holder != null && !holder.equals(memberId)) {
      group.takePlace(holder, memberId);
    }
    MemberMetadata before = tables.members.get(memberId);
    MemberMetadata after =
        new MemberMetadata(
            instanceId,
            subscription.rackId(),
            request.clientId(),
            request.clientHost(),
            List.copyOf(new TreeSet<>(subscription.topics())),
            "",
            request.rebalanceTimeoutMs(),
            null,
            new MemberMetadata.Classic(request.sessionTimeoutMs(), request.protocols()));
    tables.members.put(memberId, after);
    rereads = !after.readsAs(before);
    if (rereads) {
      group.targets.onChange();
    }
  }

  private ErrorCode check(@Nullable String holder) {
    if (!group.admission.takesClassicMembers() || !group.classics.canSpeakWith(request)) {
      return ErrorCode.INCONSISTENT_GROUP_PROTOCOL;
    }
    if (holder != null && !request.memberId().isEmpty() && !holder.equals(memberId)) {
      return ErrorCode.FENCED_INSTANCE_ID;
    }
    boolean isNew = holder == null && tables.members.get(memberId) == null;
    return isNew && group.admission.refuseNewcomer() != null
        ? ErrorCode.GROUP_MAX_SIZE_REACHED
        : ErrorCode.NONE;
  }

  @Override
  public void answer(long nowMs, Effects answers) {
    MemberMetadata member = tables.members.get(memberId);
    if (refusal != ErrorCode.NONE || member == null) {
      answers.answer(
          to,
          JoinResult.refused(
              refusal == ErrorCode.NONE ? ErrorCode.UNKNOWN_MEMBER_ID : refusal,
              request.memberId()));
      return;
    }
    CurrentAssignment after =
        group.step(
            memberId,
            member,
            EmbeddedProtocol.byId(subscription.ownedPartitions(), group.image()),
            rereads);
    group.patience.heardOf(memberId, nowMs + request.sessionTimeoutMs());
    // deadline for its SyncGroup
    group.patience.expect(memberId, nowMs + request.rebalanceTimeoutMs());
    answers.answer(
        to,
        new JoinResult(
            ErrorCode.NONE,
            after.epoch(),
            group.protocolType(),
            request.protocols().get(0).name(),
            "",
            memberId,
            false,
            List.of()));
  }

  @Override
  public void refuse(ErrorCode error, Effects out) {
    group.onUndone();
    out.answer(to, JoinResult.refused(error, request.memberId()));
  }
}
