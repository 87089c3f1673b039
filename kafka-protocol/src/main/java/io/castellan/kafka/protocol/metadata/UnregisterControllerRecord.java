package io.castellan.kafka.protocol.metadata;

import io.castellan.kafka.protocol.schema.Versions;

/** Removes a controller's registration. */
@Versions(last = 0, flexibleSince = 0)
public record UnregisterControllerRecord(int controllerId) implements MetadataRecord {}
