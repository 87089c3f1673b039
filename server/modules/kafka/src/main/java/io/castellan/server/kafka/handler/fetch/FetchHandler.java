package io.castellan.server.kafka.handler.fetch;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.Fetch;
import io.castellan.server.config.FetchLimits;
import io.castellan.server.kafka.handler.ClusterMetadataLookup;
import io.castellan.server.kafka.handler.LocalPartitionLookup;
import io.castellan.server.kafka.network.KafkaApiHandler;
import io.castellan.server.kafka.network.KafkaRequestResponder;
import io.castellan.server.kafka.network.RequestContext;
import io.castellan.server.kafka.partition.BrokerTopicStats;
import io.castellan.server.kafka.partition.HostedPartitionRegistry;
import io.castellan.server.kafka.partition.PartitionHandle;
import io.castellan.server.kafka.replication.fetcher.ReplicationThrottle;
import io.castellan.server.lane.Clock;
import io.castellan.server.metrics.MBeanNamePrefix;
import io.castellan.server.metrics.MetricLabels;
import io.castellan.server.metrics.MetricRegistry;
import io.castellan.server.metrics.PerEntityMetrics;
import io.netty.util.concurrent.EventExecutor;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.IntSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Handles Fetch: reads batches from this broker's partitions, and delays the response while too few
 * bytes are available.
 *
 * <p>Versions 0 to 18. The response refers to batches in their files; a partition's last batch may
 * be truncated by the size limits. The first partition with data returns at least one whole batch,
 * however large (KIP-74).
 *
 * <ul>
 *   <li>Versions 0 to 3: batches are down-converted while they are sent, to magic 0 up to version 1
 *       and to magic 1 up to version 3. If {@code message.downconversion.enable} is false, the
 *       result is {@code UNSUPPORTED_VERSION}. Up to version 2 the partition limit also applies to
 *       the first message, which is truncated, so the client must retry with a larger limit.
 *       Followers are rejected, because their logs would differ from the leader's and lack
 *       transaction markers. (Apache Kafka keeps the older formats on disk in such clusters.)
 *   <li>Version 4 adds read_committed with aborted transactions, 7 fetch sessions (KIP-227), 9 the
 *       leader epoch (KIP-320), 10 zstd, 12 diverging epochs (KIP-595), 13 topic IDs, and 16 the
 *       new leader's endpoint (KIP-951).
 *   <li>Difference from Apache Kafka: if only transaction markers follow an old consumer's offset,
 *       Apache Kafka sends an unreadable entry that some clients mistake for an oversized message.
 *       Castellan reads or waits for the next records instead.
 * </ul>
 */
public final class FetchHandler implements KafkaApiHandler<Fetch.Request, Fetch.Response> {
  private static final Logger log = LoggerFactory.getLogger(FetchHandler.class);

  /** The first Fetch version that identifies topics by ID. */
  static final int FIRST_WITH_TOPIC_IDS = 13;

  private final LocalPartitionLookup partitions;
  private final FetchSessionCache sessions;
  private final FetchLimits limits;
  private final Map<EventExecutor, CatchUpFetchThrottler> schedulersByLoop =
      new ConcurrentHashMap<>();
  private final ReplicationThrottle throttle;
  private final HostedPartitionRegistry registry;
  private final LongAdder delayedCount = new LongAdder();
  private volatile boolean loggedOldFollower;

  /**
   * Creates the handler.
   *
   * @param registry the partitions that this broker hosts
   * @param cluster looks up the partitions that this broker does not host
   * @param sessions the broker's fetch session cache
   * @param limits the limits on the response size and on fetches of old data from disk
   * @param throttle the leader-side replication throttle
   */
  public FetchHandler(
      HostedPartitionRegistry registry,
      ClusterMetadataLookup cluster,
      FetchSessionCache sessions,
      FetchLimits limits,
      ReplicationThrottle throttle) {
    this.partitions = new LocalPartitionLookup(registry, cluster);
    this.registry = registry;
    this.sessions = sessions;
    this.limits = limits;
    this.throttle = throttle;
  }

  @Override
  public void handle(
      RequestContext context,
      Fetch.Request request,
      KafkaRequestResponder<Fetch.Response> responder) {
    FetchContext fetchContext =
        sessions.newContext(request, context.version() >= FIRST_WITH_TOPIC_IDS);
    if (fetchContext.error() != ErrorCode.NONE) {
      responder.send(errorResponse(fetchContext.error(), FetchSessionCache.NO_SESSION));
      return;
    }
    if (context.version() < FetchRequestLogReader.FIRST_WITH_BATCHES
        && request.replicaId() >= 0
        && !loggedOldFollower) {
      loggedOldFollower = true;
      log.warn(
          "Rejecting fetches from a follower that requests a message format older than Kafka 0.11."
              + " Raise inter.broker.protocol.version to 0.11.0 or later on that broker"
              + " followerBrokerId={}",
          request.replicaId());
    }
    new DelayedFetch(this, context, request, fetchContext, responder).start();
  }

  @Override
  public void declareMetrics(MetricRegistry metrics) {
    MBeanNamePrefix cache = new MBeanNamePrefix("kafka.server", "FetchSessionCache");
    metrics.gauge(
        cache.metric("NumIncrementalFetchSessions", "Cached fetch sessions"), sessions::count);
    metrics.gauge(
        cache.metric("NumIncrementalFetchPartitionsCached", "Partitions in all fetch sessions"),
        () -> (long) sessions.partitionCount());

    metrics.counter(
        cache.metric(
            "IncrementalFetchSessionEvictionsPerSec",
            "Fetch sessions that had to make room for another"),
        "evictions",
        sessions::evictions);
    // All delayed requests use the same purgatory metric names with different labels, so they are
    // registered here.
    Map<String, IntSupplier> delayed = new TreeMap<>();
    delayed.put("Fetch", () -> Math.max(0, delayedCount.intValue()));
    delayed.put(
        "Produce", () -> registry.all().mapToInt(PartitionHandle::delayedProduceCount).sum());
    delayed.put("ShareFetch", () -> Math.max(0, stats().shareFetches.intValue()));
    if (stats().isTiered()) {
      delayed.put("RemoteFetch", () -> Math.max(0, stats().remoteFetches.intValue()));
      delayed.put("RemoteListOffsets", () -> Math.max(0, stats().remoteSearches.intValue()));
      metrics.counter(
          new MBeanNamePrefix("kafka.server", "DelayedRemoteFetchMetrics")
              .metric("ExpiresPerSec", "Fetches that stopped waiting for tiered storage"),
          "requests",
          stats().expiredRemoteFetches::sum);
    }
    MBeanNamePrefix purgatory = new MBeanNamePrefix("kafka.server", "DelayedOperationPurgatory");
    PerEntityMetrics<String> operations =
        metrics.forEach(
            delayed::keySet, operation -> MetricLabels.of("delayedOperation", operation));
    for (String name : List.of("PurgatorySize", "NumDelayedOperations")) {
      operations.gauge(
          purgatory.metric(
              name, "Requests that wait for records, for followers or for tiered storage"),
          operation -> Objects.requireNonNull(delayed.get(operation)).getAsInt());
    }
  }

  /** Returns the number of fetches that wait for records. */
  LongAdder delayedCount() {
    return delayedCount;
  }

  BrokerTopicStats stats() {
    return registry.topicStats();
  }

  LocalPartitionLookup partitions() {
    return partitions;
  }

  ReplicationThrottle throttle() {
    return throttle;
  }

  /** Returns {@code fetch.max.bytes}. */
  int maxBytes() {
    return limits.maxBytes();
  }

  /** Returns the event loop's throttler for fetches that read old data from disk. */
  CatchUpFetchThrottler backfillScheduler(EventExecutor loop) {
    return schedulersByLoop.computeIfAbsent(loop, this::newBackfillScheduler);
  }

  private CatchUpFetchThrottler newBackfillScheduler(EventExecutor loop) {
    return new CatchUpFetchThrottler(
        (delayNanos, task) -> loop.schedule(task, delayNanos, TimeUnit.NANOSECONDS),
        Clock.SYSTEM,
        limits.backfillPercent());
  }

  /**
   * Returns a Fetch response with no partitions and the given top-level error, which may be NONE.
   */
  static Fetch.Response errorResponse(ErrorCode error, int sessionId) {
    return new Fetch.Response(0, error.code(), sessionId, List.of(), List.of());
  }
}
