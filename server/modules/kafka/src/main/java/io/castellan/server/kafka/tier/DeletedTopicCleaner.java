package io.castellan.server.kafka.tier;

import io.castellan.server.kafka.membership.BrokerLifecycle;
import io.castellan.server.kafka.metadata.ClusterImage;
import io.castellan.server.kafka.metadata.TopicImage;
import io.castellan.server.kafka.tier.metadata.RemotePartition;
import io.castellan.server.kafka.tier.metadata.RemoteSegment;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Empties the store of deleted topics. Thread-safe.
 *
 * <p>The last leader does it at once, and the other replicas repeat it later. In case they all
 * crash, the leader of the metadata partition also looks for topics that no longer exist. It only
 * infers the deletion, so it first waits for its cluster image to be current. ZooKeeper may have
 * been restored from a backup that lacks the topic, so there the operator gets a day to notice.
 */
final class DeletedTopicCleaner {
  private static final Logger log = LoggerFactory.getLogger(DeletedTopicCleaner.class);

  private static final int REPEAT_INTERVALS = 4;
  private static final long KRAFT_DELAY_MS = 20_000;
  private static final long ZOOKEEPER_DELAY_MS = TimeUnit.DAYS.toMillis(1);

  /** When a deleted replica's remote segments are deleted, for the first and for the last time. */
  private record Schedule(long firstMs, long lastMs) {}

  private final TierContext context;
  private final BrokerLifecycle cluster;
  private final Map<RemotePartition, Schedule> deleted = new ConcurrentHashMap<>();
  private final Map<RemotePartition, Long> missingSinceMs = new HashMap<>();
  private final Set<RemotePartition> running = ConcurrentHashMap.newKeySet();

  DeletedTopicCleaner(TierContext context, BrokerLifecycle cluster) {
    this.context = context;
    this.cluster = cluster;
  }

  /** Takes over a watched partition whose topic the controller has deleted. */
  void onDeleted(RemotePartition partition, boolean wasLeader) {
    long nowMs = context.clock.monotonicMs();
    long lastMs = nowMs + repeatDelayMs();
    deleted.put(partition, new Schedule(wasLeader ? nowMs : lastMs, lastMs));
  }

  private long repeatDelayMs() {
    return REPEAT_INTERVALS * Math.min(context.intervalMs, ZOOKEEPER_DELAY_MS);
  }

  /** Starts the deletions that are due. */
  synchronized void poll() {
    // The segments are listed first, so that the image is at least as new.
    List<RemotePartition> led = context.metadata.ledPartitions();
    ClusterImage current = cluster.metadataCache().image();
    if (!cluster.isConnected()) {
      missingSinceMs.clear();
      return;
    }
    long nowMs = context.clock.monotonicMs();
    deleted.forEach(
        (partition, schedule) -> {
          if (nowMs >= schedule.firstMs && !exists(partition, current)) {
            start(partition, nowMs);
          }
        });
    Set<RemotePartition> missing =
        led.stream().filter(partition -> !exists(partition, current)).collect(Collectors.toSet());
    missingSinceMs.keySet().retainAll(missing);
    long delayMs =
        Math.max(repeatDelayMs(), current.isKraft() ? KRAFT_DELAY_MS : ZOOKEEPER_DELAY_MS);
    for (RemotePartition partition : missing) {
      if (missingSinceMs.putIfAbsent(partition, nowMs) == null) {
        log.info(
            "The topic of some remote segments no longer exists; they will be deleted partition={} withinMs={}",
            partition,
            delayMs);
      }
      if (nowMs - missingSinceMs.getOrDefault(partition, nowMs) >= delayMs) {
        start(partition, nowMs);
      }
    }
  }

  private static boolean exists(RemotePartition partition, ClusterImage image) {
    TopicImage topic = image.topic(partition.topic());
    return topic != null && (topic.id().isZero() || topic.id().equals(partition.topicId()));
  }

  private void start(RemotePartition partition, long nowMs) {
    if (running.add(partition)) {
      context.cleaners.tryExecute(() -> run(partition, nowMs));
    }
  }

  private void run(RemotePartition partition, long startedMs) {
    try {
      Schedule schedule = deleted.get(partition);
      if (schedule == null
          && (!context.await(cluster.confirmImage())
              || exists(partition, cluster.metadataCache().image()))) {
        return;
      }
      purge(partition);
      context.problems.forget(partition);
      if (schedule != null && startedMs < schedule.lastMs) {
        deleted.put(partition, new Schedule(schedule.lastMs, schedule.lastMs));
      } else if (schedule != null) {
        deleted.remove(partition);
        context.metadata.unwatch(partition);
      }
    } catch (IOException | RuntimeException e) {
      context.metrics.add(partition.topic(), RemoteMetrics.Meter.DELETE_ERRORS, 1);
      context.onFailure(Problems.Action.CLEAN_UP, partition, e);
    } finally {
      running.remove(partition);
    }
  }

  private void purge(RemotePartition partition) throws IOException {
    List<RemoteSegment> segments = context.currentSegments(partition).all();
    context.update(segments, RemoteSegment.State.DELETE_STARTED);
    for (RemoteSegment segment : segments) {
      context.storage.delete(segment);
    }
    context.update(segments, RemoteSegment.State.DELETE_FINISHED);
    if (!segments.isEmpty()) {
      context.metrics.add(partition.topic(), RemoteMetrics.Meter.DELETE_REQUESTS, segments.size());
      log.info(
          "Deleted the remote segments of a deleted topic partition={} segments={}",
          partition,
          segments.size());
    }
    // This comes last, because it needs a permission that Aiven's plug-in does not.
    context.storage.deleteAll(partition);
  }
}
