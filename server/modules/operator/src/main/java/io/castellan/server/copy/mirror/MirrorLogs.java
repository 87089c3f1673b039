package io.castellan.server.copy.mirror;

import io.castellan.kafka.protocol.message.Metadata;
import io.castellan.server.copy.ClusterLogs;
import io.castellan.server.copy.Copier;
import io.castellan.server.copy.CopyCursor;
import io.castellan.server.copy.PartitionFailures;
import io.castellan.server.copy.core.TopicSpec;
import io.castellan.server.copy.mirror.PositionGate.CopyEnd;
import io.castellan.server.copy.mirror.PositionGate.SourceEnd;
import io.castellan.server.kafkaclient.ClusterClient;
import io.castellan.server.kafkaclient.PartitionId;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Shows a {@link PositionGate} the source and the copier.
 *
 * @param awaited the topics to wait for, including new ones that the mirror has yet to see
 */
record MirrorLogs(
    ClusterClient source,
    Copier copier,
    Supplier<Map<String, TopicSpec>> followed,
    Predicate<String> awaited)
    implements PositionGate.Logs {
  @Override
  public Map<PartitionId, SourceEnd> sourceEnds(Predicate<String> topics) {
    Metadata.Response metadata = source.allMetadata();
    Map<PartitionId, SourceEnd> ends = new HashMap<>();
    for (var topic : metadata.topics()) {
      String name = String.valueOf(topic.name());
      if (!topic.isInternal() && topics.test(name) && awaited.test(name)) {
        var unknown =
            new SourceEnd(
                TopicSpec.originOf(metadata.clusterId(), name, topic.topicId()), SourceEnd.UNKNOWN);
        topic
            .partitions()
            .forEach(each -> ends.put(new PartitionId(name, each.partitionIndex()), unknown));
      }
    }
    ClusterLogs logs = new ClusterLogs(source, "source");
    PartitionFailures staysUnknown = (id, e) -> {};
    logs.ends(logs.locate(ends.keySet(), staysUnknown), staysUnknown)
        .forEach((id, offset) ->
            ends.computeIfPresent(id, (same, end) -> new SourceEnd(end.origin(), offset)));
    return ends;
  }

  @Override
  public Map<PartitionId, CopyEnd> copyEnds() {
    Map<String, TopicSpec> topics = followed.get();
    Map<PartitionId, CopyEnd> ends = new HashMap<>();
    for (CopyCursor cursor : copier.cursors()) {
      TopicSpec topic = topics.get(cursor.id.topic());
      if (topic != null) {
        // In this order, because the start moves before the copy skips to it.
        long copied = cursor.copied();
        ends.put(cursor.id, new CopyEnd(topic.origin(), copied, cursor.sourceStart()));
      }
    }
    return ends;
  }
}
