package io.castellan.kafka.protocol.metadata;

import io.castellan.kafka.protocol.schema.Versions;

/**
 * Sets the state of Apache Kafka's online migration from ZooKeeper (KIP-866).
 *
 * @param zkMigrationState 0 for none, 1 during the migration, 2 before it and 3 after it
 */
@Versions(last = 0, flexibleSince = 0)
public record ZkMigrationStateRecord(byte zkMigrationState) implements MetadataRecord {}
