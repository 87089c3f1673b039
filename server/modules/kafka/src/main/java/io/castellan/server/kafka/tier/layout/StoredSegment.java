package io.castellan.server.kafka.tier.layout;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.kafka.tier.metadata.RemotePartition;

/** A segment as the keys of its objects name it, whether or not any metadata refers to it. */
public record StoredSegment(RemotePartition partition, long startOffset, Uuid id) {}
