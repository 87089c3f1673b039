package io.castellan.server.kafka.coordinator;

import io.castellan.kafka.protocol.ErrorCode;

/**
 * A shard that was loaded from its checkpoint and log and does not serve requests yet.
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
    long durationMs) {}
