package io.castellan.kafka.protocol.record;

import io.castellan.kafka.protocol.schema.Versions;

/**
 * The first record of a snapshot.
 *
 * @param version the version in which the record is serialized
 * @param lastContainedLogTimestamp the append time of the last log record that the snapshot covers
 */
@Versions(last = 0, flexibleSince = 0)
public record SnapshotHeaderRecord(short version, long lastContainedLogTimestamp)
    implements RaftControlRecord {}
