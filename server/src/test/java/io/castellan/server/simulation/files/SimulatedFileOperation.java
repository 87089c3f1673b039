package io.castellan.server.simulation.files;

import java.nio.file.Path;
import java.util.function.Predicate;

/**
 * One operation on a simulated disk.
 *
 * @param kind the kind of operation
 * @param path the affected path, or the new path for a rename
 * @param bytes the length of a read or write, the new size for a truncation, otherwise 0
 */
public record SimulatedFileOperation(Kind kind, Path path, long bytes) {
  /** The kinds of file operation. */
  public enum Kind {
    /** Opening an existing file. */
    OPEN,
    /** Creating a file. */
    CREATE,
    /** Reading from a file. */
    READ,
    /** Writing to a file. */
    WRITE,
    /** An fsync of a file. */
    FSYNC,
    /** Truncating a file. */
    TRUNCATE,
    /** Renaming a file or directory. */
    RENAME,
    /** Deleting a file or directory. */
    DELETE,
    /** Creating a directory. */
    CREATE_DIRECTORY,
    /** An fsync of a directory. */
    FSYNC_DIRECTORY,
    /** Listing a directory. */
    LIST,
    /** Reading attributes such as the size or modification time. */
    STAT;

    /** Returns true for operations that modify the disk or fsync it. */
    public boolean isChange() {
      return switch (this) {
        case CREATE, WRITE, FSYNC, TRUNCATE, RENAME, DELETE, CREATE_DIRECTORY, FSYNC_DIRECTORY ->
            true;
        case OPEN, READ, LIST, STAT -> false;
      };
    }
  }

  /** Matches every operation that modifies or fsyncs the disk. */
  public static Predicate<SimulatedFileOperation> changes() {
    return operation -> operation.kind().isChange();
  }

  /** Matches every operation of a kind. */
  public static Predicate<SimulatedFileOperation> of(Kind kind) {
    return operation -> operation.kind() == kind;
  }

  /** Matches every operation of a kind on a path with the given suffix. */
  public static Predicate<SimulatedFileOperation> of(Kind kind, String suffix) {
    return operation -> operation.kind() == kind && operation.path().toString().endsWith(suffix);
  }

  /** Matches every operation on a directory or anything below it. */
  public static Predicate<SimulatedFileOperation> below(Path directory) {
    Path real = FaultyFileSystemPath.realOf(directory);
    return operation -> FaultyFileSystemPath.realOf(operation.path()).startsWith(real);
  }
}
