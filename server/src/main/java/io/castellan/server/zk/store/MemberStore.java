package io.castellan.server.zk.store;

import io.castellan.server.storage.StorageException;
import io.castellan.server.zk.ensemble.Zxid;
import io.castellan.server.zk.tree.SnapshotImage;
import io.castellan.server.zk.tree.ZnodeTree;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/**
 * What a member of an ensemble does to its directories that a server alone never does: keep epochs,
 * and give up its own history for a leader's. Owned by the txnlog lane, while no log is open for
 * writing and no snapshot is being written.
 */
public final class MemberStore {
  private final StoreLayout layout;
  private final StoreSettings settings;
  private final LongSupplier nanoTime;
  private final Consumer<SnapshotImage> snapshots;
  private final EpochFiles epochs;
  private final double logSizeFactor;
  private final RecoveryFiles recoveryFiles;
  private final StoreVolumes volumes;

  /**
   * @param logSizeFactor how much of the log is read for a learner, in parts of a snapshot
   * @param snapshots writes a snapshot, which is on stable storage on return
   */
  MemberStore(
      StoreLayout layout,
      StoreSettings settings,
      LongSupplier nanoTime,
      double logSizeFactor,
      Consumer<SnapshotImage> snapshots,
      RecoveryFiles recoveryFiles,
      StoreVolumes volumes) {
    this.volumes = volumes;
    this.recoveryFiles = recoveryFiles;
    this.layout = layout;
    this.settings = settings;
    this.nanoTime = nanoTime;
    this.logSizeFactor = logSizeFactor;
    this.snapshots = snapshots;
    this.epochs = new EpochFiles(layout.snapshotDirectory(), volumes::ensureDirectories);
  }

  /** The epochs of this server. */
  public EpochFiles epochs() {
    return epochs;
  }

  /** What learners can be told from the log while it is written. */
  public LoggedHistory loggedHistory() {
    return new LoggedHistory(
        layout, settings.maxLengthBytes(), logSizeFactor, recoveryFiles::lostThroughZxid);
  }

  /**
   * The lowest zxid that {@link #truncate} can go back to: that of the oldest snapshot after which
   * no log was deleted. {@link Long#MAX_VALUE} if there is no such snapshot.
   */
  public long oldestZxid() {
    volumes.ensureDirectories();
    long lostThroughZxid = recoveryFiles.lostThroughZxid();
    return layout.snapshots().stream()
        .mapToLong(StoreLayout.ZxidFile::zxid)
        .filter(zxid -> zxid >= lostThroughZxid)
        .min()
        .orElse(Long.MAX_VALUE);
  }

  /**
   * Forgets what comes after a transaction.
   *
   * @param empty what the remaining state is loaded into
   * @throws StorageException if the disk fails, or what remains does not end with that transaction
   */
  public void truncate(long zxid, ZnodeTree empty) {
    LogTruncation.truncate(layout, zxid, settings.maxLengthBytes());
    new Recovery(layout, settings, nanoTime).recover(new TreeLoading(empty));
    recoveryFiles.rescan(layout, empty.lastZxid());
    boolean epochBegins = zxid == Zxid.first(Zxid.epoch(zxid));
    if (empty.lastZxid() != zxid && !epochBegins) {
      throw StorageException.refused(
          layout.logDirectory(),
          "the log cannot be cut at "
              + Zxid.hex(zxid)
              + ", which it does not have; what is before is "
              + Zxid.hex(empty.lastZxid())
              + " (with its version-2 directories moved away, this server fetches all from its"
              + " leader)");
    }
  }

  /**
   * Puts another state in the place of everything. At every moment there is a state that this
   * server has been in, or the new one: first what is later goes from the log, so that the new
   * snapshot is never read together with transactions of another history; then the new snapshot
   * comes; then the rest goes, for it leads elsewhere.
   */
  public void install(SnapshotImage image) {
    volumes.ensureDirectories();
    LogTruncation.cutLogs(layout, image.zxid(), settings.maxLengthBytes());
    List<StoreLayout.ZxidFile> before = layout.snapshots();
    snapshots.accept(image);
    LogTruncation.deleteLogs(layout);
    LogTruncation.deleteSnapshots(before, image.zxid());
    recoveryFiles.rescan(layout, image.zxid());
  }
}
