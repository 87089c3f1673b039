package io.castellan.server.kafka.group.share;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.kafka.protocol.Bytes;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.kafka.cluster.ClusterDelta;
import io.castellan.server.kafka.cluster.ClusterImage;
import io.castellan.server.kafka.cluster.PartitionImage;
import io.castellan.server.kafka.cluster.TopicImage;
import io.castellan.server.kafka.group.GroupShard;
import io.castellan.server.kafka.group.base.GroupKind;
import io.castellan.server.kafka.group.base.GroupSettings;
import io.castellan.server.kafka.group.base.MemberTimes;
import io.castellan.server.kafka.group.base.TopicIdPartition;
import io.castellan.server.kafka.group.classic.ClassicGroups;
import io.castellan.server.kafka.shard.CoordinatorRecord;
import io.castellan.server.kafka.shard.DamagedLog;
import io.castellan.server.kafka.shard.Effects;
import io.castellan.server.kafka.shard.PendingRecords;
import io.castellan.server.kafka.sharehost.StateBeginnings;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Simulates the coordinator of a share group with its log and the share coordinators. A seed
 * determines the order of events and the injected faults, including failovers between any two
 * appends.
 */
final class ShareGroupWorld {
  static final String GROUP = "g";
  static final int SESSION_MS = 10_000;
  static final int HEARTBEAT_MS = 1_000;
  private static final Uuid TOPIC = new Uuid(1, 2);

  final Random random;
  final SimulatedStates states;
  long nowMs = 1_000_000;

  /** Disables fault injection, so that everything in flight succeeds. */
  boolean calm;

  /** The compacted log: the last record of each key, in log order. */
  private final Map<Bytes, CoordinatorRecord> log = new LinkedHashMap<>();

  private final ArrayDeque<Effects.Append> appends = new ArrayDeque<>();
  private ClusterImage image = ClusterImage.empty("c");
  private int partitionCount;

  /** Whether the log may have records whose append was reported as failed. */
  private boolean untold;

  private boolean deleting;

  /** Whether the log was corrupted. After that, only the absence of crashes is checked. */
  private boolean damaged;

  private GroupShard shard;

  ShareGroupWorld(long seed) {
    random = new Random(seed);
    states = new SimulatedStates(random);
    grow();
    shard = replayed(new Effects());
  }

  /** Adds a partition to the topic. */
  void grow() {
    partitionCount++;
    ClusterDelta delta = new ClusterDelta();
    delta.putTopic(
        new TopicImage(
            "t",
            TOPIC,
            IntStream.range(0, partitionCount)
                .mapToObj(i -> new PartitionImage(i, 1, 0, List.of(1), List.of(1), 0))
                .toList()));
    image = image.apply(delta);
  }

  int partitionCount() {
    return partitionCount;
  }

  // ---- group coordinator ----

  /**
   * The share coordinator client of one group coordinator. Responses are dropped after that
   * coordinator is replaced.
   */
  private final class Beginnings implements GroupStates {
    private final StateBeginnings real =
        new StateBeginnings(
            states,
            (groupId, told) -> answer((group, out) -> told.accept(group.epoch())),
            (groupId, begun) -> answer((group, out) -> group.onBegun(begun, nowMs, out)),
            (groupId, ended) -> answer((group, out) -> group.onEnded(ended, nowMs, out)));
    private @Nullable GroupShard of;

    private void answer(Request request) {
      if (shard.equals(of)) {
        ask(request, false);
      }
    }

    @Override
    public void begin(String groupId, int stateEpoch, Map<TopicIdPartition, Long> startOffsets) {
      states.onBeginning(startOffsets.keySet());
      real.begin(groupId, stateEpoch, startOffsets);
    }

    @Override
    public void end(String groupId, Set<TopicIdPartition> partitions) {
      states.onEnding(partitions);
      real.end(groupId, partitions);
    }
  }

  /** Returns a new coordinator loaded from the log. */
  private GroupShard replayed(Effects out) {
    Beginnings beginnings = new Beginnings();
    MemberTimes times = new MemberTimes(SESSION_MS, HEARTBEAT_MS);
    ShareRules rules = new ShareRules(100, id -> times, () -> image, beginnings);
    GroupShard fresh =
        new GroupShard(
            new ClassicGroups(
                new GroupSettings(10, 60_000, 0, 100, 100, 1_000_000_000), () -> "id"),
            1_000_000_000,
            Map.of(GroupKind.SHARE, (id, seat) -> new ShareGroup(id, rules, seat)));
    beginnings.of = fresh;
    for (CoordinatorRecord record : log.values()) {
      byte[] value = record.value();
      try {
        fresh.replay(
            ByteBuffer.wrap(record.key()), value == null ? null : ByteBuffer.wrap(value), nowMs);
      } catch (RuntimeException e) {
        if (!damaged) {
          throw e;
        }
      }
    }
    fresh.onLoaded(0, PendingRecords.NONE, nowMs, out);
    return fresh;
  }

  /** An action on the share group. */
  interface Request {
    void run(ShareGroup group, Effects out);
  }

  void ask(Request request, boolean joins) {
    Effects out = new Effects();
    shard.ask(
        GROUP,
        GroupKind.SHARE,
        ShareGroup.class,
        joins,
        group -> request.run(group, out),
        error -> {},
        nowMs,
        out);
    carryOut(out);
  }

  /** Deletes the group, as a DeleteGroups request does. */
  void delete(Consumer<ErrorCode> answer) {
    Effects out = new Effects();
    deleting = true;
    shard.deleteGroup(
        GROUP,
        error -> {
          deleting = false;
          answer.accept(error);
        },
        nowMs,
        out);
    carryOut(out);
  }

  private void carryOut(Effects out) {
    appends.addAll(out.appends());
    out.answers().forEach(Runnable::run);
  }

  // ---- simulated events ----

  /**
   * Advances time and runs one random event: an append, a share coordinator request or a failover.
   */
  void step() {
    nowMs += random.nextInt(100);
    int dice = random.nextInt(calm ? 90 : 100);
    if (dice < 60) {
      write();
    } else if (dice < 90) {
      states.step();
    } else if (dice >= 98) {
      failOver();
    }
    if (shard.wakeAtMs() <= nowMs) {
      Effects out = new Effects();
      shard.onTime(nowMs, out);
      carryOut(out);
    }
    checkReplay();
  }

  private void write() {
    Effects.Append append = appends.poll();
    if (append == null) {
      return;
    }
    ErrorCode outcome = ErrorCode.NONE;
    if (!calm && random.nextInt(12) == 0) {
      outcome =
          deleting || random.nextBoolean()
              ? ErrorCode.NOT_ENOUGH_REPLICAS
              : ErrorCode.REQUEST_TIMED_OUT;
    }
    if (outcome != ErrorCode.NOT_ENOUGH_REPLICAS) {
      store(append);
    }
    untold = outcome == ErrorCode.REQUEST_TIMED_OUT || (untold && outcome != ErrorCode.NONE);
    Effects next = new Effects();
    append.whenCommitted().onCommitted(outcome, nowMs, next);
    carryOut(next);
  }

  private void store(Effects.Append append) {
    for (CoordinatorRecord record : append.records()) {
      Bytes key = Bytes.wrap(record.key());
      log.remove(key);
      if (record.value() != null) {
        log.put(key, record);
      }
    }
  }

  /** Fails over to a new coordinator. A random prefix of the in-flight appends reaches the log. */
  private void failOver() {
    int stored = random.nextInt(appends.size() + 1);
    List<Effects.Append> underWay = new ArrayList<>(appends);
    appends.clear();
    underWay.subList(0, stored).forEach(this::store);
    Effects bye = new Effects();
    shard.onUnloaded(nowMs, bye);
    bye.answers().forEach(Runnable::run);
    for (Effects.Append append : underWay) {
      Effects next = new Effects();
      append.whenCommitted().onCommitted(ErrorCode.NOT_LEADER_OR_FOLLOWER, nowMs, next);
      next.answers().forEach(Runnable::run);
    }
    untold = false;
    deleting = false;
    states.onFailOver();
    Effects out = new Effects();
    shard = replayed(out);
    carryOut(out);
  }

  /** Corrupts the log and fails over to a coordinator that loads it. */
  void damage() {
    damaged = true;
    states.trusting = true;
    List<CoordinatorRecord> left = DamagedLog.of(List.copyOf(log.values()), random);
    log.clear();
    left.forEach(record -> log.put(Bytes.wrap(record.key()), record));
    failOver();
  }

  // ---- invariants ----

  boolean isQuiet() {
    return appends.isEmpty() && states.isQuiet();
  }

  /** Checks that replaying the log yields the coordinator's current state. */
  private void checkReplay() {
    if (appends.isEmpty() && !untold && !damaged) {
      assertEquals(tables(shard), tables(replayed(new Effects())));
    }
  }

  /** Returns the group's persistent state; empty if the group does not exist. */
  private static List<Object> tables(GroupShard shard) {
    if (!(shard.group(GROUP) instanceof ShareGroup group) || !group.isStored()) {
      return List.of();
    }
    ShareTables tables = group.tables;
    return List.of(
        tables.epoch.get(),
        tables.targetEpoch.get(),
        tables.states.get(),
        tables.members.rows(),
        tables.targets.rows(),
        tables.currents.rows());
  }

  @Override
  public String toString() {
    return tables(shard) + " appends: " + appends.size();
  }
}
