package io.castellan.server.kafka.tier;

import io.castellan.server.kafka.membership.BrokerLifecycle;
import io.castellan.server.kafka.metadata.ClusterImage;
import io.castellan.server.kafka.metadata.TopicImage;
import io.castellan.server.kafka.tier.layout.StoreInventory;
import io.castellan.server.kafka.tier.layout.StoredSegment;
import io.castellan.server.kafka.tier.metadata.RemotePartition;
import io.castellan.server.kafka.tier.metadata.RemoteSegment;
import io.castellan.server.kafka.tier.metadata.RemoteSegments;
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
 * <p>Each replica that is told of the deletion records it in the metadata topic. The last leader
 * deletes at once, and the others repeat it later. In case they are all down, the leader of the
 * metadata partition acts on that record, or on the controller's. A topic that is merely absent is
 * only reported: the image may be stale, or the controller restored from a backup.
 */
final class DeletedTopicCleaner {
  private static final Logger log = LoggerFactory.getLogger(DeletedTopicCleaner.class);

  private static final int REPEAT_INTERVALS = 4;
  private static final long MAX_INTERVAL_MS = TimeUnit.DAYS.toMillis(1);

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
    // The local log is about to go, so nothing else would remember this over a restart.
    var _ = context.metadata.markDeleted(partition);
    long nowMs = context.clock.monotonicMs();
    long lastMs = nowMs + repeatDelayMs();
    deleted.put(partition, new Schedule(wasLeader ? nowMs : lastMs, lastMs));
  }

  private long repeatDelayMs() {
    return REPEAT_INTERVALS * Math.min(context.intervalMs, MAX_INTERVAL_MS);
  }

  /** Starts the deletions that are due. */
  synchronized void poll() {
    // The segments are listed first, so that the image is at least as new.
    List<RemotePartition> led = context.metadata.ledPartitions();
    ClusterImage current = cluster.metadataCache().image();
    if (!cluster.isConnected()) {

      return;
    }
    long nowMs = context.clock.monotonicMs();
    deleted.forEach((partition, schedule) -> {
      if (nowMs >= schedule.firstMs && !exists(partition, current)) {
        start(partition, nowMs);
      }
    });
    Set<RemotePartition> missing =
        led.stream().filter(partition -> !exists(partition, current)).collect(Collectors.toSet());
    missingSinceMs.keySet().stream()
        .filter(partition -> !missing.contains(partition))
        .forEach(context.orphans::forget);
    missingSinceMs.keySet().retainAll(missing);
    for (RemotePartition partition : missing) {
      if (nowMs - missingSinceMs.computeIfAbsent(partition, key -> nowMs) >= repeatDelayMs()) {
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
          && !context.segments(partition).deletions().topicDeleted()
          && !cluster.wasDeleted(partition.topicId())) {
        report(partition);
        return;
      }
      if (!purge(partition)) {
        return;
      }
      context.problems.forget(partition);
      if (schedule != null && startedMs < schedule.lastMs) {
        deleted.put(partition, new Schedule(schedule.lastMs, schedule.lastMs));
      } else if (schedule != null) {
        deleted.remove(partition);
        context.metadata.unwatch(partition);
      }
    } catch (IOException | RuntimeException e) {

      context.onFailure(TierFailures.Action.CLEAN_UP, partition, e);
    } finally {
      running.remove(partition);
    }
  }

  /** An image that has stopped following the controller lacks the newer topics. */
  private void report(RemotePartition partition) throws IOException {
    if (!context.orphans.has(partition)
        && context.await(cluster.confirmImage())
        && !exists(partition, cluster.metadataCache().image())) {
      context.orphans.set(
          partition, context.segments(partition).all().size(), "the cluster has no such topic");
    }
  }

  /** Returns false if it must be tried again later. */
  private boolean purge(RemotePartition partition) throws IOException {
    RemoteSegments segments = context.currentSegments(partition);
    if (!segments.all().isEmpty()) {
      if (!segments.deletions().topicDeleted()) {
        context.await(context.metadata.markDeleted(partition));
      }
      if (!context.storeCheck.passes()) {
        return false;
      }
      context.update(segments.all(), RemoteSegment.State.DELETE_STARTED);
      context.finishDeletion(segments.all(), Integer.MAX_VALUE);
      log.info(
          "Deleted the remote segments of a deleted topic partition={} segments={}",
          partition,
          segments.all().size());
    }
    StoreInventory inventory = context.inventory;
    List<StoredSegment> rest = inventory.tryList(partition);
    for (StoredSegment segment : rest) {
      // A cluster that was cloned has the same topic ids.
      if (!segments.deletions().abandoned().contains(segment.id())
          && inventory.isComplete(inventory.stem(segment))) {
        OrphanReport.warn(partition, rest.size(), "the topic was deleted, but did not list them");
        return true;
      }
    }
    for (StoredSegment segment : rest) {
      inventory.delete(inventory.stem(segment));
    }
    return true;
  }
}
