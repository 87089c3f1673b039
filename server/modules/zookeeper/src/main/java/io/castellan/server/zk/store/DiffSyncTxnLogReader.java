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
 * Reads transactions for a DIFF sync from the transaction logs on disk, when the in-memory
 * committed log no longer has them. The logs may be written concurrently. Owned by the lane that
 * reads transaction logs for learner syncs.
 */
public final class DiffSyncTxnLogReader {
  private static final Logger log = LoggerFactory.getLogger(DiffSyncTxnLogReader.class);
  private static final long COUNTER_MASK = 0xffffffffL;

  private final ZkDataDirLayout layout;
  private final int maxLengthBytes;
  private final double sizeFactor;
  private final LongSupplier lostThroughZxid;

  /**
   * A learner whose last zxid is below this value is not synced from the transaction logs, because
   * reading the logs failed somewhere before this zxid.
   */
  private long unreadableBeforeZxid;

  /**
   * Creates a source of logged transactions for DIFF syncs.
   *
   * @param sizeFactor the log size, as a fraction of the newest snapshot's size, above which a SNAP
   *     sync is preferred; 0 for no limit, negative to never use the logs ({@code
   *     zookeeper.snapshotSizeFactor})
   * @param lostThroughZxid supplies the highest zxid that was lost because a log file was deleted
   *     while the server was running
   */
  DiffSyncTxnLogReader(
      ZkDataDirLayout layout, int maxLengthBytes, double sizeFactor, LongSupplier lostThroughZxid) {
    this.lostThroughZxid = lostThroughZxid;
    this.layout = layout;
    this.maxLengthBytes = maxLengthBytes;
    this.sizeFactor = sizeFactor;
  }

  /**
   * Returns whether a learner whose last zxid is {@code zxid} can be synced from the transaction
   * logs. The logs must contain that zxid, and the transactions after it must fit the size limit
   * for a DIFF sync. A zxid with counter 0 marks the start of an epoch and is never logged. It is
   * accepted if the logs have transactions both before and after it.
   */
  public boolean canSyncFrom(long zxid) {
    if (sizeFactor < 0 || zxid < unreadableBeforeZxid || zxid < lostThroughZxid.getAsLong()) {
      return false;
    }
    try {
      return isWithinSizeLimit(zxid) && contains(zxid);
    } catch (StorageException e) {
      log.warn(
          "Cannot read the transaction log to sync a learner, falling back to SNAP: {}",
          e.getMessage());
      return false;
    }
  }

  /**
   * Returns whether the transaction logs after {@code zxid} are small enough for a DIFF sync. As in
   * Apache ZooKeeper, the log file that contains {@code zxid} does not count toward the size limit.
   */
  private boolean isWithinSizeLimit(long zxid) {
    double limitBytes = sizeFactor * newestSnapshotBytes();
    long bytes = 0;
    List<ZkDataDirLayout.ZxidFile> logs = layout.logs();
    for (ZkDataDirLayout.ZxidFile file : logs) {
      bytes += file.zxid() > zxid ? size(file.path()) : 0;
    }
    return limitBytes <= 0 || bytes <= limitBytes;
  }

  private long newestSnapshotBytes() {
    List<ZkDataDirLayout.ZxidFile> snapshots = layout.snapshots();
    return snapshots.isEmpty() ? 0 : size(snapshots.get(snapshots.size() - 1).path());
  }

  private static long size(Path file) {
    try {
      return Files.size(file);
    } catch (IOException e) {
      throw StorageException.failed("read the size of", file, e);
    }
  }

  private boolean contains(long zxid) {
    List<ZkDataDirLayout.ZxidFile> logs = layout.logs();
    int first = indexOf(logs, zxid);
    if (first < 0) {
      return false;
    }
    try (TxnLogTailingReader cursor =
        new TxnLogTailingReader(layout, logs.get(first), maxLengthBytes)) {
      boolean sawEarlierEntry = false;
      for (ByteBuf txnBytes = cursor.next(); txnBytes != null; txnBytes = cursor.next()) {
        long found = txnBytes.getLong(TxnLogFormat.ZXID_POSITION);
        if (found >= zxid) {
          return found == zxid || (sawEarlierEntry && (zxid & COUNTER_MASK) == 0);
        }
        sawEarlierEntry = true;
      }
      return false;
    }
  }

  /** Returns the index of the last log that starts at or before {@code zxid}, or -1. */
  private static int indexOf(List<ZkDataDirLayout.ZxidFile> logs, long zxid) {
    int index = logs.size() - 1;
    while (index >= 0 && logs.get(index).zxid() > zxid) {
      index--;
    }
    return index;
  }

  /**
   * Returns an iterator over the logged transactions between two zxids, both exclusive.
   *
   * @param afterZxid a zxid that passed {@link #canSyncFrom}
   * @param untilZxid a zxid that is in the log or soon will be
   * @throws StorageException if the files were deleted
   */
  public TxnLogRangeIterator between(long afterZxid, long untilZxid) {
    List<ZkDataDirLayout.ZxidFile> logs = layout.logs();
    int first = indexOf(logs, afterZxid);
    if (first < 0) {
      throw StorageException.invalidState(
          layout.logDirectory(),
          "no transaction log contains zxid 0x" + Long.toHexString(afterZxid));
    }
    return new TxnLogRangeIterator(
        new TxnLogTailingReader(layout, logs.get(first), maxLengthBytes),
        logs.get(first).path(),
        maxLengthBytes,
        afterZxid,
        untilZxid);
  }

  /**
   * Records that reading the transaction logs failed. Learners whose last zxid is below {@code
   * untilZxid} are no longer synced from the logs.
   */
  public void markUnreadableBefore(long untilZxid) {
    unreadableBeforeZxid = Math.max(unreadableBeforeZxid, untilZxid);
  }
}
