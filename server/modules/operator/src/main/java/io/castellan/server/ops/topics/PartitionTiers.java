package io.castellan.server.ops.topics;

import io.castellan.kafka.protocol.message.Metadata;
import io.castellan.server.failure.OperationException;
import io.castellan.server.kafkaclient.PartitionId;
import io.castellan.server.kafkaclient.PartitionLeaders;
import io.castellan.server.kafkaclient.TopicCalls;
import io.castellan.server.kafkaclient.admin.ConfigTarget;
import io.castellan.server.ops.OpenApiDescription;
import io.castellan.server.ops.client.KafkaClusterClient;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** How a partition of a tiered topic is divided between local disks and remote storage. */
public record PartitionTiers(
    @Nullable Long localStartOffset,
    @OpenApiDescription("-1 if nothing has been uploaded") @Nullable Long lastUploadedOffset,
    @OpenApiDescription("The records that are only on local disks, with the active segment's")
        @Nullable Long uploadLag,
    @OpenApiDescription("Known if this node has a replica; needs Describe on the cluster")
        @Nullable Long remoteSizeBytes) {

  /** Returns the tiers of every partition, or none if the topic is not tiered. */
  static Map<PartitionId, PartitionTiers> fetch(
      KafkaClusterClient kafka,
      Metadata.Response.Topic topic,
      Map<PartitionId, Long> starts,
      Map<PartitionId, Long> ends,
      Function<PartitionId, @Nullable Long> remoteSizes,
      Consumer<String> onFailure) {
    String name = String.valueOf(topic.name());
    Boolean enabled = isEnabled(kafka, name);
    if (Boolean.FALSE.equals(enabled)) {
      return Map.of();
    }
    PartitionLeaders leaders = kafka.leaders(List.of(topic));
    Map<PartitionId, Long> uploaded =
        leaders.offsets(TopicCalls.LATEST_TIERED, enabled == null ? failure -> {} : onFailure);
    if (enabled == null && uploaded.values().stream().allMatch(offset -> offset < 0)) {
      return Map.of();
    }
    Map<PartitionId, Long> localStarts = leaders.offsets(TopicCalls.EARLIEST_LOCAL, onFailure);
    Map<PartitionId, PartitionTiers> tiers = new HashMap<>();
    for (Metadata.Response.Partition partition : topic.partitions()) {
      PartitionId id = new PartitionId(name, partition.partitionIndex());
      Long start = starts.get(id);
      Long end = ends.get(id);
      Long last = uploaded.get(id);
      Long lag =
          start == null || end == null || last == null
              ? null
              : Long.valueOf(Math.max(0, end - Math.max(start, last + 1)));
      tiers.put(id, new PartitionTiers(localStarts.get(id), last, lag, remoteSizes.apply(id)));
    }
    return tiers;
  }

  /** Returns null if the user may not read the topic's config. */
  static @Nullable Boolean isEnabled(KafkaClusterClient kafka, String topic) {
    try {
      return kafka
          .configs()
          .value(ConfigTarget.topic(topic), "remote.storage.enable")
          .equalsIgnoreCase("true");
    } catch (OperationException e) {
      return null;
    }
  }
}
