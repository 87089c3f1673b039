package io.castellan.kafka.protocol.metadata;

import io.castellan.kafka.protocol.schema.Default;
import io.castellan.kafka.protocol.schema.Tag;
import io.castellan.kafka.protocol.schema.Versions;
import org.jspecify.annotations.Nullable;

/** Discards the records since the {@link BeginTransactionRecord}. */
@Versions(last = 0, flexibleSince = 0)
public record AbortTransactionRecord(@Tag(0) @Default("null") @Nullable String reason)
    implements MetadataRecord {}
