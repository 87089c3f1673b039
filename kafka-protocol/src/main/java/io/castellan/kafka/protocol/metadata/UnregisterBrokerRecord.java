package io.castellan.kafka.protocol.metadata;

import io.castellan.kafka.protocol.schema.Versions;

/** Removes a broker's registration. */
@Versions(last = 0, flexibleSince = 0)
public record UnregisterBrokerRecord(int brokerId, long brokerEpoch) implements MetadataRecord {}
