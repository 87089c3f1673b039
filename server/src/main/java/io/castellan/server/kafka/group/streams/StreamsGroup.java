package io.castellan.server.kafka.group.streams;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.StreamsGroupRecord.Subtopology;
import io.castellan.kafka.protocol.message.StreamsGroupRecord.Topology;
import io.castellan.server.kafka.cluster.ClusterImage;
import io.castellan.server.kafka.group.base.CommitCheck;
import io.castellan.server.kafka.group.base.Committer;
import io.castellan.server.kafka.group.base.GroupKind;
import io.castellan.server.kafka.group.base.Journal;
import io.castellan.server.kafka.group.base.ModernGroup;
import io.castellan.server.kafka.shard.CoordinatorRecord;
import io.castellan.server.kafka.shard.Effects;
import io.netty.buffer.ByteBuf;
import java.lang.annotation.Retention;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A streams group (KIP-1071): the members of one Kafka Streams application, whose tasks the
 * coordinator assigns. Owned by its shard's lane.
 */
public final class StreamsGroup implements ModernGroup {
  private static final String PROTOCOL_TYPE = "streams";

  private final Journal journal;
  private final GroupCore core;

  /**
   * Creates an empty group.
   *
   * @param settings looks up a group's config by id; called on every heartbeat, so changes take
   *     effect immediately
   * @param cluster supplies the current cluster metadata
   */
  public StreamsGroup(
      String id,
      Seat seat,
      Function<String, StreamsSettings> settings,
      Supplier<ClusterImage> cluster) {
    this.journal =
        new Journal(
            this::assign,
            (nowMs, out) -> {
              onWritten(nowMs);
              seat.rearm();
            });
    this.core = new GroupCore(id, journal, settings, cluster);
  }

  private void onWritten(long nowMs) {
    core.retryUndone(nowMs);
  }

  private void assign(long nowMs) {
    core.assign(nowMs);
  }

  /** Handles a StreamsGroupHeartbeat request. Responds once its changes are committed. */
  public void heartbeat(
      HeartbeatRequest request, Consumer<HeartbeatOutcome> answer, long nowMs, Effects out) {
    journal.take(
        request.body().memberEpoch() < 0
            ? new Departure(core, request, answer)
            : new Heartbeat(core, request, answer),
        nowMs,
        out);
  }

  /** Returns the group's description for StreamsGroupDescribe. */
  public GroupPicture describe() {
    return GroupPicture.of(core);
  }

  /** Returns the group's persistent state. */
  StreamsTables rows() {
    return core.rows;
  }

  // ---- Group interface ----

  @Override
  public String id() {
    return core.id;
  }

  @Override
  public GroupKind kind() {
    return GroupKind.STREAMS;
  }

  @Override
  public String protocolType() {
    return PROTOCOL_TYPE;
  }

  @Override
  public String stateText() {
    return core.stateText();
  }

  @Override
  public boolean isEmpty() {
    return core.rows.members.isEmpty();
  }

  @Override
  public boolean expectsMembers() {
    return !journal.isSettled();
  }

  @Override
  public Set<String> subscribedTopics() {
    Set<String> topics = new HashSet<>();
    Topology topology = core.rows.topology();
    if (topology != null && !isEmpty()) {
      for (Subtopology part : topology.subtopologies()) {
        topics.addAll(part.sourceTopics());
        part.repartitionSourceTopics().forEach(topic -> topics.add(topic.name()));
      }
    }
    return topics;
  }

  /**
   * Returns the retention rule. As for consumer groups, retention of an empty group starts when the
   * last member left.
   */
  @Override
  public Retention retention() {
    if (isEmpty()) {
      long emptySinceMs = core.rows.targetEpoch.get().assignmentTimestamp();
      return (topic, commitTimeMs) -> Math.max(emptySinceMs, commitTimeMs);
    }
    Set<String> inUse = subscribedTopics();
    return (topic, commitTimeMs) -> inUse.contains(topic) ? -1 : commitTimeMs;
  }

  @Override
  public CommitCheck checkCommit(Committer by, long nowMs) {
    return new CommitFence(core).check(by);
  }

  @Override
  public ErrorCode checkFetch(@Nullable String memberId, int memberEpoch) {
    if (memberId == null && memberEpoch < 0) {
      return ErrorCode.NONE;
    }
    if (memberId == null || core.rows.members.get(memberId) == null) {
      return ErrorCode.UNKNOWN_MEMBER_ID;
    }
    return core.rows.progressOf(memberId).epoch() == memberEpoch
        ? ErrorCode.NONE
        : ErrorCode.STALE_MEMBER_EPOCH;
  }

  // ---- persistence ----

  @Override
  public void load(short keyVersion, String name, @Nullable ByteBuf value) {
    core.rows.load(keyVersion, name, value);
  }

  @Override
  public void replace(List<CoordinatorRecord> tombstones) {
    journal.precede(tombstones);
  }

  @Override
  public boolean isStored() {
    return !core.rows.isEmpty();
  }

  @Override
  public void onLoaded(long nowMs, Effects out) {
    core.rows
        .members
        .rows()
        .forEach(
            (memberId, member) -> {
              core.live.sessions.set(memberId, nowMs + core.settings().sessionTimeoutMs());
              core.timeRevocation(memberId, member, null, core.rows.progressOf(memberId), nowMs);
            });
  }

  @Override
  public List<CoordinatorRecord> tombstones() {
    return journal.tombstones(core.rows.tombstones());
  }

  // ---- timers ----

  @Override
  public long wakeAtMs() {
    long wakeAtMs = Math.min(core.live.sessions.wakeAtMs(), core.live.revocations.wakeAtMs());
    return core.live.gatheringUntilMs > 0
        ? Math.min(wakeAtMs, core.live.gatheringUntilMs)
        : wakeAtMs;
  }

  @Override
  public void onTime(long nowMs, Effects out) {
    List<String> late = new ArrayList<>(core.live.sessions.takeDue(nowMs));
    late.addAll(core.live.revocations.takeDue(nowMs));
    // the expiry operation keeps members that have a session again
    late.forEach(core.live.sessions::clear);

    boolean gathered = core.live.gatheringUntilMs > 0 && !core.isGathering(nowMs);
    if (gathered) {
      core.live.gatheringUntilMs = 0;
    }
    if (gathered || !late.isEmpty()) {
      journal.take(new Expiry(core, late), nowMs, out);
    }
  }

  @Override
  public void abandon(ErrorCode error, long nowMs, Effects out) {
    journal.close(error, out);
  }
}
