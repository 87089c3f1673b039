package io.castellan.server.kafka.metadata;

import io.castellan.kafka.protocol.Uuid;
import java.util.SortedMap;
import org.jspecify.annotations.Nullable;

/**
 * A topic's replica assignment.
 *
 * @param partitions the assignments by partition index
 * @param topicId null if an older tool or broker created the topic and no ID has been assigned yet
 */
public record TopicAssignment(
    SortedMap<Integer, ReplicaAssignment> partitions, @Nullable Uuid topicId) {}
