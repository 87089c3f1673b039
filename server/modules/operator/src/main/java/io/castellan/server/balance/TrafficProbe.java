package io.castellan.server.balance;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.balance.core.ClusterLoad;
import io.castellan.server.kafkaclient.ClusterClient;
import io.castellan.server.kafkaclient.KafkaCall;
import io.castellan.server.kafkaclient.PartitionId;
import io.castellan.server.kafkaclient.TopicCalls;
import io.castellan.server.kafkaclient.TopicCalls.Found;
import io.castellan.server.kafkaclient.TopicCalls.Lookup;
import io.castellan.server.lane.Clock;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Estimates how fast partitions are written, since the admin API has no metrics: the records with
 * recent timestamps, times the mean size of a record on disk. That takes no sampling period.
 */
public final class TrafficProbe {
  private static final long WINDOW_SECONDS = 15 * 60;

  private TrafficProbe() {}

  /** Returns the cluster with its traffic. A partition whose leader gives no answer has none. */
  public static ClusterLoad measure(ClusterClient client, ClusterLoad cluster) {
    List<PartitionId> used =
        cluster.partitions().keySet().stream()
            .filter(id -> cluster.partition(id).bytes() > 0)
            .toList();
    Map<PartitionId, Long> recent =
        offsets(client, cluster, used, Clock.SYSTEM.wallClockMs() - 1000 * WINDOW_SECONDS);
    Map<PartitionId, Long> ends = offsets(client, cluster, recent.keySet(), TopicCalls.LATEST);
    Map<PartitionId, Long> starts = offsets(client, cluster, recent.keySet(), TopicCalls.EARLIEST);
    // Brokers that are too old for this have no tiered storage.
    starts.putAll(offsets(client, cluster, recent.keySet(), TopicCalls.EARLIEST_LOCAL));
    return cluster.withTraffic(id -> {
      long end = ends.getOrDefault(id, 0L);
      long local = end - starts.getOrDefault(id, end);
      double written = (double) Math.max(0, end - recent.getOrDefault(id, end));
      return local <= 0
          ? 0
          : (long) (written * cluster.partition(id).bytes() / local / WINDOW_SECONDS);
    });
  }

  private static Map<PartitionId, Long> offsets(
      ClusterClient client, ClusterLoad cluster, Collection<PartitionId> ids, long timestamp) {
    Map<Integer, List<Lookup>> lookups = new TreeMap<>();
    for (PartitionId id : ids) {
      lookups
          .computeIfAbsent(cluster.partition(id).leader(), leader -> new ArrayList<>())
          .add(new Lookup(id.topic(), id.partition(), timestamp));
    }
    lookups.keySet().retainAll(cluster.brokers().keySet());
    Map<Integer, KafkaCall<?, List<Found>>> calls = new TreeMap<>();
    lookups.forEach((leader, own) ->
        calls.put(leader, TopicCalls.listOffsets(own, false, ClusterClient.ADMIN_TIMEOUT_MS)));
    Map<PartitionId, Long> offsets = new HashMap<>();
    client.sendToEach(calls, true, failure -> {}).values().stream()
        .flatMap(List::stream)
        .filter(found -> found.error() == ErrorCode.NONE && found.offset() >= 0)
        .forEach(found ->
            offsets.put(new PartitionId(found.topic(), found.partition()), found.offset()));
    return offsets;
  }
}
