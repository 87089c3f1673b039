package io.castellan.server.storage;

import io.castellan.server.lifecycle.EmbeddedModeFlag;
import io.netty.channel.EventLoop;
import io.netty.util.internal.ThreadExecutorMap;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Objects;

/**
 * Creates, renames and deletes files and directories durably, so that a crash leaves either the old
 * or the new state.
 */
public final class DurableFileOps {
  private DurableFileOps() {}

  /**
   * Fsyncs a file, as {@link FileChannel#force} does. Does nothing in the test kit, whose temporary
   * directories need not survive a crash of the host.
   */
  public static void fsync(FileChannel file, boolean metadata) throws IOException {
    assert !(ThreadExecutorMap.currentExecutor() instanceof EventLoop)
        : "An fsync on an event loop would block all of its connections";
    if (!EmbeddedModeFlag.isEnabled()) {
      file.force(metadata);
    }
  }

  /** Fsyncs a directory, which makes its created, renamed and deleted entries durable. */
  public static void fsyncDirectory(Path directory) {
    changeAndFsync(directory, () -> {});
  }

  /**
   * Applies a change to a directory and fsyncs the directory. The directory is opened first, so if
   * file descriptors have run out, this method fails before making the change.
   */
  private static void changeAndFsync(Path directory, Runnable change) {
    FileChannel opened;
    try {
      opened = FileChannel.open(directory, StandardOpenOption.READ);
    } catch (IOException e) {
      throw StorageException.failed("fsync directory", directory, e);
    }
    try (FileChannel channel = opened) {
      change.run();
      fsync(channel, true);
    } catch (IOException e) {
      throw StorageException.unrecoverable("fsync directory", directory, e);
    }
  }

  /** Creates a directory and any missing parents, and fsyncs the parent of each one it creates. */
  public static void createDirectory(Path directory) {
    Deque<Path> missing = new ArrayDeque<>();
    for (Path path = directory.toAbsolutePath();
        path != null && !Files.isDirectory(path);
        path = path.getParent()) {
      missing.addFirst(path);
    }
    if (missing.isEmpty()) {
      return;
    }
    try {
      Files.createDirectories(directory);
    } catch (IOException e) {
      throw StorageException.failed("create directory", directory, e);
    }
    missing.forEach(DurableFileOps::fsyncParent);
  }

  /** Atomically renames a file, replacing any existing target, and fsyncs the directory. */
  public static void rename(Path from, Path to) {
    changeAndFsync(
        Objects.requireNonNull(to.toAbsolutePath().getParent()),
        () -> {
          try {
            Files.move(
                from, to, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
          } catch (IOException e) {
            throw StorageException.failed("rename " + from + " to", to, e);
          }
        });
  }

  /** Deletes a file if it exists and fsyncs the directory. Returns whether the file existed. */
  public static boolean delete(Path file) {
    boolean existed;
    try {
      existed = Files.deleteIfExists(file);
    } catch (IOException e) {
      throw StorageException.failed("delete", file, e);
    }
    if (existed) {
      fsyncParent(file);
    }
    return existed;
  }

  /** Fsyncs the parent directory of a path. */
  public static void fsyncParent(Path path) {
    Path parent = path.toAbsolutePath().getParent();
    if (parent != null) {
      fsyncDirectory(parent);
    }
  }
}
