package io.castellan.kafka.protocol.metadata;

import io.castellan.kafka.protocol.schema.Versions;
import org.jspecify.annotations.Nullable;

/**
 * Sets or deletes one dynamic configuration entry.
 *
 * @param resourceName the resource's name, or empty for the cluster default
 * @param value the new value, or null to delete the entry
 */
@Versions(last = 0, flexibleSince = 0)
public record ConfigRecord(
    byte resourceType, String resourceName, String name, @Nullable String value)
    implements MetadataRecord {}
