package io.castellan.server.kafka.group.share;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.kafka.protocol.Bytes;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.kafka.coordinator.CoordinatorLogCorruptor;
import io.castellan.server.kafka.coordinator.CoordinatorRecord;
import io.castellan.server.kafka.coordinator.CoordinatorResult;
import io.castellan.server.kafka.coordinator.OpenTxnKeys;
import io.castellan.server.kafka.group.GroupCoordinatorShard;
import io.castellan.server.kafka.group.classic.ClassicGroupFactory;
import io.castellan.server.kafka.group.common.GroupCoordinatorOptions;
import io.castellan.server.kafka.group.common.GroupKind;
import io.castellan.server.kafka.group.common.MemberHeartbeatConfig;
import io.castellan.server.kafka.group.common.TopicIdPartition;
import io.castellan.server.kafka.metadata.ClusterImage;
import io.castellan.server.kafka.metadata.ClusterMetadataDelta;
import io.castellan.server.kafka.metadata.PartitionImage;
import io.castellan.server.kafka.metadata.TopicImage;
import io.castellan.server.kafka.share.runtime.ShareStateInitializer;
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
final class ShareGroupSimulator {
  static final String GROUP = "g";
  static final int SESSION_MS = 10_000;
  static final int HEARTBEAT_MS = 1_000;
  private static final Uuid TOPIC = new Uuid(1, 2);

  final Random random;
  final SimulatedShareCoordinator shareCoordinator;
  long nowMs = 1_000_000;

  /** Disables fault injection, so that everything in flight succeeds. */
  boolean faultsDisabled;

  /** The compacted log: the last record of each key, in log order. */
  private final Map<Bytes, CoordinatorRecord> log = new LinkedHashMap<>();

  private final ArrayDeque<CoordinatorResult.Append> appends = new ArrayDeque<>();
  private ClusterImage image = ClusterImage.empty("c");
  private int partitionCount;

  /**
   * Whether the log may contain records that were written even though their append was reported as
   * failed.
   */
  private boolean logMayDiverge;

  private boolean deleting;

  /**
   * Whether the simulation has deliberately corrupted the log. From then on, it checks only that
   * the coordinator does not crash.
   */
  private boolean corrupted;

  private List<Object> replayedInput = List.of();
  private List<Object> replayedTables = List.of();

  private GroupCoordinatorShard shard;

  ShareGroupSimulator(long seed) {
    random = new Random(seed);
    shareCoordinator = new SimulatedShareCoordinator(random);
    addPartition();
    shard = replayed(new CoordinatorResult());
  }

  /** Adds a partition to the topic. */
  void addPartition() {
    partitionCount++;
    ClusterMetadataDelta delta = new ClusterMetadataDelta();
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
   * The client through which one group coordinator calls the share coordinator. Responses are
   * dropped once that group coordinator has failed over.
   */
  private final class RecordingStateClient implements ShareGroupStateClient {
    private final ShareStateInitializer delegate =
        new ShareStateInitializer(
            shareCoordinator,
            (groupId, initialized) ->
                deliver((group, out) -> group.onStateInitialized(initialized, nowMs, out)),
            (groupId, deleted) ->
                deliver((group, out) -> group.onStateDeleted(deleted, nowMs, out)));
    private @Nullable GroupCoordinatorShard owner;

    private void deliver(GroupAction action) {
      if (shard.equals(owner)) {
        withGroup(action, false);
      }
    }

    @Override
    public void initialize(
        String groupId, int stateEpoch, Map<TopicIdPartition, Long> startOffsets) {
      shareCoordinator.onInitializeRequested(startOffsets.keySet());
      delegate.initialize(groupId, stateEpoch, startOffsets);
    }

    @Override
    public void delete(String groupId, Set<TopicIdPartition> partitions) {
      shareCoordinator.onDeleteRequested(partitions);
      delegate.delete(groupId, partitions);
    }
  }

  /** Returns a new coordinator loaded from the log. */
  private GroupCoordinatorShard replayed(CoordinatorResult out) {
    RecordingStateClient stateClient = new RecordingStateClient();
    MemberHeartbeatConfig heartbeatConfig = new MemberHeartbeatConfig(SESSION_MS, HEARTBEAT_MS);
    ShareGroupConfigAndServices context =
        new ShareGroupConfigAndServices(
            100, id -> heartbeatConfig, id -> 0, () -> image, stateClient);
    GroupCoordinatorShard fresh =
        new GroupCoordinatorShard(
            new ClassicGroupFactory(
                new GroupCoordinatorOptions(10, 60_000, 0, 100, 100, 1_000_000_000, false),
                () -> "id"),
            1_000_000_000,
            Map.of(GroupKind.SHARE, (id, shardHandle) -> new ShareGroup(id, context, shardHandle)));
    stateClient.owner = fresh;
    for (CoordinatorRecord record : log.values()) {
      byte[] value = record.value();
      try {
        fresh.replay(
            ByteBuffer.wrap(record.key()), value == null ? null : ByteBuffer.wrap(value), nowMs);
      } catch (RuntimeException e) {
        if (!corrupted) {
          throw e;
        }
      }
    }
    fresh.onLoaded(0, OpenTxnKeys.NONE, nowMs, out);
    return fresh;
  }

  /** A test step that the simulator runs against the share group. */
  interface GroupAction {
    void run(ShareGroup group, CoordinatorResult out);
  }

  void withGroup(GroupAction action, boolean createIfAbsent) {
    CoordinatorResult out = new CoordinatorResult();
    shard.withGroup(
        GROUP,
        GroupKind.SHARE,
        ShareGroup.class,
        createIfAbsent,
        group -> action.run(group, out),
        error -> {},
        nowMs,
        out);
    applyEffects(out);
  }

  /** Deletes the group, as a DeleteGroups request does. */
  void delete(Consumer<ErrorCode> callback) {
    CoordinatorResult out = new CoordinatorResult();
    deleting = true;
    shard.deleteGroup(
        GROUP,
        error -> {
          deleting = false;
          callback.accept(error);
        },
        nowMs,
        out);
    applyEffects(out);
  }

  private void applyEffects(CoordinatorResult out) {
    appends.addAll(out.appends());
    out.responses().forEach(Runnable::run);
  }

  // ---- simulated events ----

  /**
   * Advances time and runs one random event: an append, a share coordinator request or a failover.
   */
  void step() {
    nowMs += random.nextInt(100);
    int roll = random.nextInt(faultsDisabled ? 90 : 100);
    if (roll < 60) {
      completeNextAppend();
    } else if (roll < 90) {
      shareCoordinator.step();
    } else if (roll >= 98) {
      failOver();
    }
    if (shard.wakeAtMs() <= nowMs) {
      CoordinatorResult out = new CoordinatorResult();
      shard.onTime(nowMs, out);
      applyEffects(out);
    }
    checkReplay();
  }

  private void completeNextAppend() {
    CoordinatorResult.Append append = appends.poll();
    if (append == null) {
      return;
    }
    ErrorCode outcome = ErrorCode.NONE;
    if (!faultsDisabled && random.nextInt(12) == 0) {
      outcome =
          deleting || random.nextBoolean()
              ? ErrorCode.NOT_ENOUGH_REPLICAS
              : ErrorCode.REQUEST_TIMED_OUT;
    }
    if (outcome != ErrorCode.NOT_ENOUGH_REPLICAS) {
      store(append);
    }
    logMayDiverge =
        outcome == ErrorCode.REQUEST_TIMED_OUT || (logMayDiverge && outcome != ErrorCode.NONE);
    CoordinatorResult next = new CoordinatorResult();
    append.whenCommitted().onCommitted(outcome, nowMs, next);
    applyEffects(next);
  }

  private void store(CoordinatorResult.Append append) {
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
    List<CoordinatorResult.Append> inFlight = new ArrayList<>(appends);
    appends.clear();
    inFlight.subList(0, stored).forEach(this::store);
    CoordinatorResult unloadEffects = new CoordinatorResult();
    shard.onUnloaded(nowMs, unloadEffects);
    unloadEffects.responses().forEach(Runnable::run);
    for (CoordinatorResult.Append append : inFlight) {
      CoordinatorResult next = new CoordinatorResult();
      append.whenCommitted().onCommitted(ErrorCode.NOT_LEADER_OR_FOLLOWER, nowMs, next);
      next.responses().forEach(Runnable::run);
    }
    logMayDiverge = false;
    deleting = false;
    shareCoordinator.onFailOver();
    CoordinatorResult out = new CoordinatorResult();
    shard = replayed(out);
    applyEffects(out);
  }

  /** Corrupts the log and fails over to a coordinator that loads it. */
  void corruptLog() {
    corrupted = true;
    shareCoordinator.checksDisabled = true;
    List<CoordinatorRecord> corruptedRecords =
        CoordinatorLogCorruptor.corrupt(List.copyOf(log.values()), random);
    log.clear();
    corruptedRecords.forEach(record -> log.put(Bytes.wrap(record.key()), record));
    failOver();
  }

  // ---- invariants ----

  boolean isIdle() {
    return appends.isEmpty() && shareCoordinator.isIdle();
  }

  /** Checks that replaying the log yields the coordinator's current state. */
  private void checkReplay() {
    if (appends.isEmpty() && !logMayDiverge && !corrupted) {
      // Most steps change nothing that a replay reads.
      List<Object> input = List.of(List.copyOf(log.values()), image);
      if (!input.equals(replayedInput)) {
        replayedInput = input;
        replayedTables = tables(replayed(new CoordinatorResult()));
      }
      assertEquals(tables(shard), replayedTables);
    }
  }

  /** Returns the group's persistent state; empty if the group does not exist. */
  private static List<Object> tables(GroupCoordinatorShard shard) {
    if (!(shard.group(GROUP) instanceof ShareGroup group) || !group.hasRecords()) {
      return List.of();
    }
    return List.of(
        group.groupEpoch.get(),
        group.targetEpoch.get(),
        group.stateMetadata.get(),
        group.members.rows(),
        group.targetAssignments.rows(),
        group.currentAssignments.rows());
  }

  @Override
  public String toString() {
    return tables(shard) + " appends: " + appends.size();
  }
}
