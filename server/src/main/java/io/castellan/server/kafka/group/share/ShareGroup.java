package io.castellan.server.kafka.group.share;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.kafka.group.base.CommitCheck;
import io.castellan.server.kafka.group.base.Committer;
import io.castellan.server.kafka.group.base.Deadlines;
import io.castellan.server.kafka.group.base.GroupKind;
import io.castellan.server.kafka.group.base.Journal;
import io.castellan.server.kafka.group.base.MemberTimes;
import io.castellan.server.kafka.group.base.ModernGroup;
import io.castellan.server.kafka.group.base.TopicIdPartition;
import io.castellan.server.kafka.shard.CoordinatorRecord;
import io.castellan.server.kafka.shard.Effects;
import io.netty.buffer.ByteBuf;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** A share group (KIP-932). Owned by its shard's lane. */
public final class ShareGroup implements ModernGroup {
  final ShareTables tables;
  final ShareTargets targets;
  final ShareRules rules;
  final Deadlines sessions = new Deadlines();

  final StateTalk talk;

  private final String id;
  private final Journal journal;

  /** Creates an empty group. */
  public ShareGroup(String id, ShareRules rules, Seat seat) {
    this.id = id;
    this.rules = rules;
    this.talk = new StateTalk(this, rules.states());
    this.journal =
        new Journal(
            this::assign,
            (nowMs, out) -> {
              settle(nowMs, out);
              seat.rearm();
            });
    this.tables = new ShareTables(id, journal);
    this.targets = new ShareTargets(tables, rules.cluster());
  }

  private void settle(long nowMs, Effects out) {
    if (journal.isSettled()) {
      talk.settle(nowMs, out);
    }
  }

  private void assign(long nowMs) {
    targets.update(nowMs);
  }

  /** Handles a ShareGroupHeartbeat request. Responds once its changes are committed. */
  public void heartbeat(
      ShareHeartbeat request, Consumer<ShareHeartbeatResult> answer, long nowMs, Effects out) {
    if (request.epoch() < 0) {
      journal.take(new Departure(this, List.of(request.memberId()), answer), nowMs, out);
      return;
    }
    if (tables.members.get(request.memberId()) != null) {
      // Renew the session now, so that a slow log write cannot expire the member.
      sessions.set(request.memberId(), nowMs + times().sessionTimeoutMs());
    }
    journal.take(new Heartbeat(this, request, answer), nowMs, out);
  }

  static ShareHeartbeatResult unknown(String memberId) {
    return ShareHeartbeatResult.refused(
        ErrorCode.UNKNOWN_MEMBER_ID, "Member " + memberId + " is not a member of the group.");
  }

  MemberTimes times() {
    return rules.times().of(id);
  }

  // ---- share partition state ----

  /**
   * Returns whether some partitions cannot be assigned yet because their state is being
   * initialized.
   */
  boolean isBeginning() {
    return !tables.states.get().beginning().isEmpty();
  }

  /** Returns the group epoch, which increases with every change of members or subscriptions. */
  public int epoch() {
    return tables.epoch.get().epoch();
  }

  /** Called when the share coordinators have initialized partitions; see {@link GroupStates}. */
  public void onBegun(Set<TopicIdPartition> partitions, long nowMs, Effects out) {
    if (talk.onBegun(partitions)) {
      changeStates(states -> states.begunWith(partitions), false, error -> {}, nowMs, out);
    }
  }

  /**
   * Called when the share coordinators have deleted the state of partitions; see {@link
   * GroupStates}.
   */
  public void onEnded(Set<TopicIdPartition> partitions, long nowMs, Effects out) {
    if (talk.onEnded(partitions)) {
      changeStates(states -> states.endedWith(partitions), false, error -> {}, nowMs, out);
    }
    settle(nowMs, out);
  }

  /** Starts deleting the share partition state of the deleted topics. */
  @Override
  public void onTopicsGone(Set<Uuid> topics, long nowMs, Effects out) {
    BegunTopics expected = tables.states.get();
    if (!expected.endingWith(topics::contains).equals(expected)) {
      changeStates(states -> states.endingWith(topics::contains), false, error -> {}, nowMs, out);
    }
  }

  /**
   * Deletes the share partition state before the group. Otherwise, if that deletion failed, a new
   * group with the same id would inherit the old progress.
   */
  @Override
  public void release(Effects.Committed then, long nowMs, Effects out) {
    talk.onReleased(then);
    if (!tables.states.get().isNothing()) {
      changeStates(states -> states.endingWith(topic -> true), true, error -> {}, nowMs, out);
    }
    settle(nowMs, out);
  }

  private interface Change {
    BegunTopics of(BegunTopics before);
  }

  private void changeStates(
      Change change, boolean onlyEmpty, Consumer<ErrorCode> answer, long nowMs, Effects out) {
    journal.take(
        new StateChange(
            this,
            () -> {
              if (onlyEmpty && !isEmpty()) {
                return ErrorCode.NON_EMPTY_GROUP;
              }
              tables.states.put(change.of(tables.states.get()));
              return ErrorCode.NONE;
            },
            answer),
        nowMs,
        out);
  }

  /** Returns the initialized partitions by topic id. */
  public Map<Uuid, Set<Integer>> begun() {
    Map<Uuid, Set<Integer>> begun = new TreeMap<>();
    tables.states.get().begun().forEach((id, topic) -> begun.put(id, topic.partitions()));
    return begun;
  }

  /**
   * Bumps the group epoch for an AlterShareGroupOffsets request. The caller uses it as the state
   * epoch to reinitialize the share partitions.
   *
   * @param answer receives {@code NONE} and the epoch, or {@code NON_EMPTY_GROUP}
   */
  public void renew(BiConsumer<ErrorCode, Integer> answer, long nowMs, Effects out) {
    changeStates(
        states -> states,
        true,
        error -> answer.accept(error, tables.epoch.get().epoch()),
        nowMs,
        out);
  }

  /**
   * Records partitions that were initialized by an AlterShareGroupOffsets request.
   *
   * @param name the topic name
   * @param answer receives {@code NONE} once the change is committed
   */
  public void remember(
      Uuid topicId,
      String name,
      Set<Integer> partitions,
      Consumer<ErrorCode> answer,
      long nowMs,
      Effects out) {
    changeStates(
        states -> states.with(topicId, new BegunTopics.Topic(name, partitions)),
        false,
        answer,
        nowMs,
        out);
  }

  /**
   * Removes topics from the group's metadata for a DeleteShareGroupOffsets request. The caller
   * deletes their state afterwards.
   *
   * @param answer receives {@code NONE} once the change is committed, or {@code NON_EMPTY_GROUP}
   */
  public void forget(Set<Uuid> topics, Consumer<ErrorCode> answer, long nowMs, Effects out) {
    changeStates(
        states -> {
          BegunTopics rest = states;
          for (Uuid topic : topics) {
            rest = rest.without(topic);
          }
          return rest;
        },
        true,
        answer,
        nowMs,
        out);
  }

  /** Returns the group's description for ShareGroupDescribe. */
  public ShareDescription describe() {
    return ShareDescription.of(tables, stateText());
  }

  // ---- Group interface ----

  @Override
  public String id() {
    return id;
  }

  @Override
  public GroupKind kind() {
    return GroupKind.SHARE;
  }

  @Override
  public String protocolType() {
    return "share";
  }

  @Override
  public String stateText() {
    return tables.members.isEmpty() ? "Empty" : "Stable";
  }

  @Override
  public boolean isEmpty() {
    return tables.members.isEmpty();
  }

  /**
   * Also returns true while the group has share partition state, so that an empty group is kept
   * until an admin deletes it.
   */
  @Override
  public boolean expectsMembers() {
    return !journal.isSettled() || !tables.states.get().isNothing();
  }

  @Override
  public Set<String> subscribedTopics() {
    return tables.topics();
  }

  @Override
  public Retention retention() {
    // any offsets are left over from an earlier group of another type
    return (topic, commitTimeMs) -> commitTimeMs;
  }

  @Override
  public CommitCheck checkCommit(Committer by, long nowMs) {
    return CommitCheck.all(ErrorCode.GROUP_ID_NOT_FOUND);
  }

  @Override
  public ErrorCode checkFetch(@Nullable String memberId, int memberEpoch) {
    return ErrorCode.GROUP_ID_NOT_FOUND;
  }

  // ---- persistence ----

  @Override
  public void load(short keyVersion, String name, @Nullable ByteBuf value) {
    tables.load(keyVersion, name, value);
  }

  @Override
  public void replace(List<CoordinatorRecord> tombstones) {
    journal.precede(tombstones);
  }

  @Override
  public boolean isStored() {
    return !tables.isEmpty();
  }

  @Override
  public void onLoaded(long nowMs, Effects out) {
    tables
        .members
        .rows()
        .keySet()
        .forEach(memberId -> sessions.set(memberId, nowMs + times().sessionTimeoutMs()));
  }

  @Override
  public List<CoordinatorRecord> tombstones() {
    return journal.tombstones(tables.tombstones());
  }

  // ---- timers ----

  @Override
  public long wakeAtMs() {
    return Math.min(sessions.wakeAtMs(), talkAtMs());
  }

  /**
   * Returns when the next share coordinator request is due. None is sent during a write, whose
   * completion reschedules the timer.
   */
  private long talkAtMs() {
    return journal.isSettled() ? talk.wakeAtMs() : Long.MAX_VALUE;
  }

  @Override
  public void onTime(long nowMs, Effects out) {
    List<String> silent = sessions.takeDue(nowMs);
    if (!silent.isEmpty() || talkAtMs() <= nowMs) {
      journal.take(new Departure(this, silent, null), nowMs, out);
    }
  }

  @Override
  public void abandon(ErrorCode error, long nowMs, Effects out) {
    journal.close(error, out);
    talk.release(error, nowMs, out);
  }
}
