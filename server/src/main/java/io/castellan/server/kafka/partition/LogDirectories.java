package io.castellan.server.kafka.partition;

import io.castellan.server.kafka.TopicPartition;
import io.castellan.server.kafka.log.DeletionQueue;
import io.castellan.server.kafka.log.LogDirectory;
import io.castellan.server.kafka.log.LogTail;
import io.castellan.server.kafka.log.MetaProperties;
import io.castellan.server.storage.StorageException;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The broker's {@code log.dirs}: which are online, what lies where, and whose they are. Any thread.
 *
 * <p>A directory whose disk fails goes offline, loudly, and stays so until the next start; the
 * others serve on. A directory that is in use, or belongs to another broker or cluster, is no
 * failing disk: the broker refuses to start.
 */
public final class LogDirectories implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(LogDirectories.class);

  /** A copy that an earlier process has begun to move a log by. */
  record Future(LogDirectory directory, Path path) {}

  /** How many wishes of {@link #prefer} are remembered at most. */
  private static final int MOST_PREFERRED = 10_000;

  private final Map<Path, LogDirectory> opened;
  private final Map<Path, String> offline = new ConcurrentHashMap<>();
  private final List<Path> unread = new ArrayList<>();
  private final ConcurrentHashMap<TopicPartition, LogDirectory> places = new ConcurrentHashMap<>();
  private final ConcurrentHashMap<LogDirectory, Integer> counts = new ConcurrentHashMap<>();
  private final Map<TopicPartition, Future> futures = new ConcurrentHashMap<>();

  /** Where the second log of a partition lies that has two, of which neither can be deleted. */
  private final Map<TopicPartition, LogDirectory> disputed = new ConcurrentHashMap<>();

  private final Map<TopicPartition, LogDirectory> preferred = new ConcurrentHashMap<>();
  private volatile Consumer<Path> onOffline = path -> {};
  private volatile boolean mayLackRecords;
  private volatile @Nullable StorageException lastFailure;

  private LogDirectories(Map<Path, LogDirectory> opened) {
    this.opened = opened;
  }

  /**
   * Lock the directories and read their checkpoints.
   *
   * @throws StorageException when one is in use or makes no sense, or none is online
   */
  public static LogDirectories open(List<Path> paths) {
    Map<Path, LogDirectory> opened = new LinkedHashMap<>();
    LogDirectories directories = new LogDirectories(opened);
    try {
      for (Path path : paths) {
        Path absolute = path.toAbsolutePath().normalize();
        try {
          LogDirectory directory = LogDirectory.open(absolute);
          opened.put(absolute, directory);
          directory.partitions().forEach(partition -> directories.claim(partition, directory));
          directory
              .futures()
              .forEach(
                  (partition, future) ->
                      directories.futures.put(partition, new Future(directory, future)));
        } catch (StorageException failed) {
          if (failed.getCause() == null) {
            throw failed;
          }
          directories.unread.add(absolute);
          directories.takeOffline(absolute, failed);
        }
      }
      directories.online().forEach(directories::markVanished);
      directories.checkOnline();
      return directories;
    } catch (RuntimeException refused) {
      directories.close();
      throw refused;
    }
  }

  /**
   * Logs that someone deleted while the broker was down are treated like those of a replaced disk.
   */
  private void markVanished(LogDirectory directory) {
    Map<TopicPartition, Long> gone = new TreeMap<>(directory.vanished());
    gone.keySet().removeIf(places::containsKey); // moved to another directory
    if (gone.isEmpty()) {
      return;
    }
    log.warn(
        "Partition directories that had records are missing. Replicated partitions are copied from their leaders; the others start empty unless the directories are restored while the broker is stopped directory={} count={} lastHighWatermarks={}",
        directory.path(),
        gone.size(),
        gone.entrySet().stream().limit(10).toList());
    try {
      NewDisks.mark(directory, gone.keySet());
      directory.distrust();
    } catch (StorageException failed) {
      log.warn("Cannot record which partitions are missing reason={}", failed.getMessage());
    }
  }

  private void claim(TopicPartition partition, LogDirectory directory) {
    LogDirectory other = places.putIfAbsent(partition, directory);
    if (other == null) {
      counts.merge(directory, 1, Integer::sum);
      return;
    }
    // The end of a move was interrupted. One of the two may have been written since.
    Path first = other.directoryOf(partition);
    Path second = directory.directoryOf(partition);
    if (LogTail.isWithin(second, first)) {
      deleteDuplicate(partition, directory, first);
    } else if (LogTail.isWithin(first, second)) {
      deleteDuplicate(partition, other, second);
      place(partition, directory);
    } else {
      disputed.put(partition, directory);
      other.leaveUnopened(partition);
      directory.leaveUnopened(partition);
    }
  }

  /**
   * Check that a partition has one log only.
   *
   * @throws StorageException if it has two, and each has something that the other has not: a disk
   *     that had failed before a log on it could be deleted works again, say
   */
  void checkUndisputed(TopicPartition partition) {
    LogDirectory second = disputed.get(partition);
    LogDirectory first = places.get(partition);
    if (second != null && first != null) {
      throw StorageException.refused(
          second.directoryOf(partition),
          "second log of the partition (expected: only " + first.directoryOf(partition) + ")");
    }
  }

  /** Delete the log of a partition that is not open, or both of them. */
  void deleteUnopened(TopicPartition partition, DeletionQueue deletions, long dueMs) {
    for (LogDirectory one :
        new LogDirectory[] {places.get(partition), disputed.remove(partition)}) {
      if (one != null) {
        one.deleteUnopened(partition, deletions, dueMs);
      }
    }
  }

  private static void deleteDuplicate(TopicPartition partition, LogDirectory directory, Path kept) {
    log.warn(
        "second log of a partition deleted, left by an interrupted move directory={} kept={}",
        directory.directoryOf(partition),
        kept);
    directory.deleteDuplicate(partition);
  }

  /** Be told, once for each, of directories that go offline from now on. */
  public void onOffline(Consumer<Path> listener) {
    onOffline = listener;
  }

  /**
   * The broker id that the directories were written by; -1 when they are new.
   *
   * @throws StorageException when they disagree
   */
  public int brokerId() {
    int id = -1;
    for (LogDirectory directory : online()) {
      MetaProperties meta = directory.meta();
      if (meta != null && meta.brokerId() >= 0) {
        if (id >= 0 && meta.brokerId() != id) {
          throw StorageException.refused(
              directory.path().resolve(MetaProperties.FILE),
              "broker.id: "
                  + meta.brokerId()
                  + " (expected: "
                  + id
                  + ", as in the other log.dirs)");
        }
        id = meta.brokerId();
      }
    }
    return id;
  }

  /** Whether one of the directories was never used. */
  public boolean areNew() {
    return online().stream().anyMatch(LogDirectories::isNew);
  }

  private static boolean isNew(LogDirectory directory) {
    return directory.meta() == null && directory.partitions().isEmpty();
  }

  /**
   * Check whose the directories are, and say so in those that are new.
   *
   * @param assigned the partitions that the cluster believes this broker to have; looked at only if
   *     a directory {@link #areNew is new}
   * @throws StorageException when one belongs to another broker or cluster
   */
  public void takeIdentity(
      int brokerId, String clusterId, Collection<TopicPartition> assigned, long nowMs) {
    // All are checked before any is written to: a new disk beside a refused one would else belong
    // to the cluster that a mistaken zookeeper.connect names, and be refused once that is mended.
    online().forEach(directory -> checkOwner(directory, brokerId, clusterId));
    for (LogDirectory directory : online()) {
      MetaProperties meta = directory.meta();
      if (isNew(directory) && !assigned.isEmpty()) {
        NewDisks.mark(directory, assigned);
        directory.distrust(); // it is not new any more when the next start looks
        mayLackRecords = true;
      }
      mayLackRecords |= directory.mayLackRecords();
      if (meta == null && !isNew(directory)) {
        log.warn(
            "Directory has logs but no meta.properties; assuming that they are this broker's directory={} brokerId={} clusterId={}",
            directory.path(),
            brokerId,
            clusterId);
      }
      if (meta == null || meta.clusterId() == null || meta.brokerId() < 0) {
        directory.writeMeta(brokerId, clusterId, nowMs);
      }
    }
  }

  private static void checkOwner(LogDirectory directory, int brokerId, String clusterId) {
    Path file = directory.path().resolve(MetaProperties.FILE);
    MetaProperties meta = directory.meta();
    if (meta != null && meta.clusterId() != null && !meta.clusterId().equals(clusterId)) {
      throw StorageException.refused(
          file,
          "cluster.id: "
              + meta.clusterId()
              + " (expected: "
              + clusterId
              + ", the id in ZooKeeper: this directory is of another cluster). Check zookeeper.connect and its chroot. If ZooKeeper has lost its data, restore its dataDir: deleting this file lets the broker start, but does not bring the topics back");
    }
    if (meta != null && meta.brokerId() >= 0 && meta.brokerId() != brokerId) {
      throw StorageException.refused(
          file,
          "broker.id: "
              + meta.brokerId()
              + " (expected: "
              + brokerId
              + "). This directory belongs to broker "
              + meta.brokerId()
              + ": set broker.id="
              + meta.brokerId()
              + ", or use an empty log.dirs");
    }
  }

  /**
   * Whether logs here may lack what they had when a broker last ran on them: their machine went
   * down under it, their disk had failed, or a new one stands in the place of another. Known after
   * {@link #takeIdentity}, and until {@link #onIntroduced}. Any thread.
   */
  public boolean mayLackRecords() {
    return mayLackRecords;
  }

  /**
   * A controller has heard of that, and decided who leads: whatever is in sync from now on has
   * caught up since. To say it again, now or at the next start, would do harm.
   *
   * @return whether it has been said
   */
  public boolean onIntroduced() {
    boolean before = mayLackRecords;
    mayLackRecords = false;
    online().forEach(LogDirectory::markMachineStart);
    return before;
  }

  /**
   * Logs are opened from now on.
   *
   * @throws StorageException when no directory takes note of that
   */
  void markInUse() {
    for (LogDirectory directory : online()) {
      try {
        directory.markInUse();
      } catch (StorageException failed) {
        takeOffline(directory.path(), failed);
        if (online().isEmpty()) {
          throw failed;
        }
      }
    }
  }

  /** The directories that work, in the order of their configuration. */
  public List<LogDirectory> online() {
    List<LogDirectory> online = new ArrayList<>();
    for (LogDirectory directory : opened.values()) {
      if (!offline.containsKey(directory.path())) {
        online.add(directory);
      }
    }
    return online;
  }

  /**
   * Check that the broker has a place for its logs.
   *
   * @throws StorageException of the last that has failed, when none works
   */
  public void checkOnline() {
    StorageException last = lastFailure;
    if (last != null && online().isEmpty()) {
      throw last;
    }
  }

  /** The directories that have failed. */
  public List<Path> offline() {
    return List.copyOf(offline.keySet());
  }

  /** Those that had failed when this broker started, so that nobody knows which logs lie there. */
  List<Path> unread() {
    return unread;
  }

  /** Whether a directory has failed. */
  public boolean isOffline(LogDirectory directory) {
    return offline.containsKey(directory.path());
  }

  /** The partitions that lie in the directories, opened or not. */
  public Map<TopicPartition, LogDirectory> places() {
    return Map.copyOf(places);
  }

  /** Where a partition lies; null when it does not. */
  @Nullable LogDirectory placeOf(TopicPartition partition) {
    return places.get(partition);
  }

  /**
   * Choose a directory for a new partition: the online one with the fewest.
   *
   * @return null when none is online
   */
  @Nullable LogDirectory choose(TopicPartition partition) {
    LogDirectory best = preferred.remove(partition);
    if (best != null && !isOffline(best)) {
      place(partition, best);
      return best;
    }
    best = null;
    int fewest = Integer.MAX_VALUE;
    for (LogDirectory directory : online()) {
      int count = counts.getOrDefault(directory, 0);
      if (count < fewest) {
        fewest = count;
        best = directory;
      }
    }
    if (best != null) {
      place(partition, best);
    }
    return best;
  }

  /** A partition lies in a directory from now on, wherever it was before. */
  void place(TopicPartition partition, LogDirectory directory) {
    forget(partition);
    places.put(partition, directory);
    counts.merge(directory, 1, Integer::sum);
  }

  /** Have a partition that is not here yet made in a directory, should it come. */
  void prefer(TopicPartition partition, LogDirectory directory) {
    if (preferred.size() < MOST_PREFERRED) {
      preferred.put(partition, directory);
    }
  }

  /**
   * One of {@code log.dirs} by an absolute path; null if it is none of them.
   *
   * @param path as a client has sent it
   */
  @Nullable Path configured(String path) {
    try {
      String wanted = Path.of(path).normalize().toString();
      return Stream.concat(opened.keySet().stream(), offline.keySet().stream())
          .filter(known -> known.toString().equals(wanted))
          .findFirst()
          .orElse(null);
    } catch (InvalidPathException e) {
      return null;
    }
  }

  /** The directory of a path, if it works. */
  @Nullable LogDirectory online(Path path) {
    return offline.containsKey(path) ? null : opened.get(path);
  }

  /** The copy of a partition's log that an earlier process has left; to be gone on with, once. */
  @Nullable Future takeFuture(TopicPartition partition) {
    return futures.remove(partition);
  }

  void forget(TopicPartition partition) {
    LogDirectory place = places.remove(partition);
    if (place != null) {
      counts.merge(place, -1, Integer::sum);
    }
  }

  /** A directory's disk has failed. */
  void takeOffline(Path path, StorageException why) {
    if (offline.putIfAbsent(path, String.valueOf(why.getMessage())) == null) {
      log.error("log directory offline directory={} reason={}", path, why.getMessage());
      lastFailure = why;
      LogDirectory directory = opened.get(path);
      if (directory != null) {
        directory.distrust(); // first: with the last directory the broker ends
      }
      onOffline.accept(path);
    }
  }

  /** Give the locks back. */
  @Override
  public void close() {
    opened.values().forEach(LogDirectory::close);
  }
}
