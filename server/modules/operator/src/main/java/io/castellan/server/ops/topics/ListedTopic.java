package io.castellan.server.ops.topics;

import io.castellan.kafka.protocol.message.Metadata;
import io.castellan.server.ops.LocalServerStatusProvider;
import io.castellan.server.ops.client.PartitionHealth;

/** What the metadata alone says about a topic. */
public record ListedTopic(
    String name, boolean internal, int partitions, int replicationFactor, PartitionHealth health) {

  public static ListedTopic of(Metadata.Response.Topic topic, LocalServerStatusProvider servers) {
    String name = String.valueOf(topic.name());
    return new ListedTopic(
        name,
        topic.isInternal() || InternalTopics.contains(servers, name),
        topic.partitions().size(),
        // A partition has more replicas while it moves.
        topic.partitions().stream().mapToInt(p -> p.replicaNodes().size()).min().orElse(0),
        PartitionHealth.of(topic));
  }
}
