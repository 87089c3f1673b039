package io.castellan.kafka.protocol.metadata;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.schema.Versions;

/** Creates a topic. A {@link PartitionRecord} follows for each partition. */
@Versions(last = 0, flexibleSince = 0)
public record TopicRecord(String name, Uuid topicId) implements MetadataRecord {}
