package io.castellan.server.zk.store;

import io.castellan.server.fault.Fault;
import io.castellan.server.storage.CheckpointFile;
import io.castellan.server.storage.DurableFileOps;
import io.castellan.server.storage.StorageException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The acceptedEpoch and currentEpoch files of a quorum peer (Zab 1.0). Each holds a decimal number
 * and is replaced atomically. Read at startup, then owned by the txnlog lane.
 */
public final class ZabEpochFiles {
  private static final Logger log = LoggerFactory.getLogger(ZabEpochFiles.class);
  private static final int EPOCH_SHIFT = 32;

  /**
   * The marker file that ZooKeeper 3.4 keeps between writing a new epoch's snapshot and writing
   * currentEpoch.
   */
  private static final String UPDATING = "updatingEpoch";

  private final ZkDataDirLayout layout;
  private final Path updating;
  private final CheckpointFile accepted;
  private final CheckpointFile current;
  private final Runnable ensureDirectory;

  /** The last known values of the acceptedEpoch and currentEpoch files. */
  private final Map<CheckpointFile, Long> stored = new LinkedHashMap<>();

  /**
   * Creates an accessor for the acceptedEpoch and currentEpoch files, which need not exist yet.
   *
   * @param ensureDirectory runs before each write, to recreate the directory if it was deleted
   */
  ZabEpochFiles(ZkDataDirLayout layout, Runnable ensureDirectory) {
    Path snapshotDirectory = layout.snapshotDirectory();
    this.layout = layout;
    this.ensureDirectory = ensureDirectory;
    this.updating = snapshotDirectory.resolve(UPDATING);
    this.accepted = new CheckpointFile(snapshotDirectory.resolve("acceptedEpoch"));
    this.current = new CheckpointFile(snapshotDirectory.resolve("currentEpoch"));
  }

  /**
   * The epochs recovered at startup.
   *
   * @param accepted acceptedEpoch, never less than {@code current}
   * @param current currentEpoch, never less than the epoch of the last logged transaction
   */
  public record Epochs(long accepted, long current) {}

  /**
   * Reads acceptedEpoch and currentEpoch. A missing, empty or zeroed epoch file is rebuilt from the
   * transaction log and the other epoch files. For example, a ZooKeeper 3.4 or standalone server
   * may have left no epoch files. This method also recovers from a crash between logging the
   * leader's transactions and writing currentEpoch.
   *
   * @param lastZxid the last zxid in the log; -1 if the data is lost, in which case nothing is
   *     written
   * @param logVerified whether digests show that the log continues the snapshot. Epoch files that
   *     are behind such a log were only copied before it
   * @throws StorageException if the files contradict an unverified log. Starting anyway could let
   *     the server win an election with a history from an epoch that it never accepted
   */
  public Epochs recover(long lastZxid, boolean logVerified) {
    long logEpoch = lastZxid < 0 ? 0 : lastZxid >> EPOCH_SHIFT;
    OptionalLong storedCurrent = currentEpoch();
    long currentEpoch = storedCurrent.orElse(logEpoch);
    OptionalLong storedAccepted = acceptedEpoch();

    if (logEpoch > currentEpoch) {
      currentEpoch =
          logVerified
              ? logEpoch
              : recoverInterruptedEpoch(logEpoch, currentEpoch, storedAccepted.orElse(-1));
    }
    // A server has accepted every epoch that it has reached, whatever an older file says.
    long acceptedEpoch =
        Math.max(
            currentEpoch,
            storedAccepted.orElseGet(
                () -> parse(accepted.path(), accepted.readTemporary()).orElse(0)));
    if (lastZxid >= 0) {
      if (storedCurrent.isEmpty() || storedCurrent.getAsLong() != currentEpoch) {
        writeCurrentEpoch(currentEpoch);
      }
      if (storedAccepted.orElse(-1) != acceptedEpoch) {
        writeAcceptedEpoch(acceptedEpoch);
      }
      stored.put(accepted, acceptedEpoch);
      stored.put(current, currentEpoch);
      if (storedCurrent.isEmpty() && acceptedEpoch > 0) {
        logRebuilt(current, currentEpoch);
      }
      if (storedAccepted.isEmpty() && acceptedEpoch > 0) {
        logRebuilt(accepted, acceptedEpoch);
      }
    }
    DurableFileOps.delete(updating);
    return new Epochs(acceptedEpoch, currentEpoch);
  }

  /**
   * Returns the currentEpoch to use when the last logged transaction has a later epoch than the
   * currentEpoch file. Throws unless there is evidence that a crash interrupted an update of that
   * file.
   */
  private long recoverInterruptedEpoch(long logEpoch, long currentEpoch, long acceptedEpoch) {
    if (Files.exists(updating)) {
      // A ZooKeeper 3.4 server crashed after writing the new epoch's snapshot but before updating
      // the currentEpoch file (ZOOKEEPER-1653).
      return logEpoch;
    }
    if (acceptedEpoch >= logEpoch) {
      // The server crashed during a sync, after logging the leader's transactions but before
      // writing currentEpoch. It is safe to adopt the epoch of the last logged transaction: the log
      // is written in order, so it holds the complete history of all earlier epochs.
      return logEpoch;
    }
    long interrupted = interruptedCurrentEpoch().orElse(-1);
    if (interrupted >= logEpoch) {
      // The server crashed before renaming the temporary currentEpoch file, so use the epoch in
      // that file (ZOOKEEPER-2307).
      return interrupted;
    }
    throw StorageException.corrupt(
        current.path(),
        "currentEpoch "
            + currentEpoch
            + " is lower than epoch "
            + logEpoch
            + " of the last logged transaction. Restore all of version-2 from one backup or, to resync while the other servers have a leader, "
            + layout.moveAwayAdvice());
  }

  /**
   * Returns the highest epoch accepted from a prospective leader, empty if none was ever written.
   */
  public OptionalLong acceptedEpoch() {
    return parse(accepted.path(), accepted.read());
  }

  /** Returns the epoch of the last NEWLEADER acknowledged, empty if none was ever written. */
  public OptionalLong currentEpoch() {
    return parse(current.path(), current.read());
  }

  /**
   * Returns the currentEpoch from a write that a crash interrupted, or empty if there is none
   * (ZOOKEEPER-2307).
   */
  public OptionalLong interruptedCurrentEpoch() {
    return parse(current.path(), current.readTemporary());
  }

  /**
   * Returns the error to report when the currentEpoch on disk is higher than any epoch that the
   * ensemble has reached. The data directory then probably belongs to another ensemble.
   *
   * @param epoch the ensemble's latest epoch
   */
  public StorageException foreignDataError(long epoch) {
    return StorageException.corrupt(
        current.path(),
        Fault.EPOCH_AHEAD.text(currentEpoch().orElse(-1), epoch, layout.moveAwayAdvice()));
  }

  /** Writes and fsyncs acceptedEpoch. */
  public void writeAcceptedEpoch(long epoch) {
    write(accepted, epoch);
  }

  /** Writes and fsyncs currentEpoch. */
  public void writeCurrentEpoch(long epoch) {
    write(current, epoch);
  }

  /** Rewrites any epoch file that was deleted while the server was running. */
  void restoreIfDeleted() {
    for (CheckpointFile file : List.of(accepted, current)) {
      Long epoch = stored.get(file);
      if (epoch != null && Files.notExists(file.path())) {
        write(file, epoch);
        log.warn(
            "A ZooKeeper epoch file was deleted while the server was running; the server has recreated it file={} epoch={}",
            file.path(),
            epoch);
      }
    }
  }

  private void write(CheckpointFile file, long epoch) {
    ensureDirectory.run();
    file.write(Long.toString(epoch));
    stored.put(file, epoch);
  }

  private static void logRebuilt(CheckpointFile file, long epoch) {
    log.warn(
        "An epoch file was missing, empty or zeroed, and has been rebuilt from the other data files file={} epoch={}",
        file.path(),
        epoch);
  }

  private static OptionalLong parse(Path path, @Nullable String text) {
    if (text == null || text.trim().isEmpty()) {
      // trim() also strips NUL bytes, so a zero-filled file counts as empty.
      return OptionalLong.empty();
    }
    try {
      return OptionalLong.of(Long.parseLong(text.trim()));
    } catch (NumberFormatException e) {
      throw StorageException.corrupt(
          path,
          "the epoch \""
              + text.trim()
              + "\" is not a number. Restore the file, or delete it to have it rebuilt");
    }
  }
}
