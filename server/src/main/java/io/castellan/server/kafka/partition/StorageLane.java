package io.castellan.server.kafka.partition;

import io.castellan.server.kafka.TopicPartition;
import io.castellan.server.kafka.log.DeletionQueue;
import io.castellan.server.kafka.log.LogDirectory;
import io.castellan.server.kafka.log.LogPositions;
import io.castellan.server.kafka.log.OpenFiles;
import io.castellan.server.kafka.log.PartitionLog;
import io.castellan.server.kafka.log.PartitionLogger;
import io.castellan.server.lane.Lane;
import io.castellan.server.storage.StorageException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A storage lane and what it owns: its partitions, served or not, and their files awaiting
 * deletion. Methods run on the lane, or before it is started.
 */
final class StorageLane {
  private static final Logger log = LoggerFactory.getLogger(StorageLane.class);

  /** A partition with an open log, and the log directory that holds it. */
  record Hosted(LogDirectory directory, Partition partition) {}

  /** A write that takes longer than this has blocked on disk, and the next one may too. */
  private static final long SLOW_WRITE_NANOS = 20_000_000;

  private static final long SLOW_SPELL_NANOS = 1_000_000_000;

  private final Lane lane;
  private final DeletionQueue deletions = new DeletionQueue();
  private final OpenFiles openFiles;
  private final Map<TopicPartition, Hosted> hosted = new HashMap<>();
  private final ArrayDeque<Partition> staged = new ArrayDeque<>();
  private final PostponedDecisions postponed;
  private final RoleNews roleNews;
  private final PartitionLogger logger;
  private final Checkpoints checkpoints;
  private volatile boolean slow;
  private long slowAtNanos;

  /**
   * Creates the state of one storage lane.
   *
   * @param maxOpenSegments the limit on segments with open files
   * @param checkpoints supplies the service that rewrites checkpoints
   */
  StorageLane(Lane lane, int mostOpenSegments, Checkpoints checkpoints) {
    this.lane = lane;
    this.postponed = new PostponedDecisions(lane);
    this.roleNews = new RoleNews(lane);
    this.openFiles = new OpenFiles(mostOpenSegments, lane, this::repair);
    this.logger = new PartitionLogger(task -> lane.schedule(PartitionLogger.WINDOW_MS, task));
    this.checkpoints = checkpoints;
    lane.onDrained(this::commitAppends);
  }

  Lane lane() {
    return lane;
  }

  DeletionQueue deletions() {
    return deletions;
  }

  PostponedDecisions postponed() {
    return postponed;
  }

  RoleNews roleNews() {
    return roleNews;
  }

  PartitionLogger logger() {
    return logger;
  }

  /** Repairs the log that a file or directory belongs to, if that log is on this lane. */
  void repair(Path file) {
    for (Hosted one : hosted.values()) {
      if (file.startsWith(one.partition().log().directory())) {
        one.partition().repairSoon();
      }
    }
  }

  void put(LogDirectory directory, Partition partition) {
    partition.log().countIn(openFiles);
    partition.log().ownedBy(partition.losses().in(directory));
    hosted.put(partition.topicPartition(), new Hosted(directory, partition));
  }

  @Nullable Hosted get(TopicPartition topicPartition) {
    lane.assertOwner();
    return hosted.get(topicPartition);
  }

  void remove(TopicPartition topicPartition) {
    lane.assertOwner();
    hosted.remove(topicPartition);
  }

  /**
   * Returns a copy of the hosted partitions, so that the caller may add or remove partitions while
   * iterating.
   */
  Collection<Hosted> all() {
    lane.assertOwner();
    return List.copyOf(hosted.values());
  }

  /**
   * Registers a partition whose staged appends must be committed at the end of the lane's current
   * drain.
   */
  void onStaged(Partition partition) {
    lane.assertOwner();
    staged.addLast(partition);
  }

  private void commitAppends() {
    if (staged.isEmpty()) {
      return;
    }
    long begun = lane.clock().nanoTime();
    Partition next;
    while ((next = staged.pollFirst()) != null) {
      next.commitAppends();
    }
    long ended = lane.clock().nanoTime();
    if (ended - begun > SLOW_WRITE_NANOS) {
      slowAtNanos = ended;
      slow = true;
    } else if (slow && ended - slowAtNanos > SLOW_SPELL_NANOS) {
      slow = false;
    }
  }

  /**
   * Returns true if no recent write has blocked. Writes block when the kernel has too many dirty
   * pages. Thread-safe.
   */
  boolean writesAtOnce() {
    return !slow;
  }

  /** Deletes the files whose deletion delay has expired. */
  void runDeletions(long nowMs) {
    lane.assertOwner();
    try {
      deletions.run(nowMs);
    } catch (StorageException notDeleted) {
      // The file is already unused and the next startup deletes it, so the log is unaffected.
      log.warn(
          "Failed to delete an unused log file; the next startup will retry reason={}",
          notDeleted.getMessage());
    }
  }

  /** Returns the checkpoint offsets of this lane's logs in a directory. */
  List<LogPositions> positions(LogDirectory directory) {
    lane.assertOwner();
    List<LogPositions> positions = new ArrayList<>();
    for (Hosted one : hosted.values()) {
      if (one.directory() == directory) {
        positions.add(one.partition().log().positions());
      }
    }
    return positions;
  }

  /**
   * Rewrites the checkpoints of the directory that holds a partition.
   *
   * @param done run on this lane once they are written
   * @param onDiskFull run on this lane instead if the disk is full
   */
  void renewCheckpoints(TopicPartition topicPartition, Runnable done, Runnable noRoom) {
    Hosted one = get(topicPartition);
    if (one == null) {
      done.run();
    } else {
      checkpoints.renew(one.directory(), () -> lane.execute(done), () -> lane.execute(noRoom));
    }
  }

  /** See {@link Checkpoints#test}. */
  void testDiskOf(TopicPartition topicPartition) {
    Hosted one = get(topicPartition);
    if (one != null) {
      checkpoints.test(one.directory());
    }
  }

  /**
   * Closes and removes all logs.
   *
   * @param onClosed receives each log's directory and final offsets
   * @param onFailure receives each log that could not be closed
   * @param onUnclean receives the directory of each log that needs recovery at the next startup
   */
  void closeLogs(
      BiConsumer<LogDirectory, LogPositions> closed,
      BiConsumer<PartitionLog, StorageException> onFailure,
      Consumer<LogDirectory> unclean) {
    lane.assertOwner();
    for (Hosted one : hosted.values()) {
      PartitionLog partitionLog = one.partition().log();
      try {
        boolean trusted = !one.partition().isOffline();
        one.partition().onStop(-1);
        partitionLog.close();
        if (!trusted || partitionLog.pendingVerification() != null) {
          unclean.accept(one.directory());
        }
        closed.accept(one.directory(), partitionLog.positions());
      } catch (StorageException diskFailed) {
        onFailure.accept(partitionLog, diskFailed);
        if (diskFailed.isRetriable() || diskFailed.getCause() == null) {
          // the known offsets are still valid
          closed.accept(one.directory(), partitionLog.positions());
        }
      }
    }
    hosted.clear();
  }
}
