package io.castellan.server.simulation.files;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.random.RandomGenerator;

/**
 * Replays a {@link SimulatedDiskChangeHistory} and reconstructs the directory that a crash at each
 * point would leave. Not thread-safe.
 *
 * <pre>{@code
 * PostCrashDiskStateGenerator replay = new PostCrashDiskStateGenerator(disk.journal());
 * for (int point = disk.journal().beginning(); point <= disk.journal().now(); point++) {
 *   replay.advanceTo(point);
 *   replay.afterPowerLoss(seed, Files.createDirectory(scratch.resolve("at-" + point)));
 *   // open the store there: everything acknowledged before this point must be present
 * }
 * }</pre>
 */
public final class PostCrashDiskStateGenerator {
  private final List<SimulatedDiskOperation> changes;
  private final Map<Integer, SimulatedFileContent> files = new HashMap<>();
  private final SimulatedDirectoryTree tree = new SimulatedDirectoryTree();
  private final SimulatedDirectoryTree syncedTree = new SimulatedDirectoryTree();
  private final List<SimulatedDiskOperation.DirectoryChange> unsynced = new ArrayList<>();
  private int crashPoint;

  /**
   * Creates a generator that replays the disk changes recorded in the journal, starting at the
   * journal's beginning.
   */
  public PostCrashDiskStateGenerator(SimulatedDiskChangeHistory journal) {
    this.changes = journal.changes();
    advanceTo(journal.beginning());
  }

  /**
   * Returns the point in the journal of disk changes at which the crash is simulated, as the number
   * of changes that precede the crash.
   */
  public int crashPoint() {
    return crashPoint;
  }

  /**
   * Returns the last point at which a crash can be simulated, which is after all recorded disk
   * changes.
   */
  public int end() {
    return changes.size();
  }

  /**
   * Replays the recorded disk changes up to the point at which a crash is to be simulated.
   *
   * @param to that point, which must not be before the current one
   */
  public void advanceTo(int to) {
    if (to < crashPoint) {
      throw new IllegalArgumentException(
          "crash point: " + to + " (expected: >= " + crashPoint + ")");
    }
    while (crashPoint < to) {
      apply(changes.get(crashPoint++));
    }
  }

  private void apply(SimulatedDiskOperation change) {
    if (change instanceof SimulatedDiskOperation.Write write) {
      contentOf(write.file()).write(write.position(), write.bytes());
    } else if (change instanceof SimulatedDiskOperation.Truncate truncate) {
      contentOf(truncate.file()).truncate(truncate.size());
    } else if (change instanceof SimulatedDiskOperation.Fsync fsync) {
      contentOf(fsync.file()).fsync();
    } else if (change instanceof SimulatedDiskOperation.FailedFsync fsync) {
      contentOf(fsync.file()).failFsync();
    } else if (change instanceof SimulatedDiskOperation.FsyncDirectory fsync) {
      syncDirectory(fsync.directory());
    } else if (change instanceof SimulatedDiskOperation.DirectoryChange directoryChange) {
      tree.apply(directoryChange);
      unsynced.add(directoryChange);
    }
  }

  private void syncDirectory(int directory) {
    for (Iterator<SimulatedDiskOperation.DirectoryChange> iterator = unsynced.iterator();
        iterator.hasNext(); ) {
      SimulatedDiskOperation.DirectoryChange change = iterator.next();
      if (change.touches(directory)) {
        syncedTree.apply(change);
        iterator.remove();
      }
    }
  }

  private SimulatedFileContent contentOf(int file) {
    return files.computeIfAbsent(file, unknown -> new SimulatedFileContent());
  }

  /** Writes the content of a simulated file to a real file. */
  @FunctionalInterface
  private interface Copier {
    void copy(SimulatedFileContent content, Path target) throws IOException;
  }

  /**
   * Reconstructs the directory after a process kill, which preserves everything written.
   *
   * @param target an empty directory
   */
  public void afterKill(Path target) throws IOException {
    restore(tree, 0, target, SimulatedFileContent::copyTo);
  }

  /** Reconstructs the directory after a power loss that preserves only fsynced data. */
  public void afterPowerLoss(Path target) throws IOException {
    restore(syncedTree, 0, target, SimulatedFileContent::copySyncedTo);
  }

  /**
   * Reconstructs the directory as a power loss could leave it when some unsynced changes have
   * reached the disk. A random subset of the unsynced pages survives, as do the first n unsynced
   * directory changes, for a random n.
   *
   * @param seed the seed for the random choices
   */
  public void afterPowerLoss(long seed, Path target) throws IOException {
    RandomGenerator random = new Random(seed);
    SimulatedDirectoryTree torn = new SimulatedDirectoryTree(syncedTree);
    int kept = random.nextInt(unsynced.size() + 1);
    unsynced.subList(0, kept).forEach(torn::apply);
    restore(torn, 0, target, (content, file) -> content.copyTornTo(file, random));
  }

  private void restore(SimulatedDirectoryTree from, int directory, Path target, Copier copier)
      throws IOException {
    for (Map.Entry<String, Integer> entry : from.entriesOf(directory).entrySet()) {
      Path path = target.resolve(entry.getKey());
      int node = entry.getValue();
      if (tree.isDirectory(node)) {
        Files.createDirectory(path);
        restore(from, node, path, copier);
      } else {
        copier.copy(contentOf(node), path);
      }
    }
  }
}
