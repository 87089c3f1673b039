package io.castellan.kafka.protocol.metadata;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.schema.Versions;

/** Deletes an ACL. */
@Versions(last = 0, flexibleSince = 0)
public record RemoveAccessControlEntryRecord(Uuid id) implements MetadataRecord {}
