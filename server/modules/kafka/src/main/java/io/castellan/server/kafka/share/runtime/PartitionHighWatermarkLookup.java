package io.castellan.server.kafka.share.runtime;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.interbroker.PerBrokerClientCache;
import io.castellan.server.kafka.metadata.ClusterImage;
import io.castellan.server.kafka.metadata.PartitionImage;
import io.castellan.server.kafka.partition.HostedPartitionRegistry;
import io.castellan.server.kafka.partition.PartitionHandle;
import io.castellan.server.kafkaclient.BrokerClient;
import io.castellan.server.kafkaclient.TopicCalls;
import io.castellan.server.kafkaclient.TopicCalls.Found;
import io.castellan.server.kafkaclient.TopicCalls.Lookup;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Looks up the high watermarks of partitions, locally or from their leaders. Thread-safe; callbacks
 * may run on any thread.
 */
public final class PartitionHighWatermarkLookup {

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
    find(requested, TopicCalls.LATEST, callback);
  }

  /** Looks up log start offsets, as {@link #find(Collection, Consumer)} does high watermarks. */
  public void findStarts(
      Collection<TopicPartition> requested, Consumer<Map<TopicPartition, Long>> callback) {
    find(requested, TopicCalls.EARLIEST, callback);
  }

  private void find(
      Collection<TopicPartition> requested,
      long timestamp,
      Consumer<Map<TopicPartition, Long>> callback) {
    Map<TopicPartition, Long> offsets = new ConcurrentHashMap<>();
    Map<BrokerClient, List<Lookup>> remoteByLeader = new HashMap<>();
    ClusterImage image = cluster.get();
    for (TopicPartition partition : requested) {
      PartitionHandle hosted = partitions.find(partition);
      if (hosted != null && hosted.role().isLeader()) {
        offsets.put(
            partition,
            timestamp == TopicCalls.LATEST
                ? hosted.view().highWatermark()
                : hosted.view().logStartOffset());
        continue;
      }
      PartitionImage partitionImage = image.partition(partition.topic(), partition.partition());
      BrokerClient leader =
          partitionImage == null ? null : clients.forBroker(image.broker(partitionImage.leader()));
      if (leader != null) {
        remoteByLeader
            .computeIfAbsent(leader, client -> new ArrayList<>())
            .add(new Lookup(partition.topic(), partition.partition(), timestamp));
      }
    }
    if (remoteByLeader.isEmpty()) {
      callback.accept(offsets);
      return;
    }
    List<CompletableFuture<?>> pending = new ArrayList<>();
    remoteByLeader.forEach((leader, lookups) ->
        pending.add(
            leader
                .send(TopicCalls.listOffsets(lookups, false, 0))
                .thenAccept(found -> collect(found, offsets))));
    CompletableFuture.allOf(pending.toArray(CompletableFuture<?>[]::new))
        .whenComplete((_, failure) -> callback.accept(offsets));
  }

  private static void collect(List<Found> answers, Map<TopicPartition, Long> offsets) {
    for (Found found : answers) {
      if (found.error() == ErrorCode.NONE) {
        offsets.put(new TopicPartition(found.topic(), found.partition()), found.offset());
      }
    }
  }
}
