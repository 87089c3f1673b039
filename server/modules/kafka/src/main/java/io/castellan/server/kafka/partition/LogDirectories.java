package io.castellan.server.kafka.partition;

import io.castellan.server.fault.Fault;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.log.FileDeletionQueue;
import io.castellan.server.kafka.log.LastRecordBatchChecksum;
import io.castellan.server.kafka.log.dir.DirectoryState;
import io.castellan.server.kafka.log.dir.LogDirectory;
import io.castellan.server.kafka.log.dir.MetaProperties;
import io.castellan.server.kafka.log.dir.ReplicaFlag;
import io.castellan.server.storage.DirectoryReport;
import io.castellan.server.storage.StorageException;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The broker's {@code log.dirs}: which directories are online, which partitions each holds, and
 * which broker and cluster they belong to. Thread-safe.
 *
 * <p>A directory whose disk fails goes offline until the next restart, and the others keep serving.
 * If a directory is locked by another process or belongs to another broker or cluster, the broker
 * refuses to start.
 */
public final class LogDirectories implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(LogDirectories.class);

  /** The location of a future log left by a previous process. */
  public record FutureLogLocation(LogDirectory directory, Path path) {}

  /**
   * The maximum number of partitions for which {@link #setPreferredDirectory} remembers a
   * directory.
   */
  private static final int MAX_PREFERRED_ENTRIES = 10_000;

  private final Map<Path, LogDirectory> opened;
  private final RecoveryProgress recovery = new RecoveryProgress();
  private final Map<Path, String> offline = new ConcurrentHashMap<>();
  private final List<Path> offlineAtStartup = new ArrayList<>();
  private final ConcurrentHashMap<TopicPartition, LogDirectory> locations =
      new ConcurrentHashMap<>();

  private final Map<TopicPartition, FutureLogLocation> futureLogs = new ConcurrentHashMap<>();

  /**
   * The partitions that have two diverging logs in different log directories, each with the
   * directory of its second log. Neither log can be deleted safely.
   */
  private final Map<TopicPartition, LogDirectory> conflictingLogs = new ConcurrentHashMap<>();

  private final Map<TopicPartition, LogDirectory> preferred = new ConcurrentHashMap<>();
  private volatile Consumer<Path> onOffline = path -> {};
  private volatile Consumer<TopicPartition> onMoved = partition -> {};
  private volatile Set<Path> cordoned = Set.of();
  private volatile boolean possibleDataLoss;
  private volatile boolean acceptsLoss;
  private volatile @Nullable StorageException lastFailure;

  private LogDirectories(Map<Path, LogDirectory> opened) {
    this.opened = opened;
  }

  /**
   * Locks the directories and reads their checkpoints.
   *
   * @throws StorageException if a directory is locked by another process or has invalid contents,
   *     or none is online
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
          directories.checkNoCopy(directory);
          directory
              .partitions()
              .forEach(partition -> directories.registerLog(partition, directory));
          directory
              .futureLogDirectories()
              .forEach((partition, future) ->
                  directories.futureLogs.put(partition, new FutureLogLocation(directory, future)));
        } catch (StorageException e) {
          if (e.getCause() == null) {
            throw e;
          }
          directories.offlineAtStartup.add(absolute);
          directories.takeOffline(absolute, e);
        }
      }
      directories.online().forEach(directories::handleMissingLogs);
      directories.checkOnline();
      return directories;
    } catch (RuntimeException e) {
      directories.close();
      throw e;
    }
  }

  /**
   * Flags possible data loss if partition logs were deleted while the broker was down. The broker
   * handles such logs as it does those on a replaced disk.
   */
  private void handleMissingLogs(LogDirectory directory) {
    Map<TopicPartition, Long> missing = new TreeMap<>(directory.checkpoints().missingLogs());
    // Ignore logs that now exist in another log directory: they were moved, not lost.
    missing.keySet().removeIf(locations::containsKey);
    if (missing.isEmpty()) {
      return;
    }
    log.warn(
        "Some partition directories are missing, although they had records before the restart. Replicated partitions are copied from"
            + " their leaders; the others continue without the records, unless the directories are restored while the"
            + " broker is stopped directory={} count={} lastHighWatermarks={}",
        directory.path(),
        missing.size(),
        missing.entrySet().stream().limit(10).toList());
    directory.state().addLost(missing);
    directory.markPossibleDataLoss();
  }

  /**
   * Every log of a copy would be taken for what an interrupted move has left, and one of each pair
   * deleted.
   */
  private void checkNoCopy(LogDirectory directory) {
    String id = directory.state().id();
    for (LogDirectory other : online()) {
      if (other != directory && id != null && id.equals(other.state().id())) {
        if (directory.partitions().stream()
            .anyMatch(partition -> locations.get(partition) == other)) {
          throw StorageException.invalidState(
              directory.path(),
              "this directory and "
                  + other.path()
                  + " are copies of each other. Mount the right disk, or remove one from log.dirs. If the copy is intended, keep each partition's directory in only one of them");
        }
        directory.state().setId(null);
      }
    }
  }

  private void registerLog(TopicPartition partition, LogDirectory directory) {
    LogDirectory other = locations.putIfAbsent(partition, directory);
    if (other == null) {
      return;
    }
    // The partition has logs in two directories, because a move between them was interrupted during
    // the final swap. Either log may have been appended to since.
    Path first = other.directoryOf(partition);
    Path second = directory.directoryOf(partition);
    if (LastRecordBatchChecksum.isPrefixOf(second, first)) {
      deleteDuplicate(partition, directory, first);
    } else if (LastRecordBatchChecksum.isPrefixOf(first, second)) {
      deleteDuplicate(partition, other, second);
      assign(partition, directory);
    } else {
      conflictingLogs.put(partition, directory);
      other.checkpoints().markUnopened(partition);
      directory.checkpoints().markUnopened(partition);
    }
  }

  /**
   * Checks that a partition has only one log.
   *
   * @throws StorageException if it has two diverging logs, for example because a disk failed before
   *     its log could be deleted and later came back
   */
  void checkNoConflictingLog(TopicPartition partition) {
    LogDirectory second = conflictingLogs.get(partition);
    LogDirectory first = locations.get(partition);
    if (second != null && first != null) {
      throw StorageException.invalidState(
          second.directoryOf(partition),
          "the partition has two diverging logs; stop the broker and move one of them away (the"
              + " other is "
              + first.directoryOf(partition)
              + ")");
    }
  }

  /**
   * Deletes a partition's log that is on disk but has not been opened. If the partition has logs in
   * two log directories, deletes both.
   */
  void deleteUnopened(TopicPartition partition, FileDeletionQueue deletions, long dueMs) {
    for (LogDirectory directory :
        new LogDirectory[] {locations.get(partition), conflictingLogs.remove(partition)}) {
      if (directory != null) {
        directory.deleteUnopened(partition, deletions, dueMs);
      }
    }
  }

  private static void deleteDuplicate(TopicPartition partition, LogDirectory directory, Path kept) {
    log.warn(
        "Deleting a duplicate log left by an interrupted move between log directories directory={}"
            + " kept={}",
        directory.directoryOf(partition),
        kept);
    directory.deleteDuplicate(partition);
  }

  /** Registers a listener that is called once for each directory that goes offline from now on. */
  public void onOffline(Consumer<Path> listener) {
    onOffline = listener;
  }

  /**
   * Returns the broker id in the directories' {@code meta.properties}, or -1 if there is none.
   *
   * @throws StorageException if the directories disagree
   */
  public int brokerId() {
    int id = -1;
    for (LogDirectory directory : online()) {
      MetaProperties meta = directory.meta();
      if (meta != null && meta.brokerId() >= 0) {
        if (id >= 0 && meta.brokerId() != id) {
          throw StorageException.invalidState(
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

  /**
   * Returns the epoch that a KRaft broker sends as its previous one (KIP-966): that of the last
   * clean shutdown, or -1 unless all directories are online and agree on it.
   */
  public long previousBrokerEpoch() {
    List<Long> epochs = online().stream().map(LogDirectory::brokerEpoch).distinct().toList();
    return epochs.size() == 1 && offline().isEmpty() ? epochs.get(0) : -1;
  }

  /** Sets the KRaft broker epoch that a clean shutdown records. Thread-safe. */
  public void setBrokerEpoch(long epoch) {
    online().forEach(directory -> directory.setBrokerEpoch(epoch));
  }

  /** Returns true if any online directory has never been used. */
  public boolean hasNewDirectory() {
    return online().stream().anyMatch(LogDirectories::isNew);
  }

  private static boolean isNew(LogDirectory directory) {
    MetaProperties meta = directory.meta();
    return !directory.wasUsed()
        || ((meta == null || meta.isOnlyFormatted()) && directory.partitions().isEmpty());
  }

  /**
   * Verifies that the directories belong to this broker and cluster, and writes {@code
   * meta.properties} where it is missing.
   *
   * @param assigned the partitions assigned to this broker; used only if a directory {@link
   *     #hasNewDirectory is new}
   * @throws StorageException if a directory belongs to another broker or cluster
   */
  public void verifyAndWriteMetaProperties(
      int brokerId, String clusterId, Collection<TopicPartition> assigned, long nowMs) {
    // Check all directories before writing any. Otherwise a wrong zookeeper.connect would stamp a
    // new disk with the wrong cluster id, and the disk would be rejected once the config is fixed.
    online().forEach(directory -> checkOwner(directory, brokerId, clusterId));
    for (LogDirectory directory : online()) {
      MetaProperties meta = directory.meta();
      if (isNew(directory)) {
        // Once the directory is in use, the next startup can no longer tell that it was empty.
        recordLost(directory, assigned, DirectoryState.REPLACED);
      }
      possibleDataLoss |= directory.mayHaveLostRecords();
      if (meta == null && !isNew(directory)) {
        log.warn(
            "Log directory has partitions but no meta.properties; assuming that it belongs to this"
                + " broker directory={} brokerId={} clusterId={}",
            directory.path(),
            brokerId,
            clusterId);
      }
      if (meta == null || meta.clusterId() == null || meta.brokerId() < 0) {
        directory.writeMeta(brokerId, clusterId, nowMs);
      }
    }
  }

  /** Several directories may list a lost log, and an acceptance in any of them counts. */
  boolean isGivenUp(TopicPartition partition) {
    return online().stream().anyMatch(any -> any.state().isGivenUp(partition));
  }

  private void recordLost(
      LogDirectory directory, Collection<TopicPartition> assigned, long detail) {
    Map<TopicPartition, Long> absent = new TreeMap<>();
    assigned.stream()
        .filter(partition -> !locations.containsKey(partition))
        .filter(partition -> !isGivenUp(partition))
        .forEach(partition -> absent.put(partition, detail));
    if (!absent.isEmpty()) {
      log.warn(
          "This broker lacks the logs of some of its replicas, and {}. Check that all disks are mounted. The replicas copy their logs from other brokers where they can count={} examples={}",
          detail == DirectoryState.REPLACED
              ? directory.path() + " is empty"
              : "a directory is gone or is an older copy",
          absent.size(),
          absent.keySet().stream().limit(10).toList());
      directory.state().addLost(absent);
      suspect(directory);
    }
  }

  /**
   * Makes the broker register as one that may have lost records, so that it leads only as a last
   * resort and in a new epoch.
   */
  public void suspect(LogDirectory directory) {
    directory.markPossibleDataLoss();
    possibleDataLoss = true;
  }

  /** Like {@link #suspect}, for a backup, which also lacks records that were fsynced. */
  public void markOutdated(LogDirectory directory) {
    directory
        .partitions()
        .forEach(name -> ReplicaFlag.INTACT.set(directory.directoryOf(name), false));
    suspect(directory);
  }

  /**
   * Returns the cluster id in the directories' {@code meta.properties}, or null if there is none.
   */
  public @Nullable String clusterId() {
    return online().stream()
        .map(LogDirectory::meta)
        .filter(Objects::nonNull)
        .map(MetaProperties::clusterId)
        .filter(Objects::nonNull)
        .findFirst()
        .orElse(null);
  }

  private static void checkOwner(LogDirectory directory, int brokerId, String clusterId) {
    Path file = directory.path().resolve(MetaProperties.FILE);
    MetaProperties meta = directory.meta();
    if (meta != null && meta.clusterId() != null && !meta.clusterId().equals(clusterId)) {
      throw StorageException.invalidState(
          file, Fault.OTHER_CLUSTER.text(meta.clusterId(), clusterId));
    }
    if (meta != null && meta.brokerId() >= 0 && meta.brokerId() != brokerId) {
      throw StorageException.invalidState(file, Fault.OTHER_BROKER.text(meta.brokerId(), brokerId));
    }
  }

  /**
   * Returns true if the logs may have lost records since the broker last ran, because the host
   * crashed or a disk failed or was replaced. Valid from {@link #verifyAndWriteMetaProperties}
   * until {@link #clearDataLossFlag}. Thread-safe.
   */
  public boolean mayHaveLostRecords() {
    return possibleDataLoss;
  }

  /**
   * Clears the possible-data-loss flag once the controller has acted on it. The loss must not be
   * reported twice: that would remove replicas from the ISR that have since caught up and rejoined.
   *
   * @param writers returns the executor that may block on the given directory's disk
   * @return true if the flag was set
   */
  public boolean clearDataLossFlag(Function<LogDirectory, Executor> writers) {
    boolean wasSet = possibleDataLoss;
    possibleDataLoss = false;
    for (LogDirectory directory : online()) {
      writers
          .apply(directory)
          .execute(() -> {
            if (!isOffline(directory)) {
              directory.clearDataLossFlag();
              if (isOffline(directory)) {
                directory.markPossibleDataLoss(); // It has failed meanwhile.
              }
            }
          });
    }
    return wasSet;
  }

  /**
   * Removes the clean shutdown files before any log is opened.
   *
   * @throws StorageException if this fails in every directory
   */
  void markInUse() {
    for (LogDirectory directory : online()) {
      try {
        directory.markInUse();
      } catch (StorageException e) {
        takeOffline(directory.path(), e);
        if (online().isEmpty()) {
          throw e;
        }
      }
    }
  }

  /** Returns the online directories in config order. */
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
   * Checks that at least one directory is online.
   *
   * @throws StorageException the most recent failure, if none is online
   */
  public void checkOnline() {
    StorageException last = lastFailure;
    if (last != null && online().isEmpty()) {
      throw last;
    }
  }

  /** Returns the directories that have failed. */
  public List<Path> offline() {
    return List.copyOf(offline.keySet());
  }

  /**
   * Returns the log directories that were already offline at startup. The broker does not know
   * which partitions they hold.
   */
  List<Path> offlineAtStartup() {
    return offlineAtStartup;
  }

  /** Returns true if the directory has failed. */
  public boolean isOffline(LogDirectory directory) {
    return offline.containsKey(directory.path());
  }

  /** Returns the directory of every partition on disk, whether or not its log is open. */
  public Map<TopicPartition, LogDirectory> locations() {
    // Map.copyOf probes linearly, which takes quadratic time for the consecutive hash codes of the
    // partitions of large topics.
    return new HashMap<>(locations);
  }

  /** Returns the directory that holds a partition, or null if there is none. */
  public @Nullable LogDirectory directoryOf(TopicPartition partition) {
    return locations.get(partition);
  }

  /** Returns the online directory that was requested for a new partition, or null if none was. */
  @Nullable LogDirectory preferredDirectory(TopicPartition partition) {
    LogDirectory directory = preferred.get(partition);
    return directory == null || isOffline(directory) ? null : directory;
  }

  /** Records that a partition is now in this directory. */
  void assign(TopicPartition partition, LogDirectory directory) {
    preferred.remove(partition);
    LogDirectory previous = locations.put(partition, directory);
    if (previous != null && previous != directory) {
      onMoved.accept(partition);
    }
  }

  /** Registers a listener that is called when a log has moved to another directory. */
  public void onMoved(Consumer<TopicPartition> listener) {
    onMoved = listener;
  }

  /** Sets the directories that take no new replicas (KIP-1066). */
  public void setCordoned(Set<Path> paths) {
    cordoned = Set.copyOf(paths);
    preferred.values().removeIf(this::isCordoned);
  }

  boolean isCordoned(LogDirectory directory) {
    return cordoned.contains(directory.path());
  }

  public Set<Path> cordoned() {
    return cordoned;
  }

  /**
   * Notes the replicas whose logs are absent while a directory is gone, so that they do not lead
   * while empty.
   */
  public void recordPossiblyLost(Collection<TopicPartition> partitions) {
    recordLost(
        online().get(0),
        partitions.stream().filter(partition -> !isLost(partition)).toList(),
        DirectoryState.REMOVED);
  }

  public boolean hasLostLogs() {
    return online().stream().anyMatch(directory -> !directory.state().lostLogs().isEmpty());
  }

  /** Makes the broker go on with the logs that it finds, as Apache Kafka does. */
  public void setAcceptsLoss(boolean accepts) {
    acceptsLoss = accepts;
  }

  public boolean acceptsLoss() {
    return acceptsLoss;
  }

  public String acceptCommand() {
    return DirectoryReport.acceptCommand(online().stream().map(LogDirectory::path).toList());
  }

  boolean isLost(TopicPartition partition) {
    return online().stream().anyMatch(directory -> directory.state().lost(partition) != null);
  }

  /** Returns true if a directory that was online at startup has failed. */
  public boolean hasFailedSinceStartup() {
    return offline.size() > offlineAtStartup.size();
  }

  /**
   * Takes all other directories offline at startup, because they could not be formatted.
   *
   * @throws StorageException if none is left
   */
  public void keepOnly(Set<Path> formatted) {
    for (LogDirectory directory : online()) {
      if (!formatted.contains(directory.path())) {
        offlineAtStartup.add(directory.path());
        takeOffline(
            directory.path(),
            StorageException.invalidState(
                directory.path(), "the directory could not be formatted"));
      }
    }
    checkOnline();
  }

  /** Sets the directory in which to create a partition that this broker does not host yet. */
  public void setPreferredDirectory(TopicPartition partition, LogDirectory directory) {
    if (preferred.size() < MAX_PREFERRED_ENTRIES) {
      preferred.put(partition, directory);
    }
  }

  /**
   * Returns the entry of {@code log.dirs} with this absolute path, or null if there is none.
   *
   * @param path the path from a client request
   */
  public @Nullable Path findConfiguredPath(String path) {
    try {
      String normalized = Path.of(path).normalize().toString();
      return Stream.concat(opened.keySet().stream(), offline.keySet().stream())
          .filter(known -> known.toString().equals(normalized))
          .findFirst()
          .orElse(null);
    } catch (InvalidPathException e) {
      return null;
    }
  }

  /** Returns the directory with this path, or null if it is offline or unknown. */
  public @Nullable LogDirectory online(Path path) {
    return offline.containsKey(path) ? null : opened.get(path);
  }

  /**
   * Removes and returns the future log that a previous process left for a partition, or null if
   * there is none.
   */
  public @Nullable FutureLogLocation takeFutureLog(TopicPartition partition) {
    return futureLogs.remove(partition);
  }

  void unassign(TopicPartition partition) {
    locations.remove(partition);
  }

  /** Takes a directory offline after a disk failure. */
  void takeOffline(Path path, StorageException cause) {
    if (offline.putIfAbsent(path, String.valueOf(cause.getMessage())) == null) {
      log.error(
          "Log directory is offline after a storage failure; fix the disk and restart the broker"
              + " directory={} reason={}",
          path,
          cause.getMessage());
      lastFailure = cause;
      LogDirectory directory = opened.get(path);
      if (directory != null) {
        // Flag possible data loss before calling onOffline, because that listener shuts the broker
        // down if no log directory is left online.
        directory.markPossibleDataLoss();
      }
      onOffline.accept(path);
    }
  }

  /** Releases the directory locks. */
  @Override
  public void close() {
    opened.values().forEach(LogDirectory::close);
  }

  public RecoveryProgress recovery() {
    return recovery;
  }
}
