package io.castellan.server.zk.store;

import io.castellan.server.storage.AppendOnlyFile;
import io.castellan.server.storage.DurableFileOps;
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
 * The next transaction log file, which another thread creates and fills with zeros in advance.
 * Appending to it then allocates no disk blocks, so an fsync needs only one device write. Without
 * this, block allocation would regularly stall all writes.
 *
 * <p>Until the file is used, it has a name that no ZooKeeper release treats as a transaction log. A
 * file left over from a crash is deleted.
 */
final class PreallocatedTxnLog {
  private static final Logger log = LoggerFactory.getLogger(PreallocatedTxnLog.class);
  static final String NAME = "unfinished-log";
  private static final int MIN_BYTES = 1 << 20;
  private static final int STEP_BYTES = 1 << 16;

  private final Path path;
  private final Executor executor;

  /**
   * The size of the preallocated file once it is completely zero-filled, or 0 until then. Only the
   * background executor may use the file between the start of the preallocation and the moment this
   * field is set. At all other times, only the txnlog lane may use it.
   */
  private volatile long zeroedBytes;

  /**
   * True from the start of a preallocation until the transaction log takes over the preallocated
   * file. Owned by the txnlog lane.
   */
  private boolean requested;

  /**
   * Creates the preallocator for transaction log files, and deletes any preallocated file that an
   * earlier process left behind.
   *
   * @param executor runs one task at a time, on a thread that may block on the disk
   */
  PreallocatedTxnLog(ZkDataDirLayout layout, Executor executor) {
    this.path = layout.logDirectory().resolve(NAME);
    this.executor = executor;
    DurableFileOps.delete(path);
  }

  /**
   * Starts preallocating the next transaction log file in the background, unless that has already
   * been requested. Called on the txnlog lane.
   *
   * @param expectedBytes the expected size of the next log file
   * @param maxBytes the configured preallocation size
   */
  void request(long expectedBytes, long maxBytes) {
    if (!requested) {
      requested = true;
      long bytes = Math.min(Math.max(expectedBytes, MIN_BYTES), maxBytes);
      executor.execute(() -> preallocate(bytes));
    }
  }

  /**
   * Returns how many bytes of the preallocated file have been zero-filled and fsynced, or 0 if the
   * file is not ready.
   */
  long zeroedBytes() {
    return zeroedBytes;
  }

  /**
   * Renames the preallocated file to the given transaction log path and opens it. Returns null if
   * the preallocated file was deleted. Called on the txnlog lane.
   */
  @Nullable AppendOnlyFile take(Path target) {
    zeroedBytes = 0;
    requested = false;
    try {
      return AppendOnlyFile.recycle(path, target);
    } catch (StorageException e) {
      if (Files.notExists(path) && Files.notExists(target)) {
        log.warn(
            "The empty file preallocated as the next ZooKeeper transaction log was deleted; creating a new one. No data was lost file={}",
            path);
        return null;
      }
      throw e;
    }
  }

  private void preallocate(long bytes) {
    try (FileChannel file =
            FileChannel.open(
                path,
                StandardOpenOption.CREATE,
                StandardOpenOption.WRITE,
                StandardOpenOption.TRUNCATE_EXISTING);
        ThrottledFileOutput throttled = new ThrottledFileOutput(file, () -> false)) {
      byte[] zeros = new byte[STEP_BYTES];
      for (long left = bytes; left > 0; left -= zeros.length) {
        throttled.write(zeros, 0, (int) Math.min(zeros.length, left));
      }
      throttled.fsync();
      zeroedBytes = bytes;
    } catch (IOException e) {
      log.debug("Cannot preallocate the next transaction log, so it will grow on demand", e);
    }
  }
}
