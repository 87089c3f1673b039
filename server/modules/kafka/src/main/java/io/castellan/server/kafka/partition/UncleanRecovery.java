package io.castellan.server.kafka.partition;

import static java.util.Objects.requireNonNull;

import io.castellan.server.config.RetryBackoff;
import io.castellan.server.kafka.replication.core.LeaderEpochEndOffset;
import io.castellan.server.kafka.replication.core.LogEnds;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Completes the log of a new leader that may have lost unflushed records. After a power cut on all
 * machines every replica may have, and no controller knows which has kept most. So before it
 * serves, the leader asks its followers where their logs end, and fetches from the most complete.
 * They get no response to their own fetches meanwhile, and so truncate nothing.
 *
 * <p>KIP-966 has the controller compare the logs instead. Doing it in the leader needs no new
 * metadata, and works in both modes, under Apache's controllers, and after the AMQP server's
 * claims.
 *
 * <p>An instance serves one leader epoch, and is owned by the partition's lane.
 */
final class UncleanRecovery {
  private static final Logger log = LoggerFactory.getLogger(UncleanRecovery.class);
  private static final RetryBackoff BACKOFF = new RetryBackoff(50, 1000);

  /** A restored snapshot is too rare for a long wait. */
  private static final long SNAPSHOT_WAIT_MS = 2000;

  private static final long NOTICE_MS = 3000;
  private static final long RECHECK_MS = 1000;

  private final Partition partition;
  private final LogEndLookup lookup;
  private final int leaderEpoch;
  private final long deadlineMs;
  private final Set<Integer> silent;
  private final Map<Integer, LeaderEpochEndOffset> intactEnds = new TreeMap<>();
  private final Map<Integer, LeaderEpochEndOffset> damagedEnds = new TreeMap<>();
  private final CompletableFuture<Void> completed = new CompletableFuture<>();

  private boolean isOverdue;

  /** The end of the log that is being fetched, or null while the followers are awaited. */
  private @Nullable LeaderEpochEndOffset target;

  /**
   * Takes the recovery that the new epoch interrupts, if any, so that the wait does not start
   * again, unless that one had found a better log.
   */
  UncleanRecovery(
      Partition partition,
      LogEndLookup lookup,
      LeaderAndIsrPartitionState state,
      @Nullable UncleanRecovery interrupted) {
    this.partition = partition;
    this.lookup = lookup;
    this.leaderEpoch = state.leaderEpoch();
    this.silent = new TreeSet<>(state.replicas());
    silent.remove(state.leader());
    long waitMs = isWhole() ? Math.min(SNAPSHOT_WAIT_MS, lookup.timeoutMs()) : lookup.timeoutMs();
    if (interrupted != null && interrupted.target == null) {
      waitMs = Math.min(waitMs, Math.max(NOTICE_MS, interrupted.deadlineMs - nowMs()));
    }
    this.deadlineMs = nowMs() + waitMs;
  }

  void start() {
    silent.forEach(broker -> ask(broker, 1));
    whileWaiting(
        NOTICE_MS,
        () ->
            report(
                Level.INFO,
                "This leader may have lost records in a crash, and waits for the other replicas before it serves",
                "brokers={} remainingMs={}",
                silent.toString(),
                deadlineMs - nowMs()));
    whileWaiting(deadlineMs - nowMs(), this::onTimeout);
  }

  /** Returns a future that completes if the replica leads in this epoch. Thread-safe. */
  CompletableFuture<Void> completed() {
    return completed;
  }

  /**
   * Returns whether a conflict with the fetched log is decided for that one. A later last epoch
   * does not prove that it has every committed record (figure 8 of the Raft paper).
   */
  boolean mayTruncateTo(long offset) {
    return offset >= (isWhole() ? partition.log().logEndOffset() : partition.log().highWatermark());
  }

  boolean hasReachedTarget() {
    return !LogEnds.isAhead(requireNonNull(target), partition.handle().logEnd());
  }

  /** Fetches from the best follower that has not been tried, or leads if none has more. */
  void fetchNext() {
    LeaderEpochEndOffset own = partition.handle().logEnd();
    // Invariant: a damaged log supplies only what no intact one has, because its gaps are copied.
    var ends = LogEnds.mostComplete(intactEnds, own).isPresent() ? intactEnds : damagedEnds;
    Integer source = LogEnds.mostComplete(ends, own).orElse(null);
    if (source == null) {
      if (partition.leadAfterRecovery()) {
        completed.complete(null);
      }
      return;
    }
    target = requireNonNull(ends.remove(source));
    report(
        Level.INFO,
        "Fetching the records that this leader lost in a crash from the most complete replica",
        "broker={} fromOffset={} untilOffset={}",
        source,
        own.endOffset(),
        target.endOffset());
    watch(partition.fetchFrom(source, leaderEpoch));
  }

  private void ask(int broker, int attempt) {
    var _ =
        lookup
            .logEnd(broker, partition.topicPartition(), leaderEpoch)
            .whenCompleteAsync(
                (end, failure) -> {
                  if (failure != null) {
                    whileWaiting(BACKOFF.delayMs(attempt), () -> ask(broker, attempt + 1));
                  } else if (isWaiting()) {
                    onLogEnd(broker, end);
                  }
                },
                partition.executor()::executeOnLaneThread);
  }

  private void onLogEnd(int broker, LogEndLookup.FollowerLog follower) {
    LeaderEpochEndOffset end = follower.end();
    if (end.epoch() <= leaderEpoch) {
      (follower.damaged() ? damagedEnds : intactEnds).put(broker, end);
    } else if (end.epoch() - leaderEpoch <= LeaderEpochGuard.MAX_STEPS) {
      // Only restored metadata is behind a log, and a leader cannot append after a later epoch.
      target = end;
      if (!partition.resignUntilAfter(end.epoch())) {
        report(
            Level.ERROR,
            "The partition stays offline, because a replica has later leader epochs than the metadata, and skipping them needs metadata.version 3.7-IV2",
            "broker={} leaderEpoch={} logEpoch={}",
            broker,
            leaderEpoch,
            end.epoch());
      }
      return;
    }
    silent.remove(broker);
    if (silent.isEmpty()) {
      fetchNext();
    }
  }

  /** The wait ends only for replicas that are down, or cannot report. A bad link loses nothing. */
  private void onTimeout() {
    List<Integer> cutOff = silent.stream().filter(lookup::isCutOff).toList();
    if (!isWhole() && !cutOff.isEmpty()) {
      if (!isOverdue) {
        isOverdue = true;
        report(
            Level.WARN,
            "The partition stays offline after a crash, because this leader cannot reach a running replica that may have its lost records. Repair the link, or stop that broker to give them up",
            "brokers={}",
            cutOff.toString());
      }
      whileWaiting(RECHECK_MS, this::onTimeout);
      return;
    }
    if (!isWhole()) {
      report(
          Level.WARN,
          "Some replicas did not report their logs after a crash, so the partition continues without any records that only they have",
          "brokers={} timeoutMs={}",
          silent.toString(),
          lookup.timeoutMs());
    }
    fetchNext();
  }

  /** Gives up on a follower that sends nothing for a whole timeout. */
  private void watch(FollowerPartitionReplicator fetch) {
    long bytes = partition.appendedBytes();
    long sinceMs = nowMs();
    partition
        .executor()
        .schedule(
            lookup.timeoutMs(),
            () -> {
              if (!isCurrent() || !fetch.isCurrent()) {
                return;
              }
              if (partition.appendedBytes() > bytes) {
                watch(fetch);
              } else if (partition.hadDiskFaultSince(sinceMs)) {
                report(
                    Level.WARN,
                    "This leader cannot store the records that it lost in a crash, so the partition is offline until disk space and file descriptors are available",
                    "directory={}",
                    partition.logDirectory());
                watch(fetch);
              } else {
                report(
                    Level.WARN,
                    "Cannot fetch from the most complete replica, so the partition continues without the records that only it has",
                    "broker={} fromOffset={}",
                    fetch.leader(),
                    partition.log().logEndOffset());
                fetchNext();
              }
            });
  }

  private void whileWaiting(long delayMs, Runnable task) {
    partition
        .executor()
        .schedule(
            Math.max(0, delayMs),
            () -> {
              if (isWaiting()) {
                task.run();
              }
            });
  }

  private boolean isWaiting() {
    return isCurrent() && target == null;
  }

  private boolean isCurrent() {
    return partition.recovery() == this
        && partition.role().leaderEpoch() == leaderEpoch
        && !partition.isOffline()
        && !partition.log().isClosed();
  }

  /** Returns whether the log has all that it acknowledged, unless it is a restored snapshot. */
  private boolean isWhole() {
    return partition.config().flushMessages() == 1 || !partition.dataLossHandler().isTailInDoubt();
  }

  private long nowMs() {
    return partition.lane().clock().monotonicMs();
  }

  private void report(Level level, String message, String format, Object... values) {
    partition.logger().log(log, level, message, partition.topicPartition(), format, values);
  }
}
