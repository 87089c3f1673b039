package io.castellan.server.kafka.group.streams;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.StreamsGroupHeartbeat.Request;
import io.castellan.kafka.protocol.message.StreamsGroupRecord.MemberMetadata;
import io.castellan.server.kafka.cluster.ClusterDelta;
import io.castellan.server.kafka.cluster.ClusterImage;
import io.castellan.server.kafka.cluster.PartitionImage;
import io.castellan.server.kafka.cluster.TopicImage;
import io.castellan.server.kafka.group.base.Group;
import io.castellan.server.kafka.group.base.ModernGroup;
import io.castellan.server.kafka.shard.CoordinatorRecord;
import io.castellan.server.kafka.shard.DamagedLog;
import io.castellan.server.kafka.shard.Effects;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.function.Consumer;

/**
 * Simulates the coordinator of one streams group with its log and topic metadata. A seed determines
 * the injected faults, including failovers between any two appends.
 */
final class StreamsWorld {
  static final String GROUP = "word-count";

  final Random random;
  long nowMs = 1_000_000;

  /** Disables fault injection. */
  boolean calm;

  /** Injects a bug: responses are sent before their records are committed. */
  boolean hasty;

  StreamsSettings settings =
      new StreamsSettings(45_000, 5_000, 100, 60_000, 10_000, 0, 0, 0, List.of());

  private ClusterImage cluster = ClusterImage.empty("cluster");

  /** The compacted log: the last record of each key. */
  private final Map<String, CoordinatorRecord> log = new LinkedHashMap<>();

  private final ArrayDeque<Effects.Append> appends = new ArrayDeque<>();

  /** Whether the log may have records whose append was reported as failed. */
  private boolean untold;

  /** Whether the log has changed since the last replay check. */
  private boolean unchecked;

  /** Whether the log was corrupted. After that, only the absence of crashes is checked. */
  private boolean damaged;

  private StreamsGroup group;

  StreamsWorld(long seed) {
    random = new Random(seed);
    group = newGroup();
  }

  /** A shard handle without a timer; {@link #pass} polls the group instead. */
  private static final class Alone implements ModernGroup.Seat {
    @Override
    public void rearm() {}

    @Override
    public void leaveTo(Group successor) {
      throw new AssertionError("A streams group must never be replaced by another group type");
    }
  }

  private StreamsGroup newGroup() {
    return new StreamsGroup(GROUP, new Alone(), id -> settings, () -> cluster);
  }

  StreamsGroup group() {
    return group;
  }

  // ---- topics ----

  void setTopic(String name, int partitionCount) {
    List<PartitionImage> partitions = new ArrayList<>();
    for (int p = 0; p < partitionCount; p++) {
      partitions.add(new PartitionImage(p, 1, 0, List.of(1), List.of(1), 0));
    }
    ClusterDelta delta = new ClusterDelta();
    delta.putTopic(new TopicImage(name, new Uuid(1, name.hashCode()), partitions));
    cluster = cluster.apply(delta);
  }

  /** Simulates a broker that has just started and has no topic metadata yet. */
  void forgetTopics() {
    cluster = ClusterImage.empty("cluster");
  }

  void create(List<TopologyPlan.InternalTopic> topics) {
    topics.forEach(topic -> setTopic(topic.name(), topic.partitionCount()));
  }

  // ---- requests ----

  void send(Request request, Consumer<HeartbeatOutcome> answer) {
    Effects out = new Effects();
    group.heartbeat(new HeartbeatRequest(request, "client", "/127.0.0.1", 1), answer, nowMs, out);
    carryOut(out);
  }

  private void carryOut(Effects out) {
    out.answers().forEach(Runnable::run);
    for (Effects.Append append : out.appends()) {
      if (hasty) {
        appends.add(new Effects.Append(append.records(), null, (error, atMs, next) -> {}));
        Effects next = new Effects();
        append.whenCommitted().onCommitted(ErrorCode.NONE, nowMs, next);
        carryOut(next);
      } else {
        appends.add(append);
      }
    }
  }

  // ---- simulated events ----

  void pass(long millis) {
    nowMs += millis;
    if (group.wakeAtMs() <= nowMs) {
      Effects out = new Effects();
      group.onTime(nowMs, out);
      carryOut(out);
    }
  }

  /** Completes all pending appends. */
  void commitAll() {
    while (!appends.isEmpty()) {
      commitAppend();
    }
  }

  void commitAppend() {
    Effects.Append append = appends.poll();
    if (append == null) {
      return;
    }
    ErrorCode outcome = ErrorCode.NONE;
    if (!calm && random.nextInt(12) == 0) {
      outcome = random.nextBoolean() ? ErrorCode.REQUEST_TIMED_OUT : ErrorCode.NOT_ENOUGH_REPLICAS;
    }
    if (outcome != ErrorCode.NOT_ENOUGH_REPLICAS) {
      write(append);
    }
    untold = outcome == ErrorCode.REQUEST_TIMED_OUT || (untold && outcome != ErrorCode.NONE);
    Effects next = new Effects();
    append.whenCommitted().onCommitted(outcome, nowMs, next);
    carryOut(next);
  }

  /** Fails the next append without writing it. */
  void refuseAppend() {
    Effects next = new Effects();
    appends.remove().whenCommitted().onCommitted(ErrorCode.NOT_ENOUGH_REPLICAS, nowMs, next);
    carryOut(next);
  }

  /** Writes the next append but reports a timeout. */
  void loseAnswer() {
    Effects.Append append = appends.remove();
    write(append);
    Effects next = new Effects();
    append.whenCommitted().onCommitted(ErrorCode.REQUEST_TIMED_OUT, nowMs, next);
    carryOut(next);
  }

  /** Writes the group's tombstones and returns whether the log is then empty. */
  boolean bury() {
    write(new Effects.Append(group.tombstones(), null, (error, atMs, next) -> {}));
    return log.isEmpty();
  }

  private void write(Effects.Append append) {
    unchecked = true;
    for (CoordinatorRecord record : append.records()) {
      String key = Arrays.toString(record.key());
      log.remove(key);
      if (record.value() != null) {
        log.put(key, record);
      }
    }
  }

  /** Fails over to a coordinator whose clock is skewed. */
  void failOver(long skewMs) {
    nowMs += skewMs;
    failOver();
  }

  /** Fails over to a new coordinator. A random prefix of the in-flight appends reaches the log. */
  void failOver() {
    int arrived = appends.isEmpty() ? 0 : random.nextInt(appends.size() + 1);
    Effects farewell = new Effects();
    group.abandon(ErrorCode.NOT_COORDINATOR, nowMs, farewell);
    farewell.answers().forEach(Runnable::run);
    List<Effects.Append> lost = new ArrayList<>(appends);
    appends.clear();
    for (Effects.Append append : lost) {
      if (arrived-- > 0) {
        write(append);
      }
      Effects next = new Effects();
      append.whenCommitted().onCommitted(ErrorCode.NOT_LEADER_OR_FOLLOWER, nowMs, next);
      next.answers().forEach(Runnable::run);
    }
    untold = false;
    group = replayed();
    Effects out = new Effects();
    group.onLoaded(nowMs, out);
    carryOut(out);
  }

  private StreamsGroup replayed() {
    StreamsGroup fresh = newGroup();
    for (CoordinatorRecord record : log.values()) {
      try {
        load(record, fresh);
      } catch (RuntimeException e) {
        if (!damaged) {
          throw e;
        }
      }
    }
    return fresh;
  }

  private static void load(CoordinatorRecord record, StreamsGroup into) {
    ByteBuf key = Unpooled.wrappedBuffer(record.key());
    short version = key.readShort();
    text(key);
    byte[] value = record.value();
    into.load(
        version,
        key.isReadable() ? text(key) : "",
        value == null ? null : Unpooled.wrappedBuffer(value));
  }

  /** Corrupts the log and fails over to a coordinator that loads it. */
  void damage() {
    damaged = true;
    List<CoordinatorRecord> left = DamagedLog.of(List.copyOf(log.values()), random);
    log.clear();
    left.forEach(record -> log.put(Arrays.toString(record.key()), record));
    failOver();
  }

  boolean isDamaged() {
    return damaged;
  }

  private static String text(ByteBuf in) {
    return in.readCharSequence(in.readShort(), StandardCharsets.UTF_8).toString();
  }

  // ---- invariants ----

  /** Asserts that each active task has one owner and that no process holds a task twice. */
  void assertOneOwner() {
    Map<TaskId, String> active = new HashMap<>();
    Map<String, String> onProcess = new HashMap<>();
    StreamsTables rows = group.rows();
    rows.progress
        .rows()
        .forEach(
            (memberId, progress) -> {
              MemberMetadata member = rows.members.get(memberId);
              if (member == null) {
                throw new AssertionError("Tasks are assigned to an unknown member: " + memberId);
              }
              String processId = member.processId();
              Map<TaskId, Hold> all = new TreeMap<>(progress.held());
              progress
                  .revoking()
                  .forEach(
                      (task, hold) -> {
                        if (hold.role() == Role.ACTIVE) {
                          all.put(task, hold);
                        } else {
                          all.putIfAbsent(task, hold);
                        }
                      });
              all.forEach(
                  (task, hold) -> {
                    if (hold.role() == Role.ACTIVE) {
                      expectNone(active.put(task, memberId), task, memberId);
                    }
                    expectNone(onProcess.put(processId + task, memberId), task, memberId);
                  });
            });
  }

  private static void expectNone(String other, TaskId task, String memberId) {
    if (other != null) {
      throw new AssertionError(
          task + " is held by both " + other + " and " + memberId + " at the same time");
    }
  }

  /** Asserts that replaying the log yields the coordinator's current state. */
  void assertReplayGivesTheSame() {
    if (unchecked && appends.isEmpty() && !untold && !hasty && !damaged) {
      unchecked = false;
      String lived = tables(group.rows());
      String replayed = tables(replayed().rows());
      if (!lived.equals(replayed)) {
        throw new AssertionError(
            "Replayed state differs\nin memory " + lived + "\nreplayed  " + replayed);
      }
    }
  }

  private static String tables(StreamsTables rows) {
    return rows.group.get()
        + "\n"
        + rows.targetEpoch.get()
        + "\n"
        + rows.topology()
        + "\n"
        + new TreeMap<>(rows.members.rows())
        + "\n"
        + new TreeMap<>(rows.targets.rows())
        + "\n"
        + new TreeMap<>(rows.progress.rows());
  }
}
