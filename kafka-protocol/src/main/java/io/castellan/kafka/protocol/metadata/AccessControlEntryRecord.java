package io.castellan.kafka.protocol.metadata;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.schema.Versions;

/** Creates an ACL. The codes are those of the CreateAcls request. */
@Versions(last = 0, flexibleSince = 0)
public record AccessControlEntryRecord(
    Uuid id,
    byte resourceType,
    String resourceName,
    byte patternType,
    String principal,
    String host,
    byte operation,
    byte permissionType)
    implements MetadataRecord {}
