package io.castellan.server.zk.store;

import io.castellan.server.lane.Clock;
import io.castellan.server.storage.DurableFileOps;
import io.castellan.zk.protocol.data.Acl;
import io.castellan.zk.protocol.data.StatPersisted;
import io.castellan.zk.protocol.jute.JuteException;
import io.castellan.zk.protocol.txn.LoggedTxn;
import io.castellan.zk.protocol.txn.TxnDigest;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalInt;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Deletes the files that recovery does not need: all but the newest snapshots, and the logs that
 * end before the oldest retained snapshot.
 */
public final class SnapshotAndLogPurger {
  /** The minimum number of retained snapshots, as in Apache ZooKeeper. */
  public static final int MIN_RETAIN_COUNT = 3;

  private static final Logger log = LoggerFactory.getLogger(SnapshotAndLogPurger.class);

  private SnapshotAndLogPurger() {}

  /**
   * Deletes obsolete files. It is safe while the server runs, because it touches no open file.
   *
   * @param retainCount {@code autopurge.snapRetainCount}; values below 3 count as 3
   * @return the number of deleted files
   * @throws io.castellan.server.storage.StorageException if a file cannot be deleted
   */
  public static int run(ZkDataDirLayout layout, int retainCount) {
    List<ZkDataDirLayout.ZxidFile> obsolete = obsolete(layout, retainCount);
    for (ZkDataDirLayout.ZxidFile file : obsolete) {
      delete(file);
      log.info(
          ZkDataDirLayout.snapshotZxid(file.path()) >= 0
              ? "Autopurge deleted a snapshot because newer complete ones are retained file={} autopurge.snapRetainCount={}"
              : "Autopurge deleted a transaction log because it ends before the oldest retained snapshot file={} autopurge.snapRetainCount={}",
          file.path(),
          Math.max(retainCount, MIN_RETAIN_COUNT));
    }
    List<ZkDataDirLayout.ZxidFile> copies = obsoleteCopies(layout, retainCount);
    for (ZkDataDirLayout.ZxidFile copy : copies) {
      delete(copy);
      log.info(
          "Autopurge deleted a copy of a replaced data tree because newer ones are retained file={}",
          copy.path());
    }
    return obsolete.size() + copies.size();
  }

  /** Returns all but the newest copies of trees that a leader has replaced. */
  public static List<ZkDataDirLayout.ZxidFile> obsoleteCopies(
      ZkDataDirLayout layout, int retainCount) {
    List<ZkDataDirLayout.ZxidFile> copies = layout.discarded();
    return copies.subList(0, Math.max(0, copies.size() - Math.max(retainCount, MIN_RETAIN_COUNT)));
  }

  /**
   * Returns the obsolete files in a crash-safe deletion order: snapshots first, so that no snapshot
   * is left without its logs.
   *
   * @param retainCount the number of snapshots to keep; values below 3 count as 3
   */
  public static List<ZkDataDirLayout.ZxidFile> obsolete(ZkDataDirLayout layout, int retainCount) {
    List<ZkDataDirLayout.ZxidFile> snapshots = layout.snapshots();
    int firstKeptIndex = firstToKeep(snapshots, Math.max(retainCount, MIN_RETAIN_COUNT));
    if (firstKeptIndex <= 0) {
      return List.of();
    }
    long oldestKept = snapshots.get(firstKeptIndex).zxid();
    List<ZkDataDirLayout.ZxidFile> logs = layout.logs();
    int firstNeeded = 0;
    for (int i = 0; i < logs.size() && logs.get(i).zxid() <= oldestKept; i++) {
      // Keep the last log that starts at or before the oldest retained snapshot, because it may
      // contain transactions that are newer than that snapshot (ZOOKEEPER-1797).
      firstNeeded = i;
    }
    List<ZkDataDirLayout.ZxidFile> obsolete = new ArrayList<>(snapshots.subList(0, firstKeptIndex));
    obsolete.addAll(logs.subList(0, firstNeeded));
    return obsolete;
  }

  /**
   * Returns the index of the oldest snapshot to keep, or 0 to keep all. As in Apache ZooKeeper,
   * partial snapshots left by a crash do not count toward the number to retain. Otherwise a few
   * crashes could cause every valid snapshot to be purged.
   */
  private static int firstToKeep(List<ZkDataDirLayout.ZxidFile> snapshots, int keepCount) {
    int validCount = 0;
    for (int i = snapshots.size() - 1; i > 0; i--) {
      if (IncompleteSnapshotDetector.problem(snapshots.get(i).path()) == null
          && ++validCount == keepCount) {
        return Math.min(i, newestReadable(snapshots).orElse(i));
      }
    }
    return 0;
  }

  /** Returns the index of the snapshot that recovery would load. Only a full read verifies one. */
  private static OptionalInt newestReadable(List<ZkDataDirLayout.ZxidFile> snapshots) {
    for (int i = snapshots.size() - 1; i >= 0; i--) {
      try {
        ZkSnapshotReader.read(
            snapshots.get(i),
            new IgnoringVisitor(),
            ZkDataDirectories.MAX_RECORD_BYTES,
            Clock.SYSTEM::nanoTime);
        return OptionalInt.of(i);
      } catch (JuteException e) {
        log.warn(
            "Found a corrupt snapshot while purging file={} problem={}",
            snapshots.get(i).path(),
            e.getMessage());
      }
    }
    return OptionalInt.empty();
  }

  private static final class IgnoringVisitor implements RecoveryVisitor {
    @Override
    public void beginLoad(long zxid) {}

    @Override
    public void loadSession(long sessionId, int timeoutMs) {}

    @Override
    public void loadNode(String path, byte @Nullable [] data, List<Acl> acl, StatPersisted stat) {}

    @Override
    public void loadDigest(long zxid, TxnDigest digest) {}

    @Override
    public void endLoad() {}

    @Override
    public void replay(LoggedTxn txn) {}
  }

  /** Deletes a file durably. */
  public static void delete(ZkDataDirLayout.ZxidFile file) {
    DurableFileOps.delete(file.path());
  }
}
