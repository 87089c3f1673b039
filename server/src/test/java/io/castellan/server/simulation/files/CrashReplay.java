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
 * Replays a {@link FileJournal} and reconstructs the directory that a crash at each point would
 * leave. Not thread-safe.
 *
 * <pre>{@code
 * CrashReplay replay = new CrashReplay(disk.journal());
 * for (int point = disk.journal().beginning(); point <= disk.journal().now(); point++) {
 *   replay.advanceTo(point);
 *   replay.afterPowerLoss(seed, Files.createDirectory(scratch.resolve("at-" + point)));
 *   // open the store there: everything acknowledged before this point must be present
 * }
 * }</pre>
 */
public final class CrashReplay {
  private final List<Change> changes;
  private final Map<Integer, FileImage> files = new HashMap<>();
  private final Names names = new Names();
  private final Names forcedNames = new Names();
  private final List<Change.OfNames> unforced = new ArrayList<>();
  private int moment;

  /** Creates a replay of the changes recorded so far, positioned at the journal's beginning. */
  public CrashReplay(FileJournal journal) {
    this.changes = journal.changes();
    advanceTo(journal.beginning());
  }

  /** Returns the current crash point, which is the number of changes applied. */
  public int moment() {
    return moment;
  }

  /** Returns the last crash point. */
  public int end() {
    return changes.size();
  }

  /**
   * Applies the changes up to a crash point.
   *
   * @param to the target, which must not be before the current crash point
   */
  public void advanceTo(int to) {
    if (to < moment) {
      throw new IllegalArgumentException("crash point: " + to + " (expected: >= " + moment + ")");
    }
    while (moment < to) {
      apply(changes.get(moment++));
    }
  }

  private void apply(Change change) {
    if (change instanceof Change.Write write) {
      image(write.file()).write(write.position(), write.bytes());
    } else if (change instanceof Change.Truncate truncate) {
      image(truncate.file()).truncate(truncate.size());
    } else if (change instanceof Change.Force force) {
      image(force.file()).force();
    } else if (change instanceof Change.FailedForce force) {
      image(force.file()).failForce();
    } else if (change instanceof Change.ForceDirectory force) {
      forceNames(force.directory());
    } else if (change instanceof Change.OfNames ofNames) {
      names.apply(ofNames);
      unforced.add(ofNames);
    }
  }

  private void forceNames(int directory) {
    for (Iterator<Change.OfNames> each = unforced.iterator(); each.hasNext(); ) {
      Change.OfNames change = each.next();
      if (change.touches(directory)) {
        forcedNames.apply(change);
        each.remove();
      }
    }
  }

  private FileImage image(int file) {
    return files.computeIfAbsent(file, unknown -> new FileImage());
  }

  /** Writes a file image to a real file. */
  @FunctionalInterface
  private interface Copier {
    void copy(FileImage image, Path target) throws IOException;
  }

  /**
   * Reconstructs the directory after a process kill, which preserves everything written.
   *
   * @param target an empty directory
   */
  public void afterKill(Path target) throws IOException {
    restore(names, 0, target, FileImage::copyTo);
  }

  /** Reconstructs the directory after a power loss that preserves only fsynced data. */
  public void afterPowerCut(Path target) throws IOException {
    restore(forcedNames, 0, target, FileImage::copyForcedTo);
  }

  /**
   * Reconstructs the directory after a power loss that also preserves random unsynced pages and a
   * random prefix of the unsynced directory changes.
   *
   * @param seed the seed for those choices
   */
  public void afterPowerCut(long seed, Path target) throws IOException {
    RandomGenerator random = new Random(seed);
    Names torn = new Names(forcedNames);
    int kept = random.nextInt(unforced.size() + 1);
    unforced.subList(0, kept).forEach(torn::apply);
    restore(torn, 0, target, (image, file) -> image.copyTornTo(file, random));
  }

  private void restore(Names from, int directory, Path target, Copier copier) throws IOException {
    for (Map.Entry<String, Integer> entry : from.in(directory).entrySet()) {
      Path path = target.resolve(entry.getKey());
      int node = entry.getValue();
      if (names.isDirectory(node)) {
        Files.createDirectory(path);
        restore(from, node, path, copier);
      } else {
        copier.copy(image(node), path);
      }
    }
  }
}
