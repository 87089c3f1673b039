package io.castellan.server.kafka.partition;

import io.castellan.server.kafka.log.LogView;
import io.castellan.server.storage.StorageException;
import java.io.EOFException;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Looks for damage in a log of the AMQP server, and decides when to salvage it. Owned by the
 * partition's lane.
 */
final class DamageChecker {
  private static final Logger logger = LoggerFactory.getLogger(DamageChecker.class);

  /** How long the only in-sync replica waits for another, which may have the damaged records. */
  private static final long GRACE_MS = 20_000;

  private static final long RECHECK_MS = 10_000;
  private static final long NEVER = Long.MAX_VALUE;

  private record Checked(long baseOffset, long atMs) {}

  private record Handover(long endOffset, long appendedBytes) {}

  private final Partition partition;
  private final Map<Integer, Checked> byFollower = new HashMap<>();
  private long foundMs = NEVER;
  private @Nullable Handover handover;

  DamageChecker(Partition partition) {
    this.partition = partition;
  }

  /** Returns whether the segment of an offset cannot be trusted. Blocks; thread-safe. */
  boolean check(long offset) {
    try {
      boolean damaged = partition.view().isDamagedAt(partition.topicPartition(), offset);
      if (damaged) {
        partition.executor().executeOnLaneThread(() -> onDamage(offset));
      }
      return damaged;
    } catch (StorageException e) {
      partition.onReadFailure();
      if (!e.isRetriable() && e.getCause() != null && !(e.getCause() instanceof EOFException)) {
        partition.executor().executeOnLaneThread(() -> onUnreadable(e));
      }
      return true;
    }
  }

  /** A bad sector fails no write, so the disk stays online while the log's queues stand still. */
  private void onUnreadable(StorageException failure) {
    PartitionRole role = partition.role();
    if (role.isLeader() && role.isr().size() > 1) {
      partition.runMaintenance(log -> {
        throw StorageException.corrupt(log.directory(), String.valueOf(failure.getMessage()));
      });
    }
  }

  private void onDamage(long offset) {
    if (!awaitsPeer()) {
      partition.runMaintenance(log -> log.salvage(offset));
    }
  }

  /** Handles a leader's loss at an unknown offset. Returns false if no other replica can help. */
  boolean tryRefetch() {
    Handover now = new Handover(partition.log().logEndOffset(), partition.appendedBytes());
    // Invariant: if all replicas lack the records, each fetches the log only once. No leader
    // appends meanwhile, so its end stays the same.
    if (handover != null
        && handover.endOffset == now.endOffset
        && handover.appendedBytes < now.appendedBytes) {
      return false;
    } else if (awaitsPeer()) {
      return true;
    } else if (partition.role().isr().size() <= 1) {
      return false;
    }
    handover = now;
    logger.error(
        "A log of the AMQP server lacks records; fetching it again from another replica. Check the disk directory={} copy={}",
        partition.log().directory(),
        partition.compactionGuard().keepCopy());
    partition.dataLossHandler().onRecordsLost(0);
    return true;
  }

  private boolean awaitsPeer() {
    PartitionRole role = partition.role();
    long nowMs = partition.lane().clock().monotonicMs();
    foundMs = Math.min(foundMs, nowMs);
    boolean alone = role.isr().size() <= 1 && role.replicas().size() > 1;
    if (!alone) {
      foundMs = NEVER;
    }
    return alone && nowMs - foundMs < GRACE_MS;
  }

  /** A follower cannot get past damage, and the leader sends its files without reading them. */
  void onLaggingFetch(FollowerFetchProgress fetch) {
    LogView view = partition.view();
    long offset = Math.max(fetch.fetchOffset(), view.logStartOffset());
    Checked now =
        new Checked(
            view.segments()[view.floorIndex(offset)].baseOffset(),
            partition.lane().clock().monotonicMs());
    Checked last = byFollower.get(fetch.brokerId());
    if (last == null || last.baseOffset != now.baseOffset || now.atMs - last.atMs >= RECHECK_MS) {
      byFollower.put(fetch.brokerId(), now);
      partition.handle().diskReadExecutor().execute(() -> check(offset));
    }
  }
}
