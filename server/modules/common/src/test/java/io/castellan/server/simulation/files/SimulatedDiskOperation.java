package io.castellan.server.simulation.files;

/**
 * One entry in the journal of a simulated disk, which records a modification or an fsync. Files and
 * directories are identified by numbers that, like inode numbers, survive renames. The root
 * directory has the number 0.
 */
sealed interface SimulatedDiskOperation {
  /** A write of bytes to a file. */
  record Write(int file, long position, byte[] bytes) implements SimulatedDiskOperation {}

  /** A truncation of a file. */
  record Truncate(int file, long size) implements SimulatedDiskOperation {}

  /** An fsync that makes a file's content durable. */
  record Fsync(int file) implements SimulatedDiskOperation {}

  /**
   * A failed fsync. As on Linux, the dirty pages stay readable but are never written unless they
   * are modified again.
   */
  record FailedFsync(int file) implements SimulatedDiskOperation {}

  /** An fsync that makes a directory's entries durable. */
  record FsyncDirectory(int directory) implements SimulatedDiskOperation {}

  /** An atomic file system operation that creates, removes or renames a directory entry. */
  sealed interface DirectoryChange extends SimulatedDiskOperation {
    /** Returns true if the change affects the given directory. */
    boolean touches(int directory);
  }

  /** The creation of a file or directory. */
  record CreateEntry(int directory, String name, int node, boolean isDirectory)
      implements DirectoryChange {
    @Override
    public boolean touches(int other) {
      return directory == other;
    }
  }

  /** The removal of a directory entry. */
  record RemoveEntry(int directory, String name) implements DirectoryChange {
    @Override
    public boolean touches(int other) {
      return directory == other;
    }
  }

  /** A rename, which replaces any existing entry with the new name. */
  record Rename(int fromDirectory, String from, int toDirectory, String to)
      implements DirectoryChange {
    @Override
    public boolean touches(int other) {
      return fromDirectory == other || toDirectory == other;
    }
  }
}
