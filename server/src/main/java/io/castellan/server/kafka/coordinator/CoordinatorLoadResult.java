package io.castellan.server.kafka.coordinator;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.log.FetchIsolation;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Supplier;

/**
 * A shard that was loaded from its checkpoint and log and is not yet published.
 *
 * @param error {@link ErrorCode#NONE}, or the error that stopped the log read
 * @param checkpointOffset the offset up to which the checkpoint was used; 0 without a checkpoint
 * @param loader the loader that replayed the rest of the log
 * @param skippedRecords the number of unreadable records
 */
record CoordinatorLoadResult<S extends CoordinatorShard>(
    S shard,
    ErrorCode error,
    long checkpointOffset,
    CoordinatorLoader loader,
    int skippedRecords,
    long durationMs) {

  /**
   * Loads a shard, blocking the calling thread on disk I/O.
   *
   * @param factory creates an empty shard
   * @param unreadable the metric that counts unreadable records
   */
  static <S extends CoordinatorShard> CoordinatorLoadResult<S> load(
      String topic,
      int partition,
      Supplier<S> factory,
      CoordinatorCheckpointStore checkpoints,
      CoordinatorLog log,
      LongAdder unreadable) {
    long startNanos = System.nanoTime();
    S shard = factory.get();
    SkippingRecordSink records = new SkippingRecordSink(topic, partition, shard, unreadable);
    long from = checkpoints.restore(partition, records);
    if (from < 0) {
      shard = factory.get();
      records = new SkippingRecordSink(topic, partition, shard, unreadable);
      from = 0;
    }
    CoordinatorLoader loader = new CoordinatorLoader(records);
    ErrorCode error = log.read(partition, from, FetchIsolation.LOG_END, loader);
    return new CoordinatorLoadResult<>(
        shard,
        error,
        from,
        loader,
        records.skippedCount(),
        TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNanos));
  }
}
