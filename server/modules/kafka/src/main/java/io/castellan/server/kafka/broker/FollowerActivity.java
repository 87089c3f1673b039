package io.castellan.server.kafka.broker;

import io.castellan.kafka.protocol.message.Fetch;
import io.castellan.server.config.ReplicationSettings;
import io.castellan.server.kafka.membership.MetadataCache;
import io.castellan.server.kafka.network.InboundConnections;
import io.castellan.server.kafka.network.RequestContext;
import io.castellan.server.kafka.partition.HostedPartitionRegistry;
import io.castellan.server.kafka.partition.PartitionRole;
import io.castellan.server.kafka.security.KafkaAclOperation;
import io.castellan.server.lane.Clock;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;

/**
 * Finds the followers that have stopped fetching from this broker, long before they leave its ISRs.
 * It notes requests and not their partitions, of which a fetch session names only those that
 * change. Thread-safe.
 */
final class FollowerActivity {
  private static final long MIN_SILENCE_MS = 3_000;

  private final Map<Integer, Long> lastFetchMs = new ConcurrentHashMap<>();
  private final long silenceMs;
  private final MetadataCache metadata;
  private final HostedPartitionRegistry partitions;
  private final Clock clock;

  FollowerActivity(
      ReplicationSettings settings,
      MetadataCache metadata,
      HostedPartitionRegistry partitions,
      Clock clock) {
    this.silenceMs =
        Math.max(MIN_SILENCE_MS, 4L * settings.fetchWaitMs() + settings.fetchBackoffMs());
    this.metadata = metadata;
    this.partitions = partitions;
    this.clock = clock;
  }

  void onFetch(RequestContext context, Fetch.Request request) {
    int follower = InboundConnections.senderOf(request);
    if (follower >= 0
        && metadata.image().broker(follower) != null
        && context.authorizeClusterWithoutLogging(KafkaAclOperation.CLUSTER_ACTION)) {
      lastFetchMs.put(follower, clock.monotonicMs());
    }
  }

  /** Visits every partition. The followers of a new leader get the same time for a first fetch. */
  Set<Long> silent() {
    long cutoffMs = clock.monotonicMs() - silenceMs;
    return partitions
        .all()
        .<Integer>mapMulti((partition, members) -> {
          PartitionRole role = partition.role();
          if (role.isLeader() && partition.leaderSinceMs() < cutoffMs) {
            role.isr().forEach(members);
          }
        })
        .distinct()
        .filter(id -> id != metadata.brokerId())
        .filter(id -> lastFetchMs.getOrDefault(id, Long.MIN_VALUE) < cutoffMs)
        .map(Integer::longValue)
        .collect(Collectors.toSet());
  }
}
