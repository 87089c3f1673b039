package io.castellan.server.kafka.log.segment;

/**
 * The result of an offset lookup by timestamp.
 *
 * @param timestamp the record's timestamp in ms, or -1 if only an offset was requested
 * @param leaderEpoch the leader epoch of the record's batch, or -1 if unknown
 */
public record TimestampAndOffset(long timestamp, long offset, int leaderEpoch) {}
