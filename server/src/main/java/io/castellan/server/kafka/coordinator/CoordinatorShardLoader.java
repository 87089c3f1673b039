package io.castellan.server.kafka.coordinator;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.log.FetchIsolation;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import java.util.function.Supplier;

/**
 * Builds the shards of one internal topic from their checkpoints and logs. Thread-safe.
 *
 * @param <S> the shard type
 */
public final class CoordinatorShardLoader<S extends CoordinatorShard> {
  private final String topic;
  private final Supplier<S> factory;
  private final CoordinatorLog log;
  private final IntFunction<CoordinatorDiskAccess> disks;
  private final LongAdder unreadable = new LongAdder();

  /**
   * Creates a loader.
   *
   * @param topic the internal topic's name, for logging
   * @param factory creates an empty shard
   * @param disks returns the access to the log directory that currently holds a partition
   */
  public CoordinatorShardLoader(
      String topic,
      Supplier<S> factory,
      CoordinatorLog log,
      IntFunction<CoordinatorDiskAccess> disks) {
    this.topic = topic;
    this.factory = factory;
    this.log = log;
    this.disks = disks;
  }

  /** Creates a loader whose partitions are all in one log directory. */
  public CoordinatorShardLoader(
      String topic,
      Executor executor,
      Supplier<S> factory,
      CoordinatorLog log,
      CoordinatorStateCheckpointStore checkpoints) {
    this(topic, factory, log, partition -> new CoordinatorDiskAccess(executor, checkpoints));
  }

  String topic() {
    return topic;
  }

  /**
   * Returns the internal topic's log, from which coordinator shards are loaded and to which they
   * must append.
   */
  CoordinatorLog log() {
    return log;
  }

  /**
   * Loads a partition into a new shard.
   *
   * @param onLoaded called on the loading thread, the only one that has seen the shard
   */
  void load(int partition, Consumer<CoordinatorLoadResult<S>> onLoaded) {
    CoordinatorDiskAccess disk = disks.apply(partition);
    disk.loader().execute(() -> onLoaded.accept(read(partition, disk.checkpoints())));
  }

  private CoordinatorLoadResult<S> read(
      int partition, CoordinatorStateCheckpointStore checkpoints) {
    long startNanos = System.nanoTime();
    S shard = factory.get();
    LenientCoordinatorRecordReplayer sink = sinkFor(partition, shard);
    long from = checkpoints.restore(partition, sink);
    if (from >= 0) {
      CoordinatorLoadResult<S> result = replayLog(partition, from, shard, sink, startNanos);
      if (from == 0 || !result.loader().hasOffsetGap()) {
        return result;
      }
      checkpoints.discard(partition);
    }
    S emptyShard = factory.get();
    return replayLog(partition, 0, emptyShard, sinkFor(partition, emptyShard), startNanos);
  }

  private CoordinatorLoadResult<S> replayLog(
      int partition, long from, S shard, LenientCoordinatorRecordReplayer sink, long startNanos) {
    CoordinatorLoader loader = new CoordinatorLoader(sink, from);
    ErrorCode error = log.read(partition, from, FetchIsolation.LOG_END, loader);
    return new CoordinatorLoadResult<>(
        shard,
        error,
        from,
        loader,
        sink.skippedCount(),
        TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNanos));
  }

  /** Returns a sink that replays records into the shard, and skips and counts unreadable ones. */
  LenientCoordinatorRecordReplayer sinkFor(int partition, S shard) {
    return new LenientCoordinatorRecordReplayer(topic, partition, shard, unreadable);
  }

  /** Returns the number of unreadable records skipped since startup. */
  long unreadableCount() {
    return unreadable.sum();
  }

  /**
   * Lets the checkpoint store update a partition's checkpoint after its log has grown; see {@link
   * CoordinatorStateCheckpointStore#onRound}.
   */
  void onCheckpointRound(int partition) {
    disks.apply(partition).checkpoints().onRound(partition);
  }
}
