package io.castellan.server.console.client;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.message.ListOffsets;
import io.castellan.kafka.protocol.message.Metadata;
import io.castellan.server.kafkaclient.KafkaCall;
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
  /** The special ListOffsets timestamp that requests the earliest offset (the log start offset). */
  public static final long EARLIEST = -2;

  /** The special ListOffsets timestamp that requests the latest offset (the high watermark). */
  public static final long LATEST = -1;

  /** The special timestamp for the first offset on the leader's disk (KIP-405). */
  public static final long LOCAL_START = -4;

  /** The special timestamp for the last offset in remote storage (KIP-1005). */
  public static final long LAST_UPLOADED = -5;

  private static final byte READ_UNCOMMITTED = 0;
  private static final byte READ_COMMITTED = 1;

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
   * @param timestamp milliseconds since the epoch, {@link #EARLIEST} or {@link #LATEST}
   * @param onFailure receives the message for each broker that did not respond
   */
  public static Map<PartitionId, Long> fetch(
      KafkaClusterClient kafka,
      Collection<Metadata.Response.Topic> topics,
      long timestamp,
      Consumer<String> onFailure) {
    return fetch(kafka, topics, timestamp, READ_UNCOMMITTED, onFailure);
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
    return fetch(kafka, topics, LATEST, READ_COMMITTED, onFailure);
  }

  private static Map<PartitionId, Long> fetch(
      KafkaClusterClient kafka,
      Collection<Metadata.Response.Topic> topics,
      long timestamp,
      byte isolationLevel,
      Consumer<String> onFailure) {
    RequestBatch batch = new RequestBatch();
    for (Metadata.Response.Topic topic : topics) {
      for (Metadata.Response.Partition partition : topic.partitions()) {
        if (partition.leaderId() >= 0) {
          batch.add(
              partition.leaderId(),
              String.valueOf(topic.name()),
              partition.partitionIndex(),
              timestamp);
        }
      }
    }
    Map<PartitionId, Long> offsets = new HashMap<>();
    batch.send(
        kafka,
        isolationLevel,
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
   * @param timestamp {@link #LOCAL_START} or {@link #LAST_UPLOADED}
   */
  public static Map<PartitionId, Long> fetchTier(
      KafkaClusterClient kafka,
      Map<PartitionId, Integer> leaders,
      long timestamp,
      Consumer<String> onFailure) {
    RequestBatch batch = new RequestBatch();
    leaders.forEach((id, leader) -> batch.add(leader, id.topic(), id.partition(), timestamp));
    Map<PartitionId, Long> offsets = new HashMap<>();
    batch.send(kafka, READ_UNCOMMITTED, (id, found) -> offsets.put(id, found.offset()), onFailure);
    return offsets;
  }

  /** Returns whether a broker is new enough to have tiered storage. */
  public static boolean knowsTiers(KafkaClusterClient kafka) {
    return kafka.apiVersions().apiKeys().stream()
        .anyMatch(
            api ->
                api.apiKey() == ApiKey.LIST_OFFSETS.id()
                    && api.maxVersion() >= minVersion(LOCAL_START));
  }

  private static int minVersion(long timestamp) {
    return timestamp == LAST_UPLOADED ? 9 : timestamp == LOCAL_START ? 8 : 1;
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
    batch.send(kafka, READ_UNCOMMITTED, found::put, onFailure);
    return found;
  }

  /** The partitions to look up, grouped into one ListOffsets request per leader. */
  private static final class RequestBatch {
    private final Map<Integer, Map<String, List<ListOffsets.Request.Partition>>> byLeader =
        new HashMap<>();

    private int minVersion = 1;
    private boolean byTime;

    void add(int leader, String topic, int partition, long timestamp) {
      byTime |= timestamp >= 0;
      minVersion = Math.max(minVersion, minVersion(timestamp));
      byLeader
          .computeIfAbsent(leader, id -> new HashMap<>())
          .computeIfAbsent(topic, name -> new ArrayList<>())
          .add(new ListOffsets.Request.Partition(partition, -1, timestamp, 1));
    }

    /**
     * Sends the requests, and passes on the result of each partition that has no error. A failed
     * search by time is reported, because it would look as if no record were that late.
     */
    void send(
        KafkaClusterClient kafka,
        byte isolationLevel,
        BiConsumer<PartitionId, OffsetAndTimestamp> onResult,
        Consumer<String> onFailure) {
      Map<Integer, KafkaCall<?, ListOffsets.Response>> calls = new TreeMap<>();
      byLeader.forEach(
          (leader, partitions) -> calls.put(leader, call(partitions, isolationLevel, minVersion)));
      for (ListOffsets.Response response : kafka.sendToEach(calls, byTime, onFailure).values()) {
        for (ListOffsets.Response.TopicResponse topic : response.topics()) {
          for (ListOffsets.Response.PartitionResponse partition : topic.partitions()) {
            if (partition.errorCode() == 0) {
              onResult.accept(
                  new PartitionId(topic.name(), partition.partitionIndex()),
                  new OffsetAndTimestamp(partition.offset(), partition.timestamp()));
            } else if (byTime) {
              onFailure.accept(
                  KafkaErrorTranslator.describe(
                      partition.errorCode(), null, "search topic " + topic.name() + " by time"));
            }
          }
        }
      }
    }
  }

  private static KafkaCall<?, ListOffsets.Response> call(
      Map<String, List<ListOffsets.Request.Partition>> partitions,
      byte isolationLevel,
      int minVersion) {
    List<ListOffsets.Request.Topic> topics = new ArrayList<>();
    partitions.forEach((topic, list) -> topics.add(new ListOffsets.Request.Topic(topic, list)));
    return KafkaCall.of(
            new ListOffsets.Request(
                -1, isolationLevel, topics, KafkaClusterClient.ADMIN_TIMEOUT_MS),
            ListOffsets.Response.class)
        .since(isolationLevel == READ_COMMITTED ? 2 : minVersion);
  }
}
