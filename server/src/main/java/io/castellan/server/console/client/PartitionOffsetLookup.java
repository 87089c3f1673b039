package io.castellan.server.console.client;

import io.castellan.kafka.protocol.message.ListOffsets;
import io.castellan.kafka.protocol.message.Metadata;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;

/** Looks up offsets by time with ListOffsets, sending one request to each partition leader. */
public final class PartitionOffsetLookup {
  /** The timestamp that stands for the log start offset. */
  public static final long EARLIEST = -2;

  /** The timestamp that stands for the high watermark. */
  public static final long LATEST = -1;

  private PartitionOffsetLookup() {}

  /**
   * Returns, for each partition of the given topics, the offset of the first record at or after a
   * time. The result omits a partition that has no leader, no such record or an error.
   *
   * @param timestamp milliseconds since the epoch, {@link #EARLIEST} or {@link #LATEST}
   * @param onFailure receives the message for each broker that did not respond
   */
  public static Map<PartitionId, Long> fetch(
      KafkaClusterClient kafka,
      Collection<Metadata.Response.Topic> topics,
      long timestamp,
      Consumer<String> onFailure) {
    Map<Integer, Map<String, List<ListOffsets.Request.Partition>>> byLeader = new TreeMap<>();
    for (Metadata.Response.Topic topic : topics) {
      for (Metadata.Response.Partition partition : topic.partitions()) {
        if (partition.leaderId() >= 0) {
          byLeader
              .computeIfAbsent(partition.leaderId(), leader -> new HashMap<>())
              .computeIfAbsent(String.valueOf(topic.name()), name -> new ArrayList<>())
              .add(new ListOffsets.Request.Partition(partition.partitionIndex(), -1, timestamp, 1));
        }
      }
    }
    Map<Integer, KafkaCall<?, ListOffsets.Response>> calls = new TreeMap<>();
    byLeader.forEach((leader, partitions) -> calls.put(leader, call(partitions)));

    Map<PartitionId, Long> offsets = new HashMap<>();
    for (ListOffsets.Response response : kafka.sendToEach(calls, onFailure).values()) {
      for (ListOffsets.Response.TopicResponse topic : response.topics()) {
        for (ListOffsets.Response.PartitionResponse partition : topic.partitions()) {
          if (partition.errorCode() == 0 && partition.offset() >= 0) {
            offsets.put(
                new PartitionId(topic.name(), partition.partitionIndex()), partition.offset());
          }
        }
      }
    }
    return offsets;
  }

  private static KafkaCall<?, ListOffsets.Response> call(
      Map<String, List<ListOffsets.Request.Partition>> partitions) {
    List<ListOffsets.Request.Topic> topics = new ArrayList<>();
    partitions.forEach((topic, list) -> topics.add(new ListOffsets.Request.Topic(topic, list)));
    return KafkaCall.of(
            new ListOffsets.Request(-1, (byte) 0, topics, KafkaClusterClient.ADMIN_TIMEOUT_MS),
            ListOffsets.Response.class)
        .since(1);
  }
}
