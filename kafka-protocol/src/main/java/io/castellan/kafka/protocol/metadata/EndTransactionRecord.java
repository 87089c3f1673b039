package io.castellan.kafka.protocol.metadata;

import io.castellan.kafka.protocol.schema.Versions;

/** Commits the records since the {@link BeginTransactionRecord}. */
@Versions(last = 0, flexibleSince = 0)
public record EndTransactionRecord() implements MetadataRecord {}
