package io.castellan.server.simulation.files;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The ordered record of every change to a {@link FaultyDisk}. The disk's initial contents count as
 * fsynced. The point of a simulated crash is given as the number of changes recorded before it.
 * Thread-safe.
 */
public final class SimulatedDiskChangeHistory {
  private final Path root;
  private final List<SimulatedDiskOperation> changes = new ArrayList<>();
  private final SimulatedDirectoryTree tree = new SimulatedDirectoryTree();
  private final Map<Integer, Path> paths = new HashMap<>();
  private int nextNode = 1;
  private final int beginning;

  SimulatedDiskChangeHistory(Path root) throws IOException {
    this.root = root;
    paths.put(0, root);
    addExisting(root);
    beginning = changes.size();
  }

  private void addExisting(Path directory) throws IOException {
    List<Path> entries;
    try (Stream<Path> found = Files.list(directory)) {
      entries = found.sorted().toList();
    }
    for (Path entry : entries) {
      boolean isDirectory = Files.isDirectory(entry);
      addEntry(entry, isDirectory);
      if (isDirectory) {
        addExisting(entry);
      } else {
        int file = fileAt(entry);
        onWrite(file, 0, Files.readAllBytes(entry));
        onFsync(file);
      }
    }
    onFsyncDirectory(directory);
  }

  /**
   * Returns the number of disk changes recorded so far, which identifies the present moment as a
   * point for a simulated crash.
   */
  public synchronized int now() {
    return changes.size();
  }

  /**
   * Returns the earliest point in the journal of disk changes at which a crash can be simulated. At
   * that point the directory holds only its initial contents, all of them fsynced.
   */
  public int beginning() {
    return beginning;
  }

  /** Returns a copy of the disk changes that have been recorded so far. */
  synchronized List<SimulatedDiskOperation> changes() {
    return List.copyOf(changes);
  }

  /** Returns the inode-like number that identifies the file or directory at a path. */
  synchronized int fileAt(Path path) {
    int node = 0;
    for (Path name : root.relativize(path)) {
      if (name.toString().isEmpty()) {
        continue;
      }
      Integer next = tree.find(node, name.toString());
      if (next == null) {
        throw new IllegalArgumentException(path + ": not found in the journal of " + root);
      }
      node = next;
    }
    return node;
  }

  /** Returns a file's current path, or null if it has been deleted. */
  synchronized @Nullable Path pathOf(int file) {
    return paths.get(file);
  }

  synchronized void onCreate(Path path) {
    addEntry(path, false);
  }

  synchronized void onCreateDirectory(Path path) {
    addEntry(path, true);
  }

  private void addEntry(Path path, boolean isDirectory) {
    int node = nextNode++;
    paths.put(node, path);
    record(new SimulatedDiskOperation.CreateEntry(parent(path), name(path), node, isDirectory));
  }

  synchronized void onDelete(Path path) {
    paths.remove(fileAt(path));
    record(new SimulatedDiskOperation.RemoveEntry(parent(path), name(path)));
  }

  synchronized void onRename(Path from, Path to) {
    record(new SimulatedDiskOperation.Rename(parent(from), name(from), parent(to), name(to)));
    paths.values().removeIf(to::equals);
    paths.replaceAll((node, path) ->
        path.startsWith(from) ? to.resolve(from.relativize(path)).normalize() : path);
  }

  synchronized void onWrite(int file, long position, byte[] bytes) {
    changes.add(new SimulatedDiskOperation.Write(file, position, bytes));
  }

  synchronized void onTruncate(int file, long size) {
    changes.add(new SimulatedDiskOperation.Truncate(file, size));
  }

  synchronized void onFsync(int file) {
    changes.add(new SimulatedDiskOperation.Fsync(file));
  }

  synchronized void onFailedFsync(int file) {
    changes.add(new SimulatedDiskOperation.FailedFsync(file));
  }

  synchronized void onFsyncDirectory(Path directory) {
    changes.add(new SimulatedDiskOperation.FsyncDirectory(fileAt(directory)));
  }

  private void record(SimulatedDiskOperation.DirectoryChange change) {
    tree.apply(change);
    changes.add(change);
  }

  private int parent(Path path) {
    Path parent = path.getParent();
    return parent == null ? 0 : fileAt(parent);
  }

  private static String name(Path path) {
    return String.valueOf(path.getFileName());
  }
}
