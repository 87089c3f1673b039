package io.castellan.server.zk.store;

import io.castellan.server.storage.StorageException;
import io.netty.buffer.ByteBuf;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What learners lack and memory does not hold any more, from the logs on disk, while these are
 * written. Owned by the lane that reads for learners.
 */
public final class LoggedHistory {
  private static final Logger log = LoggerFactory.getLogger(LoggedHistory.class);
  private static final long COUNTER = 0xffffffffL;

  private final StoreLayout layout;
  private final int maxLengthBytes;
  private final double sizeFactor;
  private final LongSupplier lostThroughZxid;

  /** Something is missing before this transaction. */
  private long brokenBefore;

  /**
   * @param sizeFactor how large the logs may be, in parts of the newest snapshot, beyond which a
   *     learner rather gets the whole state; 0 for no limit, less for never ({@code
   *     zookeeper.snapshotSizeFactor})
   * @param lostThroughZxid the last zxid of a log that was deleted under the running server
   */
  LoggedHistory(
      StoreLayout layout, int maxLengthBytes, double sizeFactor, LongSupplier lostThroughZxid) {
    this.lostThroughZxid = lostThroughZxid;
    this.layout = layout;
    this.maxLengthBytes = maxLengthBytes;
    this.sizeFactor = sizeFactor;
  }

  /**
   * Whether a learner can be told from the logs what came after its last transaction: they have it,
   * and are not much to read. Where it is only the beginning of an epoch, they have what comes
   * before and after.
   */
  public boolean reaches(long zxid) {
    if (sizeFactor < 0 || zxid < brokenBefore || zxid < lostThroughZxid.getAsLong()) {
      return false;
    }
    try {
      return isSmall(zxid) && has(zxid);
    } catch (StorageException e) {
      log.warn("logs are not read for a learner: {}", e.getMessage());
      return false;
    }
  }

  /** As in stock, the file in which the reading begins does not count. */
  private boolean isSmall(long zxid) {
    double limitBytes = sizeFactor * newestSnapshotBytes();
    long bytes = 0;
    List<StoreLayout.ZxidFile> logs = layout.logs();
    for (StoreLayout.ZxidFile file : logs) {
      bytes += file.zxid() > zxid ? size(file.path()) : 0;
    }
    return limitBytes <= 0 || bytes <= limitBytes;
  }

  private long newestSnapshotBytes() {
    List<StoreLayout.ZxidFile> snapshots = layout.snapshots();
    return snapshots.isEmpty() ? 0 : size(snapshots.get(snapshots.size() - 1).path());
  }

  private static long size(Path file) {
    try {
      return Files.size(file);
    } catch (IOException e) {
      throw StorageException.failed("read the size of", file, e);
    }
  }

  private boolean has(long zxid) {
    List<StoreLayout.ZxidFile> logs = layout.logs();
    int first = indexOf(logs, zxid);
    if (first < 0) {
      return false;
    }
    try (LogCursor cursor = new LogCursor(layout, logs.get(first), maxLengthBytes)) {
      boolean something = false;
      for (ByteBuf blob = cursor.next(); blob != null; blob = cursor.next()) {
        long found = blob.getLong(LogFormat.ZXID_AT);
        if (found >= zxid) {
          return found == zxid || (something && (zxid & COUNTER) == 0);
        }
        something = true;
      }
      return false;
    }
  }

  /** The last file that begins with this transaction or before it. */
  private static int indexOf(List<StoreLayout.ZxidFile> logs, long zxid) {
    int index = logs.size() - 1;
    while (index >= 0 && logs.get(index).zxid() > zxid) {
      index--;
    }
    return index;
  }

  /**
   * What lies between two transactions.
   *
   * @param afterZxid one that the logs {@linkplain #reaches reach}
   * @param untilZxid one that is in the log, or will shortly be
   * @throws StorageException if the files are gone
   */
  public LoggedStretch between(long afterZxid, long untilZxid) {
    List<StoreLayout.ZxidFile> logs = layout.logs();
    int first = indexOf(logs, afterZxid);
    if (first < 0) {
      throw StorageException.refused(
          layout.logDirectory(), "no log has transaction 0x" + Long.toHexString(afterZxid));
    }
    return new LoggedStretch(
        new LogCursor(layout, logs.get(first), maxLengthBytes),
        logs.get(first).path(),
        maxLengthBytes,
        afterZxid,
        untilZxid);
  }

  /** Reading up to a transaction has failed: from now on nobody is told what comes before it. */
  public void distrust(long untilZxid) {
    brokenBefore = Math.max(brokenBefore, untilZxid);
  }
}
