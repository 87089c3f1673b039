package io.castellan.server.ops.client;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.Metadata;
import io.castellan.server.kafkaclient.ClusterClient;
import io.castellan.server.kafkaclient.ClusterException;
import io.castellan.server.kafkaclient.KafkaCall;
import io.castellan.server.kafkaclient.PartitionId;
import io.castellan.server.kafkaclient.TopicCalls;
import io.castellan.server.kafkaclient.TopicCalls.Found;
import io.castellan.server.kafkaclient.TopicCalls.Lookup;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/** Looks up offsets by time with ListOffsets, sending one request to each partition leader. */
public final class PartitionOffsetLookup {

  private PartitionOffsetLookup() {}

  /**
   * The offset and timestamp of the first record at or after a requested time. Both values are -1
   * if there is no such record.
   */
  public record OffsetAndTimestamp(long offset, long timestamp) {}

  /**
   * Returns, for each partition of the given topics, the offset of the first record at or after a
   * time. The result omits a partition that has no leader, no such record or an error.
   *
   * @param timestamp milliseconds since the epoch, {@link TopicCalls#EARLIEST} or {@link
   *     TopicCalls#LATEST}
   * @param onFailure receives the message for each broker that did not respond
   */
  public static Map<PartitionId, Long> fetch(
      KafkaClusterClient kafka,
      Collection<Metadata.Response.Topic> topics,
      long timestamp,
      Consumer<String> onFailure) {
    return fetch(kafka, topics, timestamp, false, onFailure);
  }

  /**
   * Returns the last stable offsets, where read_committed consumers stop. The result omits a
   * partition that has no leader or an error.
   *
   * @param onFailure receives the message for each broker that did not respond
   */
  public static Map<PartitionId, Long> fetchLastStable(
      KafkaClusterClient kafka,
      Collection<Metadata.Response.Topic> topics,
      Consumer<String> onFailure) {
    return fetch(kafka, topics, TopicCalls.LATEST, true, onFailure);
  }

  private static Map<PartitionId, Long> fetch(
      KafkaClusterClient kafka,
      Collection<Metadata.Response.Topic> topics,
      long timestamp,
      boolean readCommitted,
      Consumer<String> onFailure) {
    RequestBatch batch = new RequestBatch();
    leaders(topics)
        .forEach((id, leader) -> batch.add(leader, id.topic(), id.partition(), timestamp));
    Map<PartitionId, Long> offsets = new HashMap<>();
    batch.send(
        kafka,
        readCommitted,
        (partition, found) -> {
          if (found.offset() >= 0) {
            offsets.put(partition, found.offset());
          }
        },
        onFailure);
    return offsets;
  }

  /**
   * Returns an offset of tiered storage, which is -1 if there is none. The result omits a partition
   * with an error.
   *
   * @param timestamp {@link TopicCalls#EARLIEST_LOCAL} or {@link TopicCalls#LATEST_TIERED}
   */
  public static Map<PartitionId, Long> fetchTier(
      KafkaClusterClient kafka,
      Map<PartitionId, Integer> leaders,
      long timestamp,
      Consumer<String> onFailure) {
    RequestBatch batch = new RequestBatch();
    leaders.forEach((id, leader) -> batch.add(leader, id.topic(), id.partition(), timestamp));
    Map<PartitionId, Long> offsets = new HashMap<>();
    batch.send(kafka, false, (id, found) -> offsets.put(id, found.offset()), onFailure);
    return offsets;
  }

  /** Returns whether a broker is new enough to have tiered storage. */
  public static boolean knowsTiers(KafkaClusterClient kafka) {
    return kafka.apiVersions().apiKeys().stream()
        .anyMatch(
            api ->
                api.apiKey() == ApiKey.LIST_OFFSETS.id()
                    && api.maxVersion() >= TopicCalls.firstVersionWith(TopicCalls.EARLIEST_LOCAL));
  }

  /** Returns the leader of each partition that has one. */
  public static Map<PartitionId, Integer> leaders(Collection<Metadata.Response.Topic> topics) {
    Map<PartitionId, Integer> leaders = new HashMap<>();
    for (Metadata.Response.Topic topic : topics) {
      for (Metadata.Response.Partition partition : topic.partitions()) {
        if (partition.leaderId() >= 0) {
          leaders.put(
              new PartitionId(String.valueOf(topic.name()), partition.partitionIndex()),
              partition.leaderId());
        }
      }
    }
    return leaders;
  }

  /**
   * Looks up an offset in each partition by that partition's own timestamp. The result omits
   * partitions that have no leader or return an error. It includes partitions that have no record
   * at or after the timestamp.
   *
   * @param onFailure receives the message for each broker that did not respond
   */
  public static Map<PartitionId, OffsetAndTimestamp> search(
      KafkaClusterClient kafka,
      Map<PartitionId, Integer> leaders,
      Map<PartitionId, Long> timestamps,
      Consumer<String> onFailure) {
    RequestBatch batch = new RequestBatch();
    timestamps.forEach(
        (partition, timestamp) -> {
          Integer leader = leaders.get(partition);
          if (leader != null) {
            batch.add(leader, partition.topic(), partition.partition(), timestamp);
          }
        });
    Map<PartitionId, OffsetAndTimestamp> found = new HashMap<>();
    batch.send(kafka, false, found::put, onFailure);
    return found;
  }

  /** The partitions to look up, grouped into one ListOffsets request per leader. */
  private static final class RequestBatch {
    private final Map<Integer, List<Lookup>> byLeader = new HashMap<>();

    private boolean byTime;

    void add(int leader, String topic, int partition, long timestamp) {
      byTime |= timestamp >= 0;
      byLeader
          .computeIfAbsent(leader, id -> new ArrayList<>())
          .add(new Lookup(topic, partition, timestamp));
    }

    /**
     * Sends the requests, and passes on the result of each partition that has no error. A failed
     * search by time is reported, because it would look as if no record were that late.
     */
    void send(
        KafkaClusterClient kafka,
        boolean readCommitted,
        BiConsumer<PartitionId, OffsetAndTimestamp> onResult,
        Consumer<String> onFailure) {
      Map<Integer, KafkaCall<?, List<Found>>> calls = new TreeMap<>();
      int timeoutMs = ClusterClient.ADMIN_TIMEOUT_MS;
      byLeader.forEach(
          (leader, lookups) ->
              calls.put(leader, TopicCalls.listOffsets(lookups, readCommitted, timeoutMs)));
      for (List<Found> response : kafka.sendToEach(calls, byTime, onFailure).values()) {
        for (Found found : response) {
          if (found.error() == ErrorCode.NONE) {
            onResult.accept(
                new PartitionId(found.topic(), found.partition()),
                new OffsetAndTimestamp(found.offset(), found.timestamp()));
          } else if (byTime) {
            onFailure.accept(
                ClusterException.describe(
                    found.error().code(), null, "search topic " + found.topic() + " by time"));
          }
        }
      }
    }
  }
}
