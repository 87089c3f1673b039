package io.castellan.kafka.protocol.metadata;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.schema.Versions;

/** Deletes a topic with its partitions and its configuration. */
@Versions(last = 0, flexibleSince = 0)
public record RemoveTopicRecord(Uuid topicId) implements MetadataRecord {}
