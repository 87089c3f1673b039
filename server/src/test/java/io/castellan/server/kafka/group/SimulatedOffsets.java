package io.castellan.server.kafka.group;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.record.Compression;
import io.castellan.server.kafka.TopicPartition;
import io.castellan.server.kafka.group.base.Committer;
import io.castellan.server.kafka.group.base.Group;
import io.castellan.server.kafka.group.base.GroupSettings;
import io.castellan.server.kafka.group.classic.ClassicGroups;
import io.castellan.server.kafka.shard.CompactedLog;
import io.castellan.server.kafka.shard.Effects;
import io.castellan.server.kafka.shard.ShardCheckpoints;
import io.castellan.server.kafka.shard.ShardRuntime;
import io.castellan.server.lane.LaneGroup;
import io.castellan.server.lane.ManualClock;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The coordinator of one {@code __consumer_offsets} partition, running on the real shard runtime
 * over an in-memory log. Holds only empty groups and their offsets.
 */
public final class SimulatedOffsets {
  private static final GroupSettings SETTINGS =
      new GroupSettings(10, 60_000, 0, 100, 100, 1_000_000_000);

  /** The in-memory log. Appends are acknowledged only when the test requests it. */
  public final CompactedLog log = new CompactedLog();

  private final LaneGroup lanes =
      new LaneGroup(
          "shard",
          1,
          1000,
          new ManualClock(),
          (lane, broken) -> {
            throw new IllegalStateException(broken);
          });
  private final ShardRuntime<GroupShard> runtime =
      new ShardRuntime<>(
          "offsets",
          lanes,
          Runnable::run,
          SimulatedOffsets::shard,
          log,
          ShardCheckpoints.none("offsets", log),
          Compression.NONE);
  private int epoch;

  /** Creates a coordinator loaded from an empty log. */
  public SimulatedOffsets() {
    failOver();
  }

  private static GroupShard shard() {
    return new GroupShard(new ClassicGroups(SETTINGS, () -> "id"), 1_000_000_000, Map.of());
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
    runtime.onResigned(0, ++epoch);
    drain();
    while (log.acknowledge()) {
      drain();
    }
    runtime.onLeading(0, ++epoch);
    drain();
  }

  /** Runs a task on the shard. */
  public void ask(ShardRuntime.Task<GroupShard> task) {
    runtime.submit(
        0,
        task,
        refused -> {
          throw new AssertionError(refused);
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
      Effects.@Nullable Producer producer,
      Consumer<ErrorCode> answer) {
    CommitRequest request =
        new CommitRequest(
            new Committer("", null, -1, producer != null, true),
            producer,
            List.of(
                new CommitRequest.Offset(partition, new CommittedOffset(offset, -1, "", 1, -1))));
    ask(
        (shard, nowMs, out) ->
            shard.commit(group, request, codes -> answer.accept(codes.get(0)), nowMs, out));
  }

  /** Commits or aborts a producer's transaction. */
  public void end(long producerId, boolean committed) {
    log.end(producerId, committed, offset -> runtime.onMarker(0, producerId, offset, committed));
  }

  /** Acknowledges the oldest in-flight append. */
  public void acknowledge() {
    log.acknowledge();
    drain();
  }

  /** Returns the running coordinator's offsets, by group and partition. */
  public Map<String, Long> living() {
    Map<String, Long> offsets = new TreeMap<>();
    ask((shard, nowMs, out) -> offsets.putAll(offsets(shard)));
    return offsets;
  }

  /** Returns the offsets that a new coordinator would load from the log. */
  public Map<String, Long> replayed() {
    GroupShard reader = shard();
    log.load(reader);
    return offsets(reader);
  }

  private static Map<String, Long> offsets(GroupShard shard) {
    Map<String, Long> offsets = new TreeMap<>();
    for (Group group : shard.groups()) {
      shard
          .offsets(group.id())
          .forEach((p, committed) -> offsets.put(group.id() + " " + p, committed.offset()));
    }
    return offsets;
  }
}
