package io.castellan.server.kafka.coordinator;

import io.castellan.kafka.protocol.ErrorCode;

/**
 * A shard that was loaded from its log and does not serve requests yet.
 *
 * @param error {@link ErrorCode#NONE}, or the error that stopped the log read
 * @param loader the loader that replayed the log
 * @param skippedRecords the number of unreadable records
 */
record CoordinatorLoadResult<S extends CoordinatorShard>(
    S shard, ErrorCode error, CoordinatorLoader loader, int skippedRecords, long durationMs) {}
