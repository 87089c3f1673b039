package io.castellan.server.zk.tree;

import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;

/**
 * Estimates the heap of deleted and overwritten znodes that older versions of the tree keep alive
 * while they are written to disk or sent to a learner. Owned by the ensemble lane.
 */
final class HeldVersions {
  private final List<Version> versions = new ArrayList<>();

  private static final class Version {
    final long zxid;
    final long treeBytes;
    final BooleanSupplier held;
    long replacedBytes;

    Version(long zxid, long treeBytes, BooleanSupplier held) {
      this.zxid = zxid;
      this.treeBytes = treeBytes;
      this.held = held;
    }
  }

  void add(long zxid, long treeBytes, BooleanSupplier held) {
    versions.add(new Version(zxid, treeBytes, held));
  }

  /** Counts a change that was made to the given tree. */
  void onChange(ImmutableDataTree before, ZnodeChange change) {
    Znode replaced = versions.isEmpty() ? null : before.find(change.path());
    if (replaced != null) {
      for (Version version : versions) {
        if (replaced.mzxid() <= version.zxid) {
          version.replacedBytes += HeapSizes.of(replaced);
        }
      }
    }
  }

  long heapBytes() {
    if (versions.isEmpty()) {
      return 0;
    }
    versions.removeIf(version -> !version.held.getAsBoolean());
    return versions.stream()
        .mapToLong(version -> Math.min(version.treeBytes, version.replacedBytes))
        .sum();
  }
}
