package io.castellan.server.kafka.group;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.record.Compression;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.coordinator.CoordinatorResult;
import io.castellan.server.kafka.coordinator.CoordinatorRuntime;
import io.castellan.server.kafka.coordinator.CoordinatorShardLoader;
import io.castellan.server.kafka.coordinator.InMemoryCompactedCoordinatorLog;
import io.castellan.server.kafka.group.classic.ClassicGroupFactory;
import io.castellan.server.kafka.group.common.Group;
import io.castellan.server.kafka.group.common.GroupCoordinatorOptions;
import io.castellan.server.kafka.group.common.OffsetCommitterIdentity;
import io.castellan.server.lane.LaneGroup;
import io.castellan.server.lane.ManualClock;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A test group coordinator for one {@code __consumer_offsets} partition. It runs the production
 * coordinator code on an in-memory log. Its groups have committed offsets but no members.
 */
public final class SimulatedOffsetCoordinator {
  private static final GroupCoordinatorOptions OPTIONS =
      new GroupCoordinatorOptions(10, 60_000, 0, 100, 100, 1_000_000_000, false);

  /** The in-memory log. Appends are acknowledged only when the test requests it. */
  public final InMemoryCompactedCoordinatorLog log = new InMemoryCompactedCoordinatorLog();

  private final LaneGroup lanes =
      new LaneGroup(
          "shard",
          1,
          1000,
          new ManualClock(),
          (lane, broken) -> {
            throw new IllegalStateException(broken);
          });
  private final CoordinatorRuntime<GroupCoordinatorShard> runtime =
      new CoordinatorRuntime<>(
          lanes,
          new CoordinatorShardLoader<>(
              "offsets", SimulatedOffsetCoordinator::shard, log, partition -> Runnable::run),
          Compression.NONE);
  private int epoch;

  /** Creates a coordinator loaded from an empty log. */
  public SimulatedOffsetCoordinator() {
    failOver();
  }

  private static GroupCoordinatorShard shard() {
    return new GroupCoordinatorShard(
        new ClassicGroupFactory(OPTIONS, () -> "id"), 1_000_000_000, Map.of());
  }

  private void drain() {
    while (lanes.all().get(0).runOnce() > 0) {
      Thread.onSpinWait();
    }
  }

  /**
   * Simulates a coordinator failover. The old coordinator resigns before its in-flight appends are
   * acknowledged.
   */
  public void failOver() {
    runtime.onResignation(0, ++epoch);
    drain();
    while (log.acknowledge()) {
      drain();
    }
    runtime.onElection(0, ++epoch);
    drain();
  }

  /** Runs a task on the simulated group coordinator shard, then runs all queued follow-up work. */
  public void submit(CoordinatorRuntime.Task<GroupCoordinatorShard> task) {
    runtime.submit(
        0,
        task,
        error -> {
          throw new AssertionError(error);
        });
    drain();
  }

  /**
   * Commits an offset.
   *
   * @param producer the transactional producer; null for a non-transactional commit
   */
  public void commit(
      String group,
      TopicPartition partition,
      long offset,
      CoordinatorResult.@Nullable Producer producer,
      Consumer<ErrorCode> callback) {
    CommitOffsetsRequest request =
        new CommitOffsetsRequest(
            new OffsetCommitterIdentity("", null, -1, producer != null, true),
            producer,
            List.of(
                new CommitOffsetsRequest.Offset(
                    partition, new CommittedOffset(offset, -1, "", 1, -1))));
    submit((shard, nowMs, out) ->
        shard.commit(group, request, codes -> callback.accept(codes.get(0)), nowMs, out));
  }

  /** Commits or aborts a producer's transaction. */
  public void endTransaction(long producerId, boolean committed) {
    log.endTransaction(
        producerId, committed, offset -> runtime.onMarker(0, producerId, offset, committed));
  }

  /** Acknowledges the oldest in-flight append. */
  public void acknowledge() {
    log.acknowledge();
    drain();
  }

  /** Returns the running coordinator's offsets, by group and partition. */
  public Map<String, Long> currentOffsets() {
    Map<String, Long> offsets = new TreeMap<>();
    submit((shard, nowMs, out) -> offsets.putAll(offsets(shard)));
    return offsets;
  }

  /** Returns the offsets that a new coordinator would load from the log. */
  public Map<String, Long> replayedOffsets() {
    GroupCoordinatorShard reader = shard();
    log.load(reader);
    return offsets(reader);
  }

  private static Map<String, Long> offsets(GroupCoordinatorShard shard) {
    Map<String, Long> offsets = new TreeMap<>();
    for (Group group : shard.groups()) {
      shard
          .offsets(group.id())
          .forEach((p, committed) -> offsets.put(group.id() + " " + p, committed.offset()));
    }
    return offsets;
  }
}
