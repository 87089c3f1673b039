package io.castellan.kafka.protocol.record;

import io.castellan.kafka.protocol.schema.Versions;

/**
 * The last record of a snapshot.
 *
 * @param version the version in which the record is serialized
 */
@Versions(last = 0, flexibleSince = 0)
public record SnapshotFooterRecord(short version) implements RaftControlRecord {}
