package io.castellan.server.storage;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * Thrown when a file or directory cannot be read or written, or is corrupt. The message names the
 * operation and the path.
 *
 * <p>The caller decides what happens next. A broker takes the log directory offline, and a server
 * that has lost its log stops.
 */
public class StorageException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  private final transient @Nullable Path path;
  private final boolean full;

  private StorageException(
      String message, @Nullable Path path, @Nullable Throwable cause, boolean full) {
    super(message, cause);
    this.path = path;
    this.full = full;
  }

  /**
   * Creates an exception for a storage failure that was not caused by running out of disk space or
   * file descriptors.
   */
  protected StorageException(String message, @Nullable Path path, @Nullable Throwable cause) {
    this(message, path, cause, false);
  }

  /**
   * Creates an exception for a failed operation.
   *
   * @param action the attempted operation, such as {@code append to}
   */
  public static StorageException failed(String action, Path path, IOException cause) {
    return new StorageException(
        "cannot " + action + " " + path + ": " + reason(cause),
        path,
        cause,
        isOutOfSpace(cause) || isDescriptorExhaustion(cause));
  }

  /**
   * Creates an exception for a failure that leaves the on-disk state unknown, so the operation must
   * not be retried. For this exception, {@link #isFull} returns true only if the process ran out of
   * file descriptors. It returns false for a full disk.
   *
   * @param action the attempted operation, such as {@code fsync}
   */
  public static StorageException unrecoverable(String action, Path path, IOException cause) {
    return new StorageException(
        "cannot " + action + " " + path + ": " + reason(cause),
        path,
        cause,
        isDescriptorExhaustion(cause));
  }

  /**
   * Creates an exception for corrupt file contents.
   *
   * @param problem a description of what is wrong
   */
  public static StorageException corrupt(Path path, String problem) {
    return new StorageException(path + ": " + problem, path, null, false);
  }

  /** Creates an exception for corrupt file contents at a position. */
  public static StorageException corrupt(Path path, long position, String problem) {
    return new StorageException(
        path + " at position " + position + ": " + problem, path, null, false);
  }

  /**
   * Creates an exception for a violated precondition that is neither an I/O failure nor corruption.
   */
  public static StorageException invalidState(Path path, String reason) {
    return new StorageException(path + ": " + reason, path, null, false);
  }

  /**
   * Returns whether the cause is only an exhausted resource: disk space, the disk quota or
   * {@linkplain #isOutOfDescriptors file descriptors}. The existing data can still be trusted, and
   * the operation can be retried. A failed fsync never counts, because earlier writes may be lost.
   */
  public boolean isFull() {
    return full;
  }

  /** Returns whether a file could not be opened because of EMFILE or ENFILE. */
  public boolean isOutOfDescriptors() {
    return full && getCause() != null && !isOutOfSpace(getCause());
  }

  /** Returns whether a file or directory does not exist, which does not indicate a disk failure. */
  public boolean isMissing() {
    return getCause() instanceof NoSuchFileException;
  }

  /**
   * Returns whether a retry may succeed, which is the case if a resource was exhausted ({@link
   * #isFull}) or a file was missing ({@link #isMissing}).
   */
  public boolean isRetriable() {
    return full || isMissing();
  }

  /**
   * Returns whether the exception was caused by running out of file descriptors (EMFILE or ENFILE).
   * The OS may translate its error text, so if the English text does not match, this checks whether
   * opening {@code /dev/null} fails with the same text.
   */
  private static boolean isDescriptorExhaustion(IOException cause) {
    if (String.valueOf(cause.getMessage()).contains("Too many open files")) {
      return true;
    }
    if (cause.getClass() != java.nio.file.FileSystemException.class) {
      return false;
    }
    try {
      FileChannel.open(Path.of("/dev/null")).close();
      return false;
    } catch (IOException again) {
      return reason(again).equals(reason(cause));
    }
  }

  /** Detects ENOSPC and EDQUOT by their texts, because the JDK has no exception class for them. */
  private static boolean isOutOfSpace(Throwable cause) {
    String text = String.valueOf(cause.getMessage());
    return text.contains("No space left on device")
        || text.contains("Disk quota exceeded")
        || (!text.contains("Too many open files") && text.equals(LocalizedNoSpaceMessage.TEXT));
  }

  /** The OS's message for a full disk in the process's locale. */
  private static final class LocalizedNoSpaceMessage {
    static final String TEXT = probe();

    private static String probe() {
      try (OutputStream full = Files.newOutputStream(Path.of("/dev/full"))) {
        full.write(0);
      } catch (IOException noSpace) {
        return String.valueOf(noSpace.getMessage());
      }
      return "";
    }
  }

  /**
   * Returns the file or directory on which the failure occurred. Returns null if this exception was
   * deserialized, because the path is not serialized.
   */
  public @Nullable Path path() {
    return path;
  }

  /**
   * Returns the failure's reason. The JDK's file exceptions often have only the path as their
   * message, in which case the class name is used.
   */
  private static String reason(IOException cause) {
    if (cause instanceof java.nio.file.FileSystemException fs) {
      return fs.getReason() != null ? fs.getReason() : fs.getClass().getSimpleName();
    }
    return cause.getMessage() != null ? cause.getMessage() : cause.getClass().getSimpleName();
  }
}
