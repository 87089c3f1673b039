package io.castellan.server.kafkaclient;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.Fetch;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiFunction;

/**
 * A consumer's fetch session with one broker (KIP-227), whose requests name only the partitions
 * that have changed. One call may be in flight, and a failed one ends the session.
 */
public final class ConsumerFetchSession {
  /**
   * Where to read a partition.
   *
   * @param topicId zero if the cluster has no ids. From Kafka 3.1, a recreated topic refuses the
   *     old one
   * @param lastEpoch that of the record before the offset, or -1. From Kafka 2.7, the leader
   *     reports if it has lost that record
   */
  public record Place(Uuid topicId, int leaderEpoch, long offset, int lastEpoch) {
    public Place(Uuid topicId, int leaderEpoch, long offset) {
      this(topicId, leaderEpoch, offset, -1);
    }
  }

  private static final int LAST_EPOCH_VERSION = 12;

  private final boolean readCommitted;
  private Map<PartitionId, Place> known = Map.of();
  private int id;
  private int epoch;

  public ConsumerFetchSession(boolean readCommitted) {
    this.readCommitted = readCommitted;
  }

  /**
   * Returns the next call, whose result has the partitions with news.
   *
   * @param read runs on the event loop, while the records are valid
   */
  public <T> KafkaCall<?, Map<PartitionId, T>> next(
      Map<PartitionId, Place> wanted,
      int maxBytes,
      int waitMs,
      BiFunction<PartitionId, Fetch.Response.PartitionData, T> read) {
    Map<String, Uuid> ids = new HashMap<>();
    known.forEach((partition, place) -> ids.put(partition.topic(), place.topicId));
    wanted.forEach((partition, place) -> ids.put(partition.topic(), place.topicId));
    return KafkaCall.byVersion(
            version -> request(version, wanted, ids, maxBytes, waitMs), Fetch.Response.class)
        .versions(4, TopicCalls.LAST_VERSION_BY_NAME + (ids.containsValue(Uuid.ZERO) ? 0 : 1))
        .map(response -> {
          advance(response, wanted);
          Map<Uuid, String> names = new HashMap<>();
          ids.forEach((name, topicId) -> names.put(topicId, name));
          Map<PartitionId, T> news = new HashMap<>();
          for (var topic : response.responses()) {
            String name =
                topic.topicId().isZero() ? topic.topic() : names.getOrDefault(topic.topicId(), "");
            for (var data : topic.partitions()) {
              PartitionId partition = new PartitionId(name, data.partitionIndex());
              if (wanted.containsKey(partition)) {
                news.put(partition, read.apply(partition, data));
              }
            }
          }
          return news;
        });
  }

  private Fetch.Request request(
      int version,
      Map<PartitionId, Place> wanted,
      Map<String, Uuid> ids,
      int maxBytes,
      int waitMs) {
    List<Map.Entry<PartitionId, Place>> changed = new ArrayList<>(wanted.entrySet());
    changed.removeIf(each -> each.getValue().equals(known.get(each.getKey())));
    // A broker that has no room for a session serves the partitions in this order.
    Collections.shuffle(changed);
    var topics =
        TopicCalls.byTopic(
            changed,
            each -> each.getKey().topic(),
            each ->
                new Fetch.Request.Partition(
                    each.getKey().partition(),
                    each.getValue().leaderEpoch,
                    each.getValue().offset,
                    version >= LAST_EPOCH_VERSION ? each.getValue().lastEpoch : -1,
                    -1,
                    maxBytes,
                    Uuid.ZERO,
                    Long.MAX_VALUE),
            (name, partitions) ->
                new Fetch.Request.Topic(name, ids.getOrDefault(name, Uuid.ZERO), partitions));
    var forgotten =
        TopicCalls.byTopic(
            known.keySet().stream().filter(partition -> !wanted.containsKey(partition)).toList(),
            PartitionId::topic,
            PartitionId::partition,
            (name, partitions) ->
                new Fetch.Request.ForgottenTopic(
                    name, ids.getOrDefault(name, Uuid.ZERO), partitions));
    return new Fetch.Request(
        null,
        -1,
        new Fetch.Request.ReplicaState(-1, -1),
        waitMs,
        /* minBytes= */ 1,
        maxBytes,
        /* isolationLevel= */ (byte) (readCommitted ? 1 : 0),
        id,
        epoch,
        topics,
        forgotten,
        "");
  }

  private void advance(Fetch.Response response, Map<PartitionId, Place> wanted) {
    if (id == 0) {
      ClusterException.check(response.errorCode(), null, "fetch");
    }
    id = response.errorCode() == ErrorCode.NONE.code() ? response.sessionId() : 0;
    epoch = id == 0 ? 0 : epoch % Integer.MAX_VALUE + 1;
    known = id == 0 ? Map.of() : wanted;
  }
}
