package io.castellan.server.kafka.group.consumer;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.cluster.ClusterImage;
import io.castellan.server.kafka.group.base.CommitCheck;
import io.castellan.server.kafka.group.base.Committer;
import io.castellan.server.kafka.group.base.Group;
import io.castellan.server.kafka.group.base.GroupKind;
import io.castellan.server.kafka.group.base.Journal;
import io.castellan.server.kafka.group.base.MemberTimes;
import io.castellan.server.kafka.group.base.ModernGroup;
import io.castellan.server.kafka.group.base.TopicIdPartition;
import io.castellan.server.kafka.group.base.Turn;
import io.castellan.server.kafka.shard.CoordinatorRecord;
import io.castellan.server.kafka.shard.Effects;
import io.netty.buffer.ByteBuf;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A consumer group (KIP-848). Owned by its shard's lane.
 *
 * <p>Invariants: a partition has at most one owner; no response exposes state that is not committed
 * to the log; member epoch &lt;= assignment epoch &lt;= group epoch.
 */
public final class ConsumerGroup implements ModernGroup {
  final ConsumerTables tables;
  final Admission admission;
  final Targets targets;
  final Regexes regexes;
  final Patience patience;

  final ClassicMembers classics;

  private final String id;
  private final Surroundings around;
  private final Journal journal;
  private final Migration migration;
  private final OffsetRules offsets;

  /** Whether a write was rolled back since the member timeouts were last checked. */
  private boolean undone;

  /** Creates an empty group. */
  public ConsumerGroup(String id, Surroundings around, Seat seat) {
    this.id = id;
    this.around = around;
    this.journal =
        new Journal(
            this::assign,
            (nowMs, out) -> {
              onWritten(nowMs, out);
              seat.rearm();
            });
    this.tables = new ConsumerTables(id, journal);
    this.admission = new Admission(tables, around.rules());
    this.targets = new Targets(id, tables, around);
    this.regexes = new Regexes(id, tables, targets, around);
    this.patience = new Patience();
    this.classics = new ClassicMembers(this);
    this.migration = new Migration(this, around, journal, seat);
    this.offsets = new OffsetRules(tables, around.cluster());
  }

  private void onWritten(long nowMs, Effects out) {
    if (undone) { // the rollback restored removed members, which need a timeout again
      undone = false;
      tables.members.rows().keySet().forEach(memberId -> patience.retry(memberId, nowMs));
    }
    if (journal.isSettled()) {
      migration.goBackIfAlone(out);
    }
  }

  private void assign(long nowMs) {
    regexes.prune();
    targets.update(nowMs);
  }

  /** Handles a ConsumerGroupHeartbeat request. Responds once its changes are committed. */
  public void heartbeat(
      HeartbeatRequest request, Consumer<HeartbeatResult> answer, long nowMs, Effects out) {
    if (request.epoch() < 0) {
      journal.take(new Departure(this, request, answer), nowMs, out);
      return;
    }
    if (tables.members.get(request.memberId()) != null) {
      // Renew the session now, so that a slow log write cannot expire the member.
      patience.heardOf(request.memberId(), nowMs + times().sessionTimeoutMs());
    }
    journal.take(new Heartbeat(this, request, answer), nowMs, out);
  }

  /** Applies the result of {@link TopicSearch#search}. */
  public void onTopicsFound(Map<String, List<String>> topicsByRegex, long nowMs, Effects out) {
    journal.take(regexes.found(topicsByRegex), nowMs, out);
  }

  /**
   * Describes the group's committed state.
   *
   * @param refused called instead if the coordinator cannot describe the group
   */
  public void describe(
      Consumer<Description> answer, Consumer<ErrorCode> refused, long nowMs, Effects out) {
    journal.take(
        new Turn() {
          @Override
          public void answer(long laterMs, Effects answers) {
            String assignor = tables.roster.favouriteAssignor();
            answers.answer(
                answer,
                Description.of(
                    tables,
                    stateText(),
                    assignor == null ? around.rules().assignors().get(0).name() : assignor));
          }

          @Override
          public void refuse(ErrorCode error, Effects refusals) {
            refusals.answer(refused, error);
          }
        },
        nowMs,
        out);
  }

  /** Returns the entry point for requests from classic protocol members. */
  public ClassicMembers classics() {
    return classics;
  }

  // ---- used by operations ----

  void take(Turn turn, long nowMs, Effects out) {
    journal.take(turn, nowMs, out);
  }

  ClusterImage image() {
    return around.cluster().get();
  }

  /** Moves a static member's metadata and assignment to its new member id. */
  void takePlace(String previous, String memberId) {
    MemberMetadata metadata = tables.members.get(previous);
    if (metadata != null) {
      CurrentAssignment current = tables.current(previous);
      Set<TopicIdPartition> target = tables.target(previous);
      patience.forget(previous);
      tables.removeMember(previous);
      tables.members.put(memberId, metadata);
      tables.targets.put(memberId, target);
      tables.currents.put(memberId, current.at(0));
    }
  }

  /** Advances a member by one reconciliation step and returns its new assignment. */
  CurrentAssignment step(
      String memberId,
      MemberMetadata member,
      @Nullable Set<TopicIdPartition> owned,
      boolean rereads) {
    Reconciliation reconciliation =
        new Reconciliation(
            tables.targetEpoch.get().epoch(),
            () -> targets.targetOf(memberId, member),
            owned,
            partition -> tables.roster.isFree(partition, memberId));
    CurrentAssignment after = reconciliation.step(tables.current(memberId), rereads);
    tables.currents.put(memberId, after);
    return after;
  }

  void remove(String memberId) {
    patience.forget(memberId);
    tables.removeMember(memberId);
    targets.onChange();
  }

  /** Called by each operation of a batch whose write failed and was rolled back. */
  void onUndone() {
    targets.onUndone();
    undone = true;
  }

  MemberTimes times() {
    return around.times().of(id);
  }

  /** Returns whether the log matches the in-memory state; see {@link Journal#isCertain}. */
  boolean isCertain() {
    return journal.isCertain();
  }

  // ---- Group interface ----

  @Override
  public String id() {
    return id;
  }

  @Override
  public GroupKind kind() {
    return GroupKind.CONSUMER;
  }

  @Override
  public String protocolType() {
    return "consumer";
  }

  @Override
  public String stateText() {
    if (tables.members.isEmpty()) {
      return "Empty";
    }
    if (targets.isBehind()) {
      return "Assigning";
    }
    int epoch = tables.targetEpoch.get().epoch();
    for (String memberId : tables.members.rows().keySet()) {
      CurrentAssignment current = tables.current(memberId);
      if (current.state() != MemberState.STABLE || current.epoch() != epoch) {
        return "Reconciling";
      }
    }
    return "Stable";
  }

  @Override
  public boolean isEmpty() {
    return tables.members.isEmpty();
  }

  @Override
  public boolean expectsMembers() {
    return !journal.isSettled();
  }

  @Override
  public Set<String> subscribedTopics() {
    return tables.topics();
  }

  /**
   * Returns the retention rule. For an empty group, retention starts when the last member left, as
   * in a classic group. Apache Kafka starts it at the commit, which immediately expires old offsets
   * of a group that pauses.
   */
  @Override
  public Retention retention() {
    if (isEmpty()) {
      long emptySinceMs = tables.targetEpoch.get().timeMs();
      return (topic, commitTimeMs) -> Math.max(emptySinceMs, commitTimeMs);
    }
    Set<String> inUse = tables.topics();
    return (topic, commitTimeMs) -> inUse.contains(topic) ? -1 : commitTimeMs;
  }

  @Override
  public CommitCheck checkCommit(Committer by, long nowMs) {
    return offsets.checkCommit(by);
  }

  @Override
  public ErrorCode checkFetch(@Nullable String memberId, int memberEpoch) {
    return offsets.checkFetch(memberId, memberEpoch);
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
  public boolean adopt(Group before, long nowMs, Effects out) {
    return migration.adopt(before, nowMs, out);
  }

  @Override
  public boolean isStored() {
    return !tables.isEmpty();
  }

  @Override
  public void onLoaded(long nowMs, Effects out) {
    startSessions(nowMs);
  }

  /**
   * Starts a full session timeout for every member, and the rebalance timeout for members with
   * unrevoked partitions.
   */
  void startSessions(long nowMs) {
    tables
        .members
        .rows()
        .forEach(
            (memberId, member) -> {
              MemberMetadata.Classic classic = member.classic();
              patience.heardOf(
                  memberId,
                  nowMs
                      + (classic == null
                          ? times().sessionTimeoutMs()
                          : classic.sessionTimeoutMs()));
              patience.stepped(
                  memberId,
                  CurrentAssignment.NONE,
                  tables.current(memberId),
                  nowMs + member.rebalanceTimeoutMs());
            });
  }

  @Override
  public List<CoordinatorRecord> tombstones() {
    return journal.tombstones(tables.tombstones());
  }

  // ---- timers ----

  @Override
  public long wakeAtMs() {
    // The assignment timer is not needed during a write, whose completion reschedules it.
    return Math.min(patience.wakeAtMs(), journal.isSettled() ? targets.wakeAtMs() : Long.MAX_VALUE);
  }

  @Override
  public void onTime(long nowMs, Effects out) {
    List<String> due = patience.takeDue(nowMs);
    if (!due.isEmpty() || targets.wakeAtMs() <= nowMs) {
      journal.take(new Expiry(this, due), nowMs, out);
    }
  }

  @Override
  public void abandon(ErrorCode error, long nowMs, Effects out) {
    journal.close(error, out);
  }
}
