package io.castellan.server.kafka.log.segment;

import io.castellan.server.lane.Lane;
import io.castellan.server.storage.StorageException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileTime;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** File naming and basic file operations for the segments in a partition directory. */
public final class SegmentFiles {
  public static final String LOG = ".log";
  public static final String OFFSET_INDEX = ".index";
  public static final String TIME_INDEX = ".timeindex";
  public static final String TXN_INDEX = ".txnindex";
  public static final String SNAPSHOT = ".snapshot";

  /** The suffix of a file that is scheduled for deletion. */
  public static final String DELETED = ".deleted";

  /** The suffix of a compacted segment that has not been swapped in yet. */
  public static final String CLEANED = ".cleaned";

  /** The suffix of a complete compacted segment that is replacing its sources. */
  public static final String SWAP = ".swap";

  private static final int DIGITS = 20;

  private SegmentFiles() {}

  /** Returns the path of a file named with the 20-digit offset and a suffix. */
  public static Path path(Path directory, long offset, String suffix) {
    return directory.resolve(name(offset) + suffix);
  }

  static String name(long offset) {
    String digits = Long.toString(offset);
    return "0".repeat(DIGITS - digits.length()) + digits;
  }

  /** Returns the offset before the first dot of a file name, or null if that is not a number. */
  public static @Nullable Long offsetOf(String fileName) {
    int dot = fileName.indexOf('.');
    if (dot <= 0) {
      return null;
    }
    for (int i = 0; i < dot; i++) {
      if (fileName.charAt(i) < '0' || fileName.charAt(i) > '9') {
        return null;
      }
    }
    try {
      return Long.parseLong(fileName.substring(0, dot));
    } catch (NumberFormatException e) {
      return null;
    }
  }

  /**
   * Creates a segment's empty log and index files, replacing any with the same base offset. Apache
   * Kafka expects all of these files after a crash. The directory is fsynced with the first flush.
   *
   * <p>If one file cannot be created, all are removed. Appends then continue in the previous
   * segment, and a leftover log file would wrongly claim their offsets.
   *
   * @param suffix the file name suffix, such as {@link #CLEANED} for compaction output
   */
  static void createEmpty(Path directory, long offset, String suffix) {
    try {
      createEmpty(path(directory, offset, LOG + suffix));
      createEmpty(path(directory, offset, OFFSET_INDEX + suffix));
      createEmpty(path(directory, offset, TIME_INDEX + suffix));
      delete(path(directory, offset, TXN_INDEX + suffix));
    } catch (StorageException e) {
      deleteAll(directory, offset, suffix, e);
      throw e;
    }
  }

  /**
   * Deletes the files of a segment whose creation failed. {@code PartitionLogRecovery} removes any
   * that remain.
   *
   * @param cause the original failure, to which deletion errors are added as suppressed exceptions
   */
  static void deleteAll(Path directory, long offset, String suffix, StorageException cause) {
    for (String extension : List.of(LOG, OFFSET_INDEX, TIME_INDEX, TXN_INDEX)) {
      try {
        delete(path(directory, offset, extension + suffix));
      } catch (StorageException e) {
        cause.addSuppressed(e);
      }
    }
  }

  private static void createEmpty(Path file) {
    try {
      Files.newByteChannel(
              file,
              StandardOpenOption.CREATE,
              StandardOpenOption.TRUNCATE_EXISTING,
              StandardOpenOption.WRITE)
          .close();
    } catch (IOException e) {
      throw StorageException.failed("create", file, e);
    }
  }

  static void setLastModifiedMs(Path file, long timeMs) {
    try {
      Files.setLastModifiedTime(file, FileTime.fromMillis(timeMs));
    } catch (IOException e) {
      throw StorageException.failed("set the modification time of", file, e);
    }
  }

  /** Returns a file's modification time, or 0 if it does not exist. */
  static long lastModifiedMs(Path file) {
    try {
      return Files.getLastModifiedTime(file).toMillis();
    } catch (NoSuchFileException e) {
      // The file was concurrently renamed for deletion.
      return 0;
    } catch (IOException e) {
      throw StorageException.failed("read the modification time of", file, e);
    }
  }

  /** Atomically renames a file, without an fsync of the directory, and returns the new path. */
  public static Path rename(Path from, Path to) {
    Lane.recordProgress();
    try {
      return Files.move(
          from, to, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
    } catch (IOException e) {
      throw StorageException.failed("rename to " + to.getFileName(), from, e);
    }
  }

  /** Renames a file if it exists, and returns the new path either way. */
  static Path renameIfExists(Path from, Path to) {
    return Files.exists(from) ? rename(from, to) : to;
  }

  /** Deletes a file if it exists. */
  public static void delete(Path file) {
    Lane.recordProgress();
    try {
      Files.deleteIfExists(file);
    } catch (IOException e) {
      throw StorageException.failed("delete", file, e);
    }
  }
}
