package io.castellan.server.copy.state;

import io.castellan.server.copy.core.OffsetRange;
import io.castellan.server.copy.core.TopicSpec;
import io.castellan.server.kafkaclient.PartitionId;
import java.util.Map;

/**
 * What a cluster or a backup has, or should have.
 *
 * @param logs the start and end of each partition for which they are known
 */
public record Inventory(
    Map<String, TopicSpec> topics, Map<PartitionId, OffsetRange> logs, ClusterState state) {}
