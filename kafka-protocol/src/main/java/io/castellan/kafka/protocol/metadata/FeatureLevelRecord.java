package io.castellan.kafka.protocol.metadata;

import io.castellan.kafka.protocol.schema.Versions;

/**
 * Sets the finalized level of a feature, such as {@code metadata.version}.
 *
 * @param featureLevel the level, or 0 to turn the feature off
 */
@Versions(last = 0, flexibleSince = 0)
public record FeatureLevelRecord(String name, short featureLevel) implements MetadataRecord {}
