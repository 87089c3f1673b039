package io.castellan.server.zk.store;

import static java.util.Objects.requireNonNull;

import io.castellan.server.storage.DirectoryReport;
import io.castellan.server.storage.DurableFileOps;
import io.castellan.server.storage.StorageException;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The locations of a server's files. Snapshots and epoch files are in {@code dataDir/version-2},
 * and transaction logs are in {@code dataLogDir/version-2}, which may be the same directory.
 *
 * @param snapshotDirectory the snapshot directory, ending in {@code version-2}
 * @param logDirectory the log directory, ending in {@code version-2}
 */
public record ZkDataDirLayout(Path snapshotDirectory, Path logDirectory) {
  private static final Logger log = LoggerFactory.getLogger(ZkDataDirLayout.class);
  private static final String VERSION_DIRECTORY = "version-2";
  private static final String LOG_PREFIX = "log.";
  private static final String SNAPSHOT_PREFIX = "snapshot.";
  private static final String UNFINISHED_PREFIX = "unfinished-";
  private static final String DISCARDED_PREFIX = "discarded-";
  private static final String INITIALIZE = "initialize";
  private static final int HEX = 16;

  /**
   * A transaction log or snapshot file, with the zxid from its file name.
   *
   * @param zxid the first zxid of a log, or the last zxid of a snapshot
   */
  public record ZxidFile(Path path, long zxid) {}

  /**
   * Returns the layout for two directories, creating them if necessary.
   *
   * @param dataDir the value of {@code dataDir}
   * @param dataLogDir the value of {@code dataLogDir}, which defaults to {@code dataDir}
   * @throws StorageException if they cannot be created or read, or if logs and snapshots are in
   *     each other's directory, as happens when the two keys are swapped or one is added
   *     (ZOOKEEPER-2967)
   */
  public static ZkDataDirLayout open(Path dataDir, Path dataLogDir) {
    ZkDataDirLayout layout = of(dataDir, dataLogDir);
    DurableFileOps.createDirectory(layout.snapshotDirectory);
    DurableFileOps.createDirectory(layout.logDirectory);
    layout.checkPlacement();
    return layout;
  }

  /** Throws if logs or snapshots are in each other's directory. */
  void checkPlacement() {
    if (isSplit() && Files.exists(snapshotDirectory)) {
      failIfMisplaced(
          list(snapshotDirectory, LOG_PREFIX),
          "found a transaction log in the snapshot directory. Check dataLogDir, or move the file there");
    }
    if (isSplit() && Files.exists(logDirectory)) {
      failIfMisplaced(
          list(logDirectory, SNAPSHOT_PREFIX),
          "found a snapshot in the log directory. Check dataDir, or move the file there");
    }
  }

  /**
   * Returns the file layout for the given {@code dataDir} and {@code dataLogDir}, without checking
   * that they exist.
   */
  public static ZkDataDirLayout of(Path dataDir, Path dataLogDir) {
    return new ZkDataDirLayout(version2(dataDir), version2(dataLogDir));
  }

  /** Returns the zxid in a snapshot's file name, or -1 if it has none. */
  public static long snapshotZxid(Path snapshot) {
    String name = withoutSuffix(String.valueOf(snapshot.getFileName()));
    if (!name.startsWith(SNAPSHOT_PREFIX)) {
      return -1;
    }
    try {
      return Long.parseLong(name.substring(SNAPSHOT_PREFIX.length()), HEX);
    } catch (NumberFormatException e) {
      return -1;
    }
  }

  private static String withoutSuffix(String snapshotName) {
    for (ZkSnapshotCompression compression : ZkSnapshotCompression.values()) {
      if (!compression.suffix().isEmpty() && snapshotName.endsWith(compression.suffix())) {
        return snapshotName.substring(0, snapshotName.length() - compression.suffix().length());
      }
    }
    return snapshotName;
  }

  /** Returns the {@code version-2} subdirectory of a configured directory. */
  static Path version2(Path directory) {
    return directory.resolve(VERSION_DIRECTORY);
  }

  /** Returns whether dataLogDir differs from dataDir. */
  boolean isSplit() {
    return !snapshotDirectory.equals(logDirectory);
  }

  /** Returns dataDir, and dataLogDir if it differs. */
  List<Path> roots() {
    return Stream.of(snapshotDirectory, logDirectory)
        .distinct()
        .map(directory -> requireNonNull(directory.getParent()))
        .toList();
  }

  /** Names both directories even if they are the same, as the command requires. */
  String acceptCommand() {
    List<Path> roots = roots();
    return DirectoryReport.acceptCommand(List.of(roots.get(0), roots.get(roots.size() - 1)));
  }

  /** Returns the zxid of the newest snapshot, or -1 if there is none. */
  long newestSnapshotZxid() {
    return snapshots().stream().mapToLong(ZxidFile::zxid).max().orElse(-1);
  }

  /** Returns the remedy that empties this server and keeps its files. */
  String moveAwayAdvice() {
    return Stream.of(snapshotDirectory, logDirectory)
        .distinct()
        .map(directory -> "move " + directory + " to " + directory + unusedSuffix())
        .collect(Collectors.joining(" and "));
  }

  /** Returns a suffix for both directories that no earlier accident has taken. */
  String unusedSuffix() {
    String suffix = ".old";
    for (int i = 2; isTaken(suffix); i++) {
      suffix = ".old" + i;
    }
    return suffix;
  }

  private boolean isTaken(String suffix) {
    return roots().stream()
        .anyMatch(root -> Files.exists(root.resolve(VERSION_DIRECTORY + suffix)));
  }

  /**
   * Returns the copies of trees that a leader replaced, oldest first. Each has a serial number in
   * place of a zxid.
   */
  List<ZxidFile> discarded() {
    return list(snapshotDirectory, DISCARDED_PREFIX);
  }

  /** Returns the path of the next such copy, which ends in the name that it has as a snapshot. */
  Path nextDiscarded(long zxid, ZkSnapshotCompression compression) {
    long serial = discarded().stream().mapToLong(ZxidFile::zxid).max().orElse(0) + 1;
    return snapshotDirectory.resolve(
        DISCARDED_PREFIX
            + Long.toHexString(serial)
            + "-"
            + snapshot(zxid, compression).getFileName());
  }

  /** Returns the logs, oldest first. */
  public List<ZxidFile> logs() {
    return list(logDirectory, LOG_PREFIX);
  }

  /** Returns the snapshots, including compressed ones, oldest first. */
  public List<ZxidFile> snapshots() {
    return list(snapshotDirectory, SNAPSHOT_PREFIX);
  }

  /** Returns the path of the log that starts at this zxid. */
  public Path log(long zxid) {
    return logDirectory.resolve(LOG_PREFIX + Long.toHexString(zxid));
  }

  Path snapshot(long zxid, ZkSnapshotCompression compression) {
    return snapshotDirectory.resolve(
        SNAPSHOT_PREFIX + Long.toHexString(zxid) + compression.suffix());
  }

  /**
   * Returns the temporary path of a snapshot being written. No ZooKeeper release mistakes a file
   * with this name for a snapshot.
   */
  static Path unfinished(Path snapshot) {
    return snapshot.resolveSibling(UNFINISHED_PREFIX + snapshot.getFileName());
  }

  /**
   * Deletes the unfinished snapshot files that a crash left behind. The {@link PreallocatedTxnLog}
   * file has the same name prefix, but is kept: it may be in use when this method runs after a
   * TRUNC.
   */
  void deleteUnfinished() {
    try (DirectoryStream<Path> files =
        Files.newDirectoryStream(snapshotDirectory, UNFINISHED_PREFIX + "*")) {
      for (Path file : files) {
        if (!file.endsWith(PreallocatedTxnLog.NAME)) {
          DurableFileOps.delete(file);
          log.info(
              "Deleted an incomplete ZooKeeper snapshot that the previous process left behind"
                  + " file={}",
              file);
        }
      }
    } catch (IOException e) {
      throw StorageException.failed("list", snapshotDirectory, e);
    }
  }

  /**
   * Returns whether the {@code initialize} file exists, which lets a server start without data
   * (since 3.6). Apache ZooKeeper's script creates it in dataDir but its server looks in
   * dataLogDir, so both locations count.
   */
  boolean mayBeEmpty() {
    return Files.exists(snapshotDirectory.resolveSibling(INITIALIZE))
        || Files.exists(logDirectory.resolveSibling(INITIALIZE));
  }

  /**
   * Deletes the {@code initialize} file, which permits a start with an empty data directory. Called
   * once the server has data, so that a later empty directory is treated as data loss.
   */
  void deleteInitialize() {
    DurableFileOps.delete(snapshotDirectory.resolveSibling(INITIALIZE));
    DurableFileOps.delete(logDirectory.resolveSibling(INITIALIZE));
  }

  private static void failIfMisplaced(List<ZxidFile> misplaced, String reason) {
    if (!misplaced.isEmpty()) {
      throw StorageException.invalidState(misplaced.get(0).path(), reason);
    }
  }

  private static List<ZxidFile> list(Path directory, String prefix) {
    List<ZxidFile> found = new ArrayList<>();
    try (DirectoryStream<Path> files = Files.newDirectoryStream(directory, prefix + "*")) {
      for (Path file : files) {
        String name = String.valueOf(file.getFileName()).substring(prefix.length());
        String number =
            switch (prefix) {
              case SNAPSHOT_PREFIX -> withoutSuffix(name);
              case DISCARDED_PREFIX -> name.split("-", 2)[0];
              default -> name;
            };
        addIfNumbered(found, file, number);
      }
    } catch (IOException e) {
      throw StorageException.failed("list", directory, e);
    }
    found.sort(Comparator.comparingLong(ZxidFile::zxid));
    return found;
  }

  /** Skips files whose suffix is not a zxid, such as backups left by editors and operators. */
  private static void addIfNumbered(List<ZxidFile> found, Path file, String hex) {
    try {
      found.add(new ZxidFile(file, Long.parseLong(hex, HEX)));
    } catch (NumberFormatException e) {
      return;
    }
  }
}
