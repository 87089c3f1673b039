package io.castellan.server.kafka.partition;

import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.log.dir.LogDirectory;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Assigns each partition to a log directory and to one of that directory's storage lanes.
 * Thread-safe. Produce and fetch requests do not use this class, so it can use a lock.
 *
 * <p>A new partition goes to the directory with the fewest partitions. Within a directory, lanes
 * are assigned round-robin. The partitions of a topic are assigned together, so each topic is
 * spread evenly, however the other topics are named or sized.
 */
final class StorageLaneAssigner {
  /** A log directory's partition count, and the storage lane that gets its next partition. */
  private static final class DirectoryLoad {
    final LogDirStorage storage;
    int partitions;
    int nextLane;

    DirectoryLoad(LogDirStorage storage) {
      this.storage = storage;
    }
  }

  private final LogDirectories directories;
  private final Map<LogDirectory, DirectoryLoad> loads = new LinkedHashMap<>();
  private final Map<TopicPartition, PartitionLaneAssignment> placements = new ConcurrentHashMap<>();

  /** Orders directories from the best to the worst place for a new partition. */
  private final Comparator<DirectoryLoad> bestFirst;

  /** Creates an assigner and places the partitions that are on disk. */
  StorageLaneAssigner(LogDirectories directories, Collection<LogDirStorage> storages) {
    this.directories = directories;
    this.bestFirst =
        Comparator.comparing(
                (DirectoryLoad load) -> directories.isOffline(load.storage.directory()))
            .thenComparing(load -> directories.isCordoned(load.storage.directory()))
            .thenComparing(load -> load.storage.isStalled() || load.storage.fault() != null)
            .thenComparingInt(load -> load.partitions);
    storages.forEach(storage -> loads.put(storage.directory(), new DirectoryLoad(storage)));
    directories.locations().keySet().stream().sorted().forEach(this::place);
  }

  /**
   * Returns a partition's lane assignment, or null if the partition has neither a log nor a pending
   * state change.
   */
  @Nullable PartitionLaneAssignment find(TopicPartition partition) {
    return placements.get(partition);
  }

  /**
   * Returns a partition's lane assignment, creating one if necessary, and keeps it until {@link
   * #release} is called. Successive state changes, such as the deletion and recreation of a topic,
   * therefore run in order on one executor.
   */
  synchronized PartitionLaneAssignment acquire(TopicPartition partition) {
    PartitionLaneAssignment placement = placements.get(partition);
    if (placement == null) {
      placement = place(partition);
    }
    placement.pendingChanges++;
    return placement;
  }

  /**
   * Records that a partition's state change has finished. Drops the partition's lane assignment if
   * it has no log and no other pending state change.
   */
  synchronized void release(TopicPartition partition, PartitionLaneAssignment placement) {
    if (--placement.pendingChanges == 0 && directories.directoryOf(partition) == null) {
      placements.remove(partition);
      load(placement.owner().directory()).partitions--;
    }
  }

  /** Returns the directory's next storage lane in round-robin order, and marks it as used. */
  synchronized StorageLane nextLane(LogDirectory directory) {
    DirectoryLoad load = load(directory);
    StorageLane lane = load.storage.storageLanes().get(load.nextLane);
    load.nextLane = (load.nextLane + 1) % load.storage.storageLanes().size();
    lane.markUsed();
    return lane;
  }

  /** Records that a partition has moved from one log directory to another. */
  synchronized void onMoved(LogDirectory source, LogDirectory target) {
    load(source).partitions--;
    load(target).partitions++;
  }

  private PartitionLaneAssignment place(TopicPartition partition) {
    LogDirectory directory = directories.directoryOf(partition);
    if (directory == null) {
      directory = directories.preferredDirectory(partition);
    }
    // A log directory that failed during startup has no lanes. Its partitions get a lane of another
    // directory, which only has to reject their requests.
    DirectoryLoad load = directory == null ? null : loads.get(directory);
    if (load == null) {
      load = loads.values().stream().min(bestFirst).orElseThrow();
    }
    load.partitions++;
    PartitionLaneAssignment placement =
        new PartitionLaneAssignment(nextLane(load.storage.directory()), loads.size() > 1);
    placements.put(partition, placement);
    return placement;
  }

  private DirectoryLoad load(LogDirectory directory) {
    DirectoryLoad load = loads.get(directory);
    if (load == null) {
      throw new IllegalStateException("Log directory " + directory.path() + " has no lanes");
    }
    return load;
  }
}
