package io.castellan.server.kafka.coordinator;

import io.castellan.kafka.protocol.ErrorCode;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import java.util.function.Supplier;

/**
 * Builds the shards of one internal topic from their logs. Thread-safe.
 *
 * @param <S> the shard type
 */
public final class CoordinatorShardLoader<S extends CoordinatorShard> {
  private final String topic;
  private final Supplier<S> factory;
  private final CoordinatorLog log;
  private final IntFunction<Executor> executors;
  private final LongAdder unreadable = new LongAdder();

  /**
   * Creates a loader.
   *
   * @param topic the internal topic's name, for logging
   * @param factory creates an empty shard
   * @param executors returns the executor that may block on a partition's log directory. Each
   *     directory has its own, so that a stalled disk delays only the coordinators on it
   */
  public CoordinatorShardLoader(
      String topic, Supplier<S> factory, CoordinatorLog log, IntFunction<Executor> executors) {
    this.topic = topic;
    this.factory = factory;
    this.log = log;
    this.executors = executors;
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
    log.whenRecovered(
        partition,
        () -> executors.apply(partition).execute(() -> onLoaded.accept(read(partition))));
  }

  private CoordinatorLoadResult<S> read(int partition) {
    long startNanos = System.nanoTime();
    S shard = factory.get();
    LenientReplayer sink = sinkFor(partition, shard);
    CoordinatorLoader loader = new CoordinatorLoader(sink);
    ErrorCode error = log.read(partition, loader);
    return new CoordinatorLoadResult<>(
        shard,
        error,
        loader,
        sink.skippedCount(),
        TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNanos));
  }

  /** Returns a sink that replays records into the shard, and skips and counts unreadable ones. */
  LenientReplayer sinkFor(int partition, S shard) {
    return new LenientReplayer(topic, partition, shard, unreadable);
  }

  /** Returns the number of unreadable records skipped since startup. */
  long unreadableCount() {
    return unreadable.sum();
  }
}
