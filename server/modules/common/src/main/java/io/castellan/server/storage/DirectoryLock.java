package io.castellan.server.storage;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import org.jspecify.annotations.Nullable;

/**
 * An exclusive lock on a directory. A second attempt to take it fails immediately. The kernel
 * releases the lock when the process exits for any reason; the lock file remains and means nothing
 * by itself.
 */
public final class DirectoryLock implements AutoCloseable {
  private final Path file;
  private final FileChannel channel;

  private DirectoryLock(Path file, FileChannel channel) {
    this.file = file;
    this.channel = channel;
  }

  /**
   * Acquires the lock.
   *
   * @param directory an existing directory
   * @param fileName the name of the lock file in it
   * @throws StorageException if this or another process holds the lock, or it cannot be acquired
   */
  public static DirectoryLock acquire(Path directory, String fileName) {
    Path file = directory.resolve(fileName);
    FileChannel channel;
    try {
      channel = FileChannel.open(file, StandardOpenOption.CREATE, StandardOpenOption.WRITE);
    } catch (IOException e) {
      throw StorageException.failed("open lock file", file, e);
    }
    boolean taken = false;
    try {
      taken = tryLock(channel) != null;
    } catch (IOException e) {
      throw StorageException.failed("lock", file, e);
    } finally {
      if (!taken) {
        close(channel, file);
      }
    }
    if (!taken) {
      throw StorageException.invalidState(
          directory,
          "directory is in use: another process holds "
              + fileName
              + ". Stop that process or configure another directory");
    }
    return new DirectoryLock(file, channel);
  }

  private static @Nullable FileLock tryLock(FileChannel channel) throws IOException {
    try {
      return channel.tryLock();
    } catch (OverlappingFileLockException e) {
      return null; // Another part of this process holds the lock.
    }
  }

  /** Releases the lock. */
  @Override
  public void close() {
    close(channel, file);
  }

  private static void close(FileChannel channel, Path file) {
    try {
      channel.close();
    } catch (IOException e) {
      throw StorageException.failed("close", file, e);
    }
  }
}
