package io.castellan.server.ops.groups;

import io.castellan.kafka.protocol.message.Metadata;
import io.castellan.server.kafkaclient.MetadataCalls;
import io.castellan.server.kafkaclient.PartitionId;
import io.castellan.server.kafkaclient.PartitionLeaders;
import io.castellan.server.kafkaclient.TopicCalls;
import io.castellan.server.kafkaclient.admin.AclBinding;
import io.castellan.server.ops.client.KafkaClusterClient;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;

/**
 * The age of the next record that a group has not consumed.
 *
 * @param estimated whether it comes from a {@link RecordAgeEstimator} and not from the record
 *     itself
 */
record ConsumerTimeLag(long millis, boolean estimated) {
  static final ConsumerTimeLag NONE = new ConsumerTimeLag(0, false);

  private static final int READ_OPERATION = AclBinding.Operation.READ.code();

  /**
   * Returns each partition's time lag, which is the age of its next unconsumed record. Partitions
   * whose time lag cannot be determined are omitted.
   *
   * @param offsets each partition's next offset to consume, which must be below its end offset
   */
  static Map<PartitionId, ConsumerTimeLag> fetch(
      KafkaClusterClient kafka, Map<PartitionId, Long> offsets) {
    if (offsets.isEmpty()) {
      return Map.of();
    }
    // Check Read permission before fetching, because every denied Fetch would add an entry to the
    // broker's authorizer log.
    List<Metadata.Response.Topic> topics = metadataWithPermissions(kafka, offsets.keySet());
    PartitionLeaders leaders = kafka.leaders(topics);
    Map<PartitionId, Long> readable = new HashMap<>(offsets);
    var permitted = kafka.leaders(topics.stream().filter(ConsumerTimeLag::mayRead).toList());
    readable.keySet().removeIf(id -> !permitted.get(id).exists());

    Map<PartitionId, Long> timestamps = RecordTimestampReader.read(kafka, leaders, readable);
    long nowMs = System.currentTimeMillis();
    Map<PartitionId, ConsumerTimeLag> lags = new HashMap<>();
    Map<PartitionId, RecordAgeEstimator> searches = new HashMap<>();
    offsets.forEach((id, offset) -> {
      Long timestamp = timestamps.get(id);
      if (timestamp != null) {
        lags.put(id, new ConsumerTimeLag(Math.max(0, nowMs - timestamp), false));
      } else if (leaders.get(id).exists()) {
        searches.put(id, new RecordAgeEstimator(offset, nowMs));
      }
    });
    lags.putAll(estimate(leaders, searches));
    return lags;
  }

  private static boolean mayRead(Metadata.Response.Topic topic) {
    return (topic.topicAuthorizedOperations() & (1 << READ_OPERATION)) != 0;
  }

  private static List<Metadata.Response.Topic> metadataWithPermissions(
      KafkaClusterClient kafka, Set<PartitionId> partitions) {
    List<String> topics = partitions.stream().map(PartitionId::topic).distinct().toList();
    return kafka.sendToAnyBroker(MetadataCalls.topicsWithOperations(topics)).topics();
  }

  /**
   * Estimates the age of the next unconsumed record in each partition. The binary searches of all
   * partitions run together: each round sends one ListOffsets request to each leader.
   */
  private static Map<PartitionId, ConsumerTimeLag> estimate(
      PartitionLeaders leaders, Map<PartitionId, RecordAgeEstimator> searches) {
    Map<PartitionId, ConsumerTimeLag> lags = new HashMap<>();
    Map<PartitionId, RecordAgeEstimator> pending = new HashMap<>(searches);
    for (int round = 0; round < RecordAgeEstimator.MAX_LOOKUPS && !pending.isEmpty(); round++) {
      Map<PartitionId, Long> timestamps = new HashMap<>();
      pending.forEach((id, search) -> timestamps.put(id, search.nextTimestamp()));
      Map<PartitionId, TopicCalls.Found> found = leaders.search(timestamps, false, failure -> {});
      pending.keySet().retainAll(found.keySet());
      found.forEach((id, record) -> {
        RecordAgeEstimator search = Objects.requireNonNull(pending.get(id));
        search.accept(record.offset(), record.timestamp());
        if (search.isDone()) {
          pending.remove(id);
          Long ageMs = search.ageMs();
          if (ageMs != null) {
            lags.put(id, new ConsumerTimeLag(ageMs, true));
          }
        }
      });
    }
    return lags;
  }
}
