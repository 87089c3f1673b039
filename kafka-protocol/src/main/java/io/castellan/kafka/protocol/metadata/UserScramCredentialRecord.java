package io.castellan.kafka.protocol.metadata;

import io.castellan.kafka.protocol.Bytes;
import io.castellan.kafka.protocol.schema.Versions;

/**
 * Sets a user's credential for one SCRAM mechanism.
 *
 * @param mechanism 1 for SCRAM-SHA-256 and 2 for SCRAM-SHA-512
 */
@Versions(last = 0, flexibleSince = 0)
public record UserScramCredentialRecord(
    String name, byte mechanism, Bytes salt, Bytes storedKey, Bytes serverKey, int iterations)
    implements MetadataRecord {}
