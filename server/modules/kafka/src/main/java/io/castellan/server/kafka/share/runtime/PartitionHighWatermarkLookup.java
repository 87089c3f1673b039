package io.castellan.server.kafka.share.runtime;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.ListOffsets;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.interbroker.PerBrokerClientCache;
import io.castellan.server.kafka.metadata.ClusterImage;
import io.castellan.server.kafka.metadata.PartitionImage;
import io.castellan.server.kafka.partition.HostedPartitionRegistry;
import io.castellan.server.kafka.partition.PartitionHandle;
import io.castellan.server.kafkaclient.BrokerClient;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Looks up the high watermarks of partitions, locally or from their leaders. Thread-safe; callbacks
 * may run on any thread.
 */
public final class PartitionHighWatermarkLookup {
  /** The ListOffsets version, supported by every broker that can be in a cluster with this one. */
  private static final int VERSION = 5;

  private static final long LATEST = -1;
  private static final long EARLIEST = -2;
  private static final long UNKNOWN = -1;

  private final HostedPartitionRegistry partitions;
  private final Supplier<ClusterImage> cluster;
  private final PerBrokerClientCache<BrokerClient> clients;

  /**
   * Creates a lookup for the high watermarks of local and remote partitions.
   *
   * @param partitions the partitions hosted on this broker
   * @param cluster supplies the current partition leaders
   * @param clients the connections to other brokers
   */
  public PartitionHighWatermarkLookup(
      HostedPartitionRegistry partitions,
      Supplier<ClusterImage> cluster,
      PerBrokerClientCache<BrokerClient> clients) {
    this.partitions = partitions;
    this.cluster = cluster;
    this.clients = clients;
  }

  /**
   * Looks up the high watermark of a partition.
   *
   * @param callback receives it, or -1 if the leader is unavailable
   */
  public void find(TopicPartition partition, Consumer<Long> callback) {
    find(
        Set.of(partition),
        highWatermarks -> callback.accept(highWatermarks.getOrDefault(partition, UNKNOWN)));
  }

  /**
   * Looks up the high watermarks of partitions, with one request per leader.
   *
   * @param callback called once; partitions whose leader is unavailable are omitted
   */
  public void find(
      Collection<TopicPartition> requested, Consumer<Map<TopicPartition, Long>> callback) {
    find(requested, LATEST, callback);
  }

  /** Looks up log start offsets, as {@link #find(Collection, Consumer)} does high watermarks. */
  public void findStarts(
      Collection<TopicPartition> requested, Consumer<Map<TopicPartition, Long>> callback) {
    find(requested, EARLIEST, callback);
  }

  private void find(
      Collection<TopicPartition> requested,
      long timestamp,
      Consumer<Map<TopicPartition, Long>> callback) {
    Map<TopicPartition, Long> offsets = new ConcurrentHashMap<>();
    Map<BrokerClient, Map<String, List<ListOffsets.Request.Partition>>> remoteByLeader =
        new HashMap<>();
    ClusterImage image = cluster.get();
    for (TopicPartition partition : requested) {
      PartitionHandle hosted = partitions.find(partition);
      if (hosted != null && hosted.role().isLeader()) {
        offsets.put(
            partition,
            timestamp == LATEST ? hosted.view().highWatermark() : hosted.view().logStartOffset());
        continue;
      }
      PartitionImage partitionImage = image.partition(partition.topic(), partition.partition());
      BrokerClient leader =
          partitionImage == null ? null : clients.forBroker(image.broker(partitionImage.leader()));
      if (leader != null) {
        remoteByLeader
            .computeIfAbsent(leader, client -> new HashMap<>())
            .computeIfAbsent(partition.topic(), topic -> new ArrayList<>())
            .add(new ListOffsets.Request.Partition(partition.partition(), -1, timestamp, 1));
      }
    }
    if (remoteByLeader.isEmpty()) {
      callback.accept(offsets);
      return;
    }
    AtomicInteger pendingRequests = new AtomicInteger(remoteByLeader.size());
    Runnable onComplete =
        () -> {
          if (pendingRequests.decrementAndGet() == 0) {
            callback.accept(offsets);
          }
        };
    remoteByLeader.forEach(
        (leader, topics) -> sendListOffsets(leader, topics, offsets, onComplete));
  }

  private static void sendListOffsets(
      BrokerClient leader,
      Map<String, List<ListOffsets.Request.Partition>> topics,
      Map<TopicPartition, Long> offsets,
      Runnable onComplete) {
    List<ListOffsets.Request.Topic> requestTopics = new ArrayList<>();
    topics.forEach(
        (topic, requestPartitions) ->
            requestTopics.add(new ListOffsets.Request.Topic(topic, requestPartitions)));
    leader.send(
        ApiKey.LIST_OFFSETS,
        VERSION,
        new ListOffsets.Request(-1, (byte) 0, requestTopics, 0),
        ListOffsets.Response.class,
        response -> {
          for (ListOffsets.Response.TopicResponse topic : response.topics()) {
            for (ListOffsets.Response.PartitionResponse partitionResponse : topic.partitions()) {
              if (partitionResponse.errorCode() == ErrorCode.NONE.code()) {
                offsets.put(
                    new TopicPartition(topic.name(), partitionResponse.partitionIndex()),
                    partitionResponse.offset());
              }
            }
          }
          onComplete.run();
        },
        failure -> onComplete.run());
  }
}
