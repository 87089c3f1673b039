package io.castellan.kafka.protocol.metadata;

import io.castellan.kafka.protocol.schema.Versions;

/**
 * Clears the eligible leader replicas of a topic's partitions (KIP-966).
 *
 * @param topicName the topic, or empty for all topics
 */
@Versions(last = 0, flexibleSince = 0)
public record ClearElrRecord(String topicName) implements MetadataRecord {}
