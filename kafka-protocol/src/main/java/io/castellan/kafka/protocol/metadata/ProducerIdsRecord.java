package io.castellan.kafka.protocol.metadata;

import io.castellan.kafka.protocol.schema.Default;
import io.castellan.kafka.protocol.schema.Versions;

/**
 * Hands a block of producer ids to a broker.
 *
 * @param nextProducerId the first id after the block
 */
@Versions(last = 0, flexibleSince = 0)
public record ProducerIdsRecord(int brokerId, @Default("-1") long brokerEpoch, long nextProducerId)
    implements MetadataRecord {}
