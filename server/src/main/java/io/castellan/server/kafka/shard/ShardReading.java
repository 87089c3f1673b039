package io.castellan.server.kafka.shard;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.log.Isolation;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Supplier;

/**
 * A shard that was loaded from its checkpoint and log and is not yet published.
 *
 * @param error {@link ErrorCode#NONE}, or the error that stopped the log read
 * @param checkpointOffset the offset up to which the checkpoint was used; 0 without a checkpoint
 * @param replay the loader that replayed the rest of the log
 * @param passedOver the number of unreadable records
 */
record ShardReading<S extends Shard>(
    S shard,
    ErrorCode error,
    long checkpointOffset,
    ShardLoader replay,
    int passedOver,
    long tookMs) {

  /**
   * Loads a shard, blocking the calling thread on disk I/O.
   *
   * @param factory creates an empty shard
   * @param unreadable the metric that counts unreadable records
   */
  static <S extends Shard> ShardReading<S> of(
      String topic,
      int partition,
      Supplier<S> factory,
      ShardCheckpoints checkpoints,
      ShardLog log,
      LongAdder unreadable) {
    long startNanos = System.nanoTime();
    S shard = factory.get();
    ReadableRecords records = new ReadableRecords(topic, partition, shard, unreadable);
    long from = checkpoints.restore(partition, records);
    if (from < 0) {
      shard = factory.get();
      records = new ReadableRecords(topic, partition, shard, unreadable);
      from = 0;
    }
    ShardLoader replay = new ShardLoader(records);
    ErrorCode error = log.read(partition, from, Isolation.LOG_END, replay);
    return new ShardReading<>(
        shard,
        error,
        from,
        replay,
        records.passedOver(),
        TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNanos));
  }
}
