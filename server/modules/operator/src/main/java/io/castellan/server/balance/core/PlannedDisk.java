package io.castellan.server.balance.core;

/** A disk while the assignment is being planned. */
final class PlannedDisk {
  private static final double NEARLY = 0.95;

  final Disk disk;

  /** The size of the logs at which it reaches the limit. */
  final long budgetBytes;

  /** The size of its logs after the plan. */
  long bytes;

  /** What it may still receive. Leaving replicas free nothing, so moves can run in any order. */
  long roomBytes;

  /** Its part of its broker's share. */
  double dueBytes;

  int replicas;

  PlannedDisk(Disk disk, double maxUse) {
    this.disk = disk;
    budgetBytes = disk.budgetBytes(maxUse);
    bytes = disk.otherBytes();
    roomBytes = budgetBytes - bytes;
  }

  /** Returns its budget as a weight, which is positive. */
  double capacity() {
    return (double) Math.max(1, budgetBytes);
  }

  /** Returns the used part of its budget. */
  double fill() {
    return bytes / capacity();
  }

  boolean isOverfull() {
    return bytes > budgetBytes;
  }

  boolean hasRoom(long more) {
    return more <= roomBytes && disk.isOpen();
  }

  /** Returns whether it could still be brought near its share after a replica has left. */
  boolean canSpare(long less) {
    return less == 0 || bytes - less + Math.max(0, roomBytes) >= NEARLY * dueBytes;
  }
}
