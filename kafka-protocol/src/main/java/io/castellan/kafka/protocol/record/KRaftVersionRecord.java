package io.castellan.kafka.protocol.record;

import io.castellan.kafka.protocol.schema.Versions;

/**
 * Sets the finalized level of {@code kraft.version} (KIP-853).
 *
 * @param version the version in which the record is serialized
 */
@Versions(last = 0, flexibleSince = 0)
public record KRaftVersionRecord(short version, short kRaftVersion) implements RaftControlRecord {}
