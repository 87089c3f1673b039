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
    /** The operation that opens an existing file. */
    OPEN,
    /** The operation that creates a file. */
    CREATE,
    /** The operation that reads from a file. */
    READ,
    /** The operation that writes to a file. */
    WRITE,
    /** An fsync of a file. */
    FSYNC,
    /** The operation that truncates a file. */
    TRUNCATE,
    /** The operation that renames a file or directory. */
    RENAME,
    /** The operation that deletes a file or directory. */
    DELETE,
    /** The operation that creates a directory. */
    CREATE_DIRECTORY,
    /** An fsync of a directory. */
    FSYNC_DIRECTORY,
    /** The operation that lists a directory. */
    LIST,
    /** The operation that reads file attributes, such as the size or modification time. */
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

  /** Returns a predicate that matches every file operation of the given kind. */
  public static Predicate<SimulatedFileOperation> of(Kind kind) {
    return operation -> operation.kind() == kind;
  }

  /**
   * Returns a predicate that matches every file operation of the given kind whose path ends with
   * the suffix.
   */
  public static Predicate<SimulatedFileOperation> of(Kind kind, String suffix) {
    return operation -> operation.kind() == kind && operation.path().toString().endsWith(suffix);
  }

  /** Matches every operation on a directory or anything below it. */
  public static Predicate<SimulatedFileOperation> below(Path directory) {
    Path real = FaultyFileSystemPath.realOf(directory);
    return operation -> FaultyFileSystemPath.realOf(operation.path()).startsWith(real);
  }
}
