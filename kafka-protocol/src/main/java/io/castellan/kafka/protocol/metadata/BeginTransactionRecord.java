package io.castellan.kafka.protocol.metadata;

import io.castellan.kafka.protocol.schema.Default;
import io.castellan.kafka.protocol.schema.Tag;
import io.castellan.kafka.protocol.schema.Versions;
import org.jspecify.annotations.Nullable;

/** Begins a group of records that take effect together, across batches (KIP-868). */
@Versions(last = 0, flexibleSince = 0)
public record BeginTransactionRecord(@Tag(0) @Default("null") @Nullable String name)
    implements MetadataRecord {}
