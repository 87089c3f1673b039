package io.castellan.server.zk.store;

import io.castellan.server.storage.AppendFile;
import io.castellan.server.storage.Directories;
import io.castellan.server.storage.StorageException;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The file in which the log goes on when the present one is full, made in advance and filled with
 * zeros on another thread. What is written over them needs no further blocks, so that forcing it is
 * one write to the device; where blocks have to be found, each quarter of a megabyte lets all
 * writes wait for some milliseconds.
 *
 * <p>Until it is taken it has a name that no release takes for a log, and holds nothing: one that a
 * crash has left is deleted.
 */
final class SpareLog {
  private static final Logger log = LoggerFactory.getLogger(SpareLog.class);
  static final String NAME = "unfinished-log";
  private static final int LEAST_BYTES = 1 << 20;
  private static final int STEP_BYTES = 1 << 16;

  private final Path path;
  private final Executor maker;

  /** Owned by the maker while {@link #wanted} is true and this is 0; else by the txnlog lane. */
  private volatile long zeroedBytes;

  /** Owned by the txnlog lane. */
  private boolean wanted;

  /**
   * @param maker runs one task at a time, on a thread that may wait for the disk
   */
  SpareLog(StoreLayout layout, Executor maker) {
    this.path = layout.logDirectory().resolve(NAME);
    this.maker = maker;
    Directories.delete(path);
  }

  /**
   * Has the file made, unless it is there or under way. On the txnlog lane.
   *
   * @param expectedBytes how long it is likely to get
   * @param mostBytes how much room a log has in advance
   */
  void want(long expectedBytes, long mostBytes) {
    if (!wanted) {
      wanted = true;
      long bytes = Math.min(Math.max(expectedBytes, LEAST_BYTES), mostBytes);
      maker.execute(() -> make(bytes));
    }
  }

  /** How much of the file is zeros that are on stable storage; 0 while it is not there. */
  long zeroedBytes() {
    return zeroedBytes;
  }

  /** Gives the file its name as a log; returns null if it was deleted. On the txnlog lane. */
  @Nullable AppendFile take(Path name) {
    zeroedBytes = 0;
    wanted = false;
    try {
      return AppendFile.take(path, name);
    } catch (StorageException e) {
      if (Files.notExists(path) && Files.notExists(name)) {
        log.warn("The preallocated log file was deleted; it held no data file={}", path);
        return null;
      }
      throw e;
    }
  }

  private void make(long bytes) {
    try (FileChannel file =
            FileChannel.open(
                path,
                StandardOpenOption.CREATE,
                StandardOpenOption.WRITE,
                StandardOpenOption.TRUNCATE_EXISTING);
        SteadyFile steady = new SteadyFile(file, () -> false)) {
      byte[] zeros = new byte[STEP_BYTES];
      for (long left = bytes; left > 0; left -= zeros.length) {
        steady.write(zeros, 0, (int) Math.min(zeros.length, left));
      }
      steady.force();
      zeroedBytes = bytes;
    } catch (IOException e) {
      log.debug("no log made in advance, the next one grows as it is written", e);
    }
  }
}
