package io.castellan.server.simulation.files;

import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** The directory entries of a simulated disk, which map names to file numbers. */
final class SimulatedDirectoryTree {
  private final Map<Integer, TreeMap<String, Integer>> directories = new HashMap<>();

  SimulatedDirectoryTree() {
    directories.put(0, new TreeMap<>());
  }

  SimulatedDirectoryTree(SimulatedDirectoryTree other) {
    other.directories.forEach((node, names) -> directories.put(node, new TreeMap<>(names)));
  }

  boolean isDirectory(int node) {
    return directories.containsKey(node);
  }

  /** Returns a directory's entries, or an empty map if it is not a directory. */
  Map<String, Integer> entriesOf(int directory) {
    return directories.getOrDefault(directory, new TreeMap<>());
  }

  @Nullable Integer find(int directory, String name) {
    return entriesOf(directory).get(name);
  }

  /** Applies a directory change. A rename or removal whose source is missing is ignored. */
  void apply(SimulatedDiskOperation.DirectoryChange change) {
    if (change instanceof SimulatedDiskOperation.CreateEntry create) {
      if (create.isDirectory()) {
        directories.putIfAbsent(create.node(), new TreeMap<>());
      }
      put(create.directory(), create.name(), create.node());
    } else if (change instanceof SimulatedDiskOperation.RemoveEntry remove) {
      directories.getOrDefault(remove.directory(), new TreeMap<>()).remove(remove.name());
    } else if (change instanceof SimulatedDiskOperation.Rename rename) {
      Integer node = find(rename.fromDirectory(), rename.from());
      if (node != null) {
        directories.getOrDefault(rename.fromDirectory(), new TreeMap<>()).remove(rename.from());
        put(rename.toDirectory(), rename.to(), node);
      }
    }
  }

  private void put(int directory, String name, int node) {
    // The simulated crash may have lost the creation of the parent directory. The entry is still
    // recorded, but is unreachable from the root.
    directories.computeIfAbsent(directory, unknown -> new TreeMap<>()).put(name, node);
  }
}
