package io.castellan.server.kafka.group.streams;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.StreamsGroupHeartbeat.Request;
import io.castellan.kafka.protocol.message.StreamsGroupRecord.MemberMetadata;
import io.castellan.server.kafka.coordinator.CoordinatorLogCorruptor;
import io.castellan.server.kafka.coordinator.CoordinatorRecord;
import io.castellan.server.kafka.coordinator.CoordinatorResult;
import io.castellan.server.kafka.group.common.Group;
import io.castellan.server.kafka.group.common.GroupTable;
import io.castellan.server.kafka.group.common.ModernGroup;
import io.castellan.server.kafka.metadata.ClusterImage;
import io.castellan.server.kafka.metadata.ClusterMetadataDelta;
import io.castellan.server.kafka.metadata.PartitionImage;
import io.castellan.server.kafka.metadata.TopicImage;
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
import java.util.function.Consumer;

/**
 * Simulates the coordinator of one streams group with its log and topic metadata. A seed determines
 * the injected faults, including failovers between any two appends.
 */
final class StreamsGroupSimulator {
  static final String GROUP = "word-count";

  final Random random;
  long nowMs = 1_000_000;

  /** Disables fault injection. */
  boolean faultsDisabled;

  /** Injects a bug: responses are sent before their records are committed. */
  boolean respondBeforeCommit;

  EffectiveStreamsGroupConfig options =
      new EffectiveStreamsGroupConfig(45_000, 5_000, 100, 60_000, 10_000, 0, 0, 0, List.of());

  private ClusterImage cluster = ClusterImage.empty("cluster");

  /** The compacted log: the last record of each key. */
  private final Map<String, CoordinatorRecord> log = new LinkedHashMap<>();

  private final ArrayDeque<CoordinatorResult.Append> appends = new ArrayDeque<>();

  /**
   * Whether the log may contain records that were written even though their append was reported as
   * failed.
   */
  private boolean logMayDiverge;

  /**
   * Whether the log has changed since the simulator last checked that replaying it yields the
   * coordinator's state.
   */
  private boolean unchecked;

  /**
   * Whether the simulation has deliberately corrupted the log. From then on, it checks only that
   * the coordinator does not crash.
   */
  private boolean corrupted;

  private StreamsGroup group;

  StreamsGroupSimulator(long seed) {
    random = new Random(seed);
    group = newGroup();
  }

  /**
   * A stub coordinator shard that schedules no timers. Instead, {@link #advanceTime} checks the
   * group's deadlines directly.
   */
  private static final class NoOpShardHandle implements ModernGroup.ShardHandle {
    @Override
    public void rescheduleTimer() {}

    @Override
    public void replaceWith(Group successor) {
      throw new AssertionError("A streams group must never be replaced by another group type");
    }
  }

  private StreamsGroup newGroup() {
    return new StreamsGroup(GROUP, new NoOpShardHandle(), id -> options, () -> cluster);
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
    ClusterMetadataDelta delta = new ClusterMetadataDelta();
    delta.putTopic(new TopicImage(name, new Uuid(1, name.hashCode()), partitions));
    cluster = cluster.apply(delta);
  }

  /** Simulates a broker that has just started and has no topic metadata yet. */
  void clearMetadata() {
    cluster = ClusterImage.empty("cluster");
  }

  void createTopics(List<ConfiguredTopology.InternalTopic> topics) {
    topics.forEach(topic -> setTopic(topic.name(), topic.partitionCount()));
  }

  // ---- requests ----

  void send(Request request, Consumer<StreamsHeartbeatResult> callback) {
    CoordinatorResult out = new CoordinatorResult();
    group.heartbeat(
        new StreamsHeartbeatRequest(request, "client", "/127.0.0.1", 1), callback, nowMs, out);
    applyEffects(out);
  }

  private void applyEffects(CoordinatorResult out) {
    out.responses().forEach(Runnable::run);
    for (CoordinatorResult.Append append : out.appends()) {
      if (respondBeforeCommit) {
        appends.add(
            new CoordinatorResult.Append(append.records(), null, (error, atMs, next) -> {}));
        CoordinatorResult next = new CoordinatorResult();
        append.whenCommitted().onCommitted(ErrorCode.NONE, nowMs, next);
        applyEffects(next);
      } else {
        appends.add(append);
      }
    }
  }

  // ---- simulated events ----

  void advanceTime(long millis) {
    nowMs += millis;
    if (group.wakeAtMs() <= nowMs) {
      CoordinatorResult out = new CoordinatorResult();
      group.onTime(nowMs, out);
      applyEffects(out);
    }
  }

  /** Completes all pending appends to the simulated coordinator log. */
  void commitAll() {
    while (!appends.isEmpty()) {
      commitAppend();
    }
  }

  void commitAppend() {
    CoordinatorResult.Append append = appends.poll();
    if (append == null) {
      return;
    }
    ErrorCode outcome = ErrorCode.NONE;
    if (!faultsDisabled && random.nextInt(12) == 0) {
      outcome = random.nextBoolean() ? ErrorCode.REQUEST_TIMED_OUT : ErrorCode.NOT_ENOUGH_REPLICAS;
    }
    if (outcome != ErrorCode.NOT_ENOUGH_REPLICAS) {
      write(append);
    }
    logMayDiverge =
        outcome == ErrorCode.REQUEST_TIMED_OUT || (logMayDiverge && outcome != ErrorCode.NONE);
    CoordinatorResult next = new CoordinatorResult();
    append.whenCommitted().onCommitted(outcome, nowMs, next);
    applyEffects(next);
  }

  /** Fails the next append without writing it. */
  void failNextAppend() {
    CoordinatorResult next = new CoordinatorResult();
    appends.remove().whenCommitted().onCommitted(ErrorCode.NOT_ENOUGH_REPLICAS, nowMs, next);
    applyEffects(next);
  }

  /** Writes the next append but reports a timeout. */
  void timeOutNextAppend() {
    CoordinatorResult.Append append = appends.remove();
    write(append);
    CoordinatorResult next = new CoordinatorResult();
    append.whenCommitted().onCommitted(ErrorCode.REQUEST_TIMED_OUT, nowMs, next);
    applyEffects(next);
  }

  /** Writes the group's tombstones and returns whether the log is then empty. */
  boolean writeTombstones() {
    write(new CoordinatorResult.Append(group.tombstones(), null, (error, atMs, next) -> {}));
    return log.isEmpty();
  }

  private void write(CoordinatorResult.Append append) {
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
    CoordinatorResult closeEffects = new CoordinatorResult();
    group.close(ErrorCode.NOT_COORDINATOR, nowMs, closeEffects);
    closeEffects.responses().forEach(Runnable::run);
    List<CoordinatorResult.Append> inFlight = new ArrayList<>(appends);
    appends.clear();
    for (CoordinatorResult.Append append : inFlight) {
      if (arrived-- > 0) {
        write(append);
      }
      CoordinatorResult next = new CoordinatorResult();
      append.whenCommitted().onCommitted(ErrorCode.NOT_LEADER_OR_FOLLOWER, nowMs, next);
      next.responses().forEach(Runnable::run);
    }
    logMayDiverge = false;
    group = replayed();
    CoordinatorResult out = new CoordinatorResult();
    group.onLoaded(nowMs, out);
    applyEffects(out);
  }

  private StreamsGroup replayed() {
    StreamsGroup fresh = newGroup();
    for (CoordinatorRecord record : log.values()) {
      try {
        load(record, fresh);
      } catch (RuntimeException e) {
        if (!corrupted) {
          throw e;
        }
      }
    }
    return fresh;
  }

  private static void load(CoordinatorRecord record, StreamsGroup into) {
    ByteBuf key = Unpooled.wrappedBuffer(record.key());
    short version = key.readShort();
    readString(key);
    byte[] value = record.value();
    into.load(
        version,
        key.isReadable() ? readString(key) : "",
        value == null ? null : Unpooled.wrappedBuffer(value));
  }

  /** Corrupts the log and fails over to a coordinator that loads it. */
  void corruptLog() {
    corrupted = true;
    List<CoordinatorRecord> corruptedRecords =
        CoordinatorLogCorruptor.corrupt(List.copyOf(log.values()), random);
    log.clear();
    corruptedRecords.forEach(record -> log.put(Arrays.toString(record.key()), record));
    failOver();
  }

  boolean isCorrupted() {
    return corrupted;
  }

  private static String readString(ByteBuf in) {
    return in.readCharSequence(in.readShort(), StandardCharsets.UTF_8).toString();
  }

  // ---- invariants ----

  /** Asserts that each active task has one owner and that no process holds a task twice. */
  void assertOneOwner() {
    Map<TaskId, String> active = new HashMap<>();
    Map<String, String> onProcess = new HashMap<>();
    group
        .currentAssignments
        .rows()
        .forEach((memberId, assignment) -> {
          MemberMetadata member = group.members.get(memberId);
          if (member == null) {
            throw new AssertionError("Tasks are assigned to an unknown member: " + memberId);
          }
          String processId = member.processId();
          Map<TaskId, StreamsTaskRole> all = AssignedTask.roles(assignment.assigned().keySet());
          assertEquals(assignment.assigned().size(), all.size(), "a task has two roles");
          for (AssignedTask task : assignment.pendingRevocation().keySet()) {
            all.merge(task.id(), task.role(), (kept, revoked) -> task.isActive() ? revoked : kept);
          }
          all.forEach((task, role) -> {
            if (role == StreamsTaskRole.ACTIVE) {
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
  void assertReplayMatches() {
    if (unchecked && appends.isEmpty() && !logMayDiverge && !respondBeforeCommit && !corrupted) {
      unchecked = false;
      List<Object> inMemory = tables(group);
      List<Object> replayed = tables(replayed());
      if (!inMemory.equals(replayed)) {
        throw new AssertionError(
            "Replayed state differs\nin memory " + inMemory + "\nreplayed  " + replayed);
      }
    }
  }

  private static List<Object> tables(StreamsGroup state) {
    return state.tables().stream().<Object>map(GroupTable::rows).toList();
  }
}
