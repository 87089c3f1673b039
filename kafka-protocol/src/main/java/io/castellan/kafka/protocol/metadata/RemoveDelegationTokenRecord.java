package io.castellan.kafka.protocol.metadata;

import io.castellan.kafka.protocol.schema.Versions;

/** Deletes a delegation token. */
@Versions(last = 0, flexibleSince = 0)
public record RemoveDelegationTokenRecord(String tokenId) implements MetadataRecord {}
