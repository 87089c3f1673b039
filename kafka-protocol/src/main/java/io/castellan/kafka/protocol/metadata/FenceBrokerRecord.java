package io.castellan.kafka.protocol.metadata;

import io.castellan.kafka.protocol.schema.Versions;

/** Fences a broker. Controllers now write {@link BrokerRegistrationChangeRecord} instead. */
@Versions(last = 0, flexibleSince = 0)
public record FenceBrokerRecord(int id, long epoch) implements MetadataRecord {}
