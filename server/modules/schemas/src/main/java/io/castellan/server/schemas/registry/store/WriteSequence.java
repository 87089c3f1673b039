package io.castellan.server.schemas.registry.store;

import io.castellan.kafka.protocol.record.RecordBatch;

/**
 * The next batch of the one idempotent producer (KIP-98) that all registries of a topic act as.
 *
 * <p>A leader appends each sequence number of a producer once, and in order. A writer takes its
 * number from the last batch that it has read, so its batch is appended only if it has missed none.
 * The loser of a race gets an error, or is acknowledged as a duplicate and dropped. Only reading
 * the batch back therefore shows that it was written.
 *
 * <p>Each batch ends with {@link RegistryChange#SEQUENCE}, so compaction keeps the last one, and
 * all readers agree on the number. A leader that has forgotten an idle producer accepts any number
 * (KIP-360), but again only once. A stale batch can thus be appended only if its writer pauses,
 * between reading and writing, for longer than {@code producer.id.expiration.ms}. The leader counts
 * that time from the last batch's timestamp, so a writer's slow clock shortens it.
 *
 * <p>A mirror or a restore drops producer ids, so the sequence restarts in a copy.
 */
record WriteSequence(short epoch, int next) {
  /**
   * Far above any id that a cluster allocates. The registries could not agree on an allocated one
   * without the exclusion that it is to provide.
   */
  static final long PRODUCER_ID = 0x5f73_6368_656d_6173L;

  static final WriteSequence FIRST = new WriteSequence((short) 0, 0);

  static WriteSequence after(RecordBatch batch) {
    return new WriteSequence(
        batch.producerEpoch(), RecordBatch.incrementSequence(batch.lastSequence(), 1));
  }

  /**
   * Begins a new epoch, for a leader that has forgotten the producer and then accepts only the
   * number 0 (before Kafka 2.5), or that remembers batches which its log has lost. That is always
   * safe if the batch changes nothing: it only fences the writers that have not read it.
   */
  WriteSequence restarted() {
    return new WriteSequence((short) (epoch + 1), 0);
  }
}
