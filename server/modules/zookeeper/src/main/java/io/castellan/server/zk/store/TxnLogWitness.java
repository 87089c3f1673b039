package io.castellan.server.zk.store;

import static java.util.Objects.requireNonNull;

import io.castellan.server.fault.Fault;
import io.castellan.server.storage.DirectoryLock;
import io.castellan.server.storage.StateFile;
import io.castellan.server.storage.StorageException;
import io.castellan.server.zk.zab.Zxid;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Records in dataDir how far the log in a separate dataLogDir has got. Without that, an empty or
 * older dataLogDir would pass for that of a server with no writes since its snapshot.
 *
 * <p>While the log is <em>closed</em>, the recorded zxid is the last one that the server has, and
 * any file that has it will do. Before the next transaction is acknowledged, that one is recorded
 * and the log is <em>open</em>: its end is unknown, so the log itself must be there. Later
 * transactions are not recorded, so copies of a running server's two directories fit together in
 * either order. Owned by the txnlog lane once that runs.
 */
public final class TxnLogWitness {
  private static final Logger log = LoggerFactory.getLogger(TxnLogWitness.class);
  private static final String CLOSED = "log.closed";
  private static final String SNAPSHOT = "snapshot";
  private static final String EPOCH = "epoch";
  private static final String EPOCH_END = "epoch.end";
  private static final String HAS_FILES = "log.exists";
  private static final String WAITING = "waiting";
  private static final String RESYNCING = "resyncing";
  private static final String ACCEPTED = "loss.accepted";

  private final ZkDataDirLayout layout;
  private long zxid;
  private boolean open;
  private boolean unsaved;

  /** While this is set, the file keeps the evidence of the loss. */
  private @Nullable LostLog loss;

  /**
   * Transactions that this server has logged, and no longer has.
   *
   * @param loggedZxid a zxid that the log had reached
   * @param maxZxid one that it had not passed, or {@link Long#MAX_VALUE} if that is unknown
   * @param keptZxid the end of the remaining data
   * @param acceptCommand the command that gives them up
   * @param gap the error if they are missing from the middle, which no command gives up
   */
  public record LostLog(
      long loggedZxid,
      long maxZxid,
      long keptZxid,
      String acceptCommand,
      @Nullable StorageException gap) {
    /** Returns the highest zxid that the log may have had. The epoch may be from an older copy. */
    public long bound(long currentEpoch) {
      return maxZxid != Long.MAX_VALUE
          ? maxZxid
          : Zxid.last(Math.max(currentEpoch, Zxid.epoch(loggedZxid)));
    }

    String text() {
      return gap != null
          ? String.valueOf(gap.getMessage())
          : Fault.TXN_LOG_MISSING.text(Zxid.hex(loggedZxid), Zxid.hex(keptZxid), acceptCommand);
    }
  }

  TxnLogWitness(ZkDataDirLayout layout) {
    this.layout = layout;
  }

  /** Compares the record with the files, and changes neither. Returns what is lost, or null. */
  @Nullable LostLog check(long logEnd) {
    StateFile state = read();
    long snapshot = layout.newestSnapshotZxid();
    long logged = (state.wasDamaged() && !layout.isSplit()) ? 0 : StoredZxid.LOGGED.get(state);
    boolean closed = state.has(CLOSED) && !StoredZxid.LOGGED.hasOldFile(state);
    zxid = Math.max(snapshot, logEnd);
    // Whoever has removed the snapshots beside the record has reset or restored this server. But a
    // backup has its logs, or is a single snapshot.
    boolean hasNoLog = logEnd == 0 && layout.snapshots().size() > 1;
    if (logged <= 0 || (snapshot < state.getLong(SNAPSHOT, 0) && !hasNoLog)) {
      return null;
    }
    boolean outdated = closed && !state.has(RESYNCING) && hasRunSince(state, logged, snapshot);
    if (state.has(RESYNCING)
        || (closed ? zxid : logEnd) < logged
        || (outdated && hasNoLog && state.has(HAS_FILES))) {
      long maxZxid = (closed && !outdated) ? logged : Long.MAX_VALUE;
      loss = new LostLog(logged, maxZxid, zxid, layout.acceptCommand(), null);
    }
    return loss;
  }

  /** Counts the logs after a gap as lost. The gap is its own evidence, so nothing is recorded. */
  void onGap(StorageException gap) {
    long logEnd = ZkDataRecovery.logEnd(layout, ZkDataDirectories.MAX_RECORD_BYTES);
    long maxZxid = check(logEnd) == null ? logEnd : Long.MAX_VALUE;
    loss = new LostLog(logEnd, maxZxid, zxid, layout.acceptCommand(), gap);
  }

  /** Apache ZooKeeper leaves the record as it is, so a closed log may have grown. */
  private boolean hasRunSince(StateFile state, long logged, long snapshot) {
    return (snapshot > logged && Zxid.counter(snapshot) != 0)
        || currentEpoch() > state.getLong(EPOCH, 0);
  }

  private long currentEpoch() {
    return new ZabEpochFiles(layout, () -> {}).currentEpoch().orElse(0);
  }

  public @Nullable LostLog loss() {
    return loss;
  }

  /** Throws if the log has a gap. For a member without which no leader can be elected. */
  public void refuseGap() {
    if (loss != null && loss.gap() != null) {
      throw loss.gap();
    }
  }

  /** Throws if there is a loss that the operator has not accepted. */
  void refuseLoss() {
    if (loss != null && !isLossAccepted()) {
      throw StorageException.invalidState(layout.logDirectory(), loss.text());
    }
  }

  /**
   * Lets a server that is stopped, or is waiting, go on without the lost transactions. One that
   * runs with its log would keep the acceptance until a later accident.
   */
  void acceptLoss() {
    StateFile state = read();
    DirectoryLock lock =
        state.has(WAITING)
            ? null
            : DirectoryLock.acquire(layout.roots().get(0), ZkDataDirectories.LOCK);
    try (lock) {
      markLoss(state, ACCEPTED);
    }
  }

  /** Called when a member starts in spite of its loss. */
  void onWaiting() {
    try {
      markLoss(read(), WAITING);
    } catch (StorageException e) {
      log.warn("Cannot record that the log is missing; check the disk: {}", e.getMessage());
    }
  }

  private void markLoss(StateFile state, String key) {
    LostLog lost = requireNonNull(loss);
    state.set(key, true);
    state.set(CLOSED, lost.maxZxid() == Long.MAX_VALUE ? null : true);
    StoredZxid.LOGGED.save(state, lost.loggedZxid());
  }

  boolean isLossAccepted() {
    return read().has(ACCEPTED) && (loss == null || loss.gap() == null);
  }

  /** Forgets any loss, because the leader's history is on disk or the operator has accepted it. */
  public void onComplete() {
    if (loss != null) {
      loss = null;
      record(zxid, open);
    }
  }

  /** Called after currentEpoch was written. */
  public void onEpochChanged() {
    setEpochEnd(0);
    if (!open && layout.isSplit()) {
      record(zxid, false);
    }
  }

  /** Returns whether anything is recorded, which takes a separate dataLogDir. Thread-safe. */
  public boolean isInUse() {
    return layout.isSplit();
  }

  /** Returns what {@link #setEpochEnd} has recorded, or 0. */
  public long epochEnd() {
    return layout.isSplit() ? read().getLong(EPOCH_END, 0) : 0;
  }

  /**
   * Records the last zxid of an epoch that this server has led, or removes it if that is 0. With
   * it, followers that have lost their logs can elect this server after its restart too.
   */
  public void setEpochEnd(long lastZxid) {
    try {
      if (epochEnd() != lastZxid && layout.isSplit()) {
        StateFile state = read();
        state.set(EPOCH_END, lastZxid == 0 ? null : Zxid.hex(lastZxid));
        state.save();
      }
    } catch (StorageException e) {
      log.warn("Cannot record the end of an epoch; check the disk: {}", e.getMessage());
    }
  }

  /** Writes the record again if that has failed. */
  void retry() {
    if (unsaved) {
      record(zxid, open);
    }
  }

  /** Called when a log file has its first durable entries. Later files cost no write. */
  void onLogStarted(long firstZxid) {
    if (!open && layout.isSplit()) {
      record(firstZxid, true);
    }
  }

  /** Called at shutdown, and when the last log file has been deleted. */
  void onLogEnded(long lastZxid) {
    if (open) {
      record(lastZxid, false);
    }
  }

  /** Must precede any change that shortens the log. {@link #onLoaded} follows it. */
  void beforeRewrite() {
    if (loss == null) {
      write(0);
    } else {
      // Half of the leader's history could pass the check, and lack what this server acknowledged.
      StateFile state = read();
      state.set(SNAPSHOT, null);
      markLoss(state, RESYNCING);
    }
  }

  /** Called when the data ends at this zxid, and no log file is open. */
  void onLoaded(long lastZxid) {
    record(lastZxid, false);
  }

  private void record(long newZxid, boolean isOpen) {
    zxid = newZxid;
    open = isOpen;
    try {
      if (loss == null) {
        write(layout.isSplit() ? zxid : 0);
      }
      unsaved = false;
    } catch (StorageException e) {
      // Like a failed snapshot, a full dataDir must not stop the server.
      if (!unsaved) {
        log.warn("Cannot record the last logged zxid; check the disk: {}", e.getMessage());
      }
      unsaved = true;
    }
  }

  private void write(long logged) {
    StateFile state = read();
    boolean closed = logged != 0 && !open;
    state.set(CLOSED, closed ? true : null);
    state.set(EPOCH, closed ? currentEpoch() : null);
    state.set(HAS_FILES, (closed && !layout.logs().isEmpty()) ? true : null);
    state.set(SNAPSHOT, logged == 0 ? null : Zxid.hex(Math.max(0, layout.newestSnapshotZxid())));
    state.set(WAITING, null);
    state.set(RESYNCING, null);
    state.set(ACCEPTED, null);
    StoredZxid.LOGGED.save(state, logged);
  }

  private StateFile read() {
    return StateFile.read(layout.snapshotDirectory());
  }
}
