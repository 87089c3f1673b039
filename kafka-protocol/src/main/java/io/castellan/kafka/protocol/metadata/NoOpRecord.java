package io.castellan.kafka.protocol.metadata;

import io.castellan.kafka.protocol.schema.Versions;

/** Changes nothing. An idle leader writes it to show that the log still advances. */
@Versions(last = 0, flexibleSince = 0)
public record NoOpRecord() implements MetadataRecord {}
