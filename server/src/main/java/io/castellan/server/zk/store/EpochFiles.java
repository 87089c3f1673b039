package io.castellan.server.zk.store;

import io.castellan.server.storage.Checkpoint;
import io.castellan.server.storage.Directories;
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
 * The two numbers that a member of an ensemble must never forget: the highest epoch that it has
 * promised to a leader, and the epoch whose history it has (Zab 1.0). Each is a decimal number in a
 * file of its own, replaced as a whole. Read at start, then owned by the txnlog lane.
 */
public final class EpochFiles {
  private static final Logger log = LoggerFactory.getLogger(EpochFiles.class);
  private static final int EPOCH_SHIFT = 32;

  /** Of 3.4: it stands while a snapshot of a new epoch is there and its epoch not yet written. */
  private static final String UPDATING = "updatingEpoch";

  private final Path updating;
  private final Checkpoint accepted;
  private final Checkpoint current;
  private final Runnable ensureDirectory;

  /** The epoch that each file is known to hold. */
  private final Map<Checkpoint, Long> stored = new LinkedHashMap<>();

  /**
   * The files in this directory, which need not exist.
   *
   * @param snapshotDirectory that of the {@link StoreLayout}
   */
  public EpochFiles(Path snapshotDirectory) {
    this(snapshotDirectory, () -> {});
  }

  /**
   * @param ensureDirectory runs before each write, to create the directory if it was deleted
   */
  EpochFiles(Path snapshotDirectory, Runnable ensureDirectory) {
    this.ensureDirectory = ensureDirectory;
    this.updating = snapshotDirectory.resolve(UPDATING);
    this.accepted = new Checkpoint(snapshotDirectory.resolve("acceptedEpoch"));
    this.current = new Checkpoint(snapshotDirectory.resolve("currentEpoch"));
  }

  /**
   * Both epochs of a server that starts.
   *
   * @param accepted never less than {@code current}
   * @param current never less than the epoch of the last transaction in the log
   */
  public record Epochs(long accepted, long current) {}

  /**
   * Reads both, and writes what is missing: a server of 3.4 or one that was alone has no such
   * files, and a crash may have come between a history and its epoch. An empty or zeroed file
   * counts as missing. A rebuilt epoch is the highest that the other files prove.
   *
   * @param lastZxid of the last transaction in the log; -1 when the data is lost, then nothing is
   *     written
   * @throws StorageException if the files contradict the log or each other: such a server might
   *     vote for itself with a history that it has not promised to have
   */
  public Epochs recover(long lastZxid) {
    long logEpoch = lastZxid < 0 ? 0 : lastZxid >> EPOCH_SHIFT;
    OptionalLong written = currentEpoch();
    long currentEpoch = written.orElse(logEpoch);
    OptionalLong promised = acceptedEpoch();

    if (logEpoch > currentEpoch) {
      currentEpoch = interrupted(logEpoch, currentEpoch, promised.orElse(-1));
    }
    long acceptedEpoch =
        promised.isPresent()
            ? promised.getAsLong()
            : Math.max(currentEpoch, parse(accepted.path(), accepted.readTemporary()).orElse(0));
    if (acceptedEpoch < currentEpoch) {
      throw StorageException.corrupt(
          accepted.path(),
          "epoch: " + acceptedEpoch + " (expected: >= currentEpoch " + currentEpoch + ")");
    }
    if (lastZxid >= 0) {
      if (written.isEmpty() || written.getAsLong() != currentEpoch) {
        writeCurrentEpoch(currentEpoch);
      }
      if (promised.isEmpty()) {
        writeAcceptedEpoch(acceptedEpoch);
      }
      stored.put(accepted, acceptedEpoch);
      stored.put(current, currentEpoch);
      if (written.isEmpty() && acceptedEpoch > 0) {
        logRebuilt(current, currentEpoch);
      }
      if (promised.isEmpty() && acceptedEpoch > 0) {
        logRebuilt(accepted, acceptedEpoch);
      }
    }
    Directories.delete(updating);
    return new Epochs(acceptedEpoch, currentEpoch);
  }

  /** The log is of a later epoch than the file: legal only where a crash has left the reason. */
  private long interrupted(long logEpoch, long currentEpoch, long acceptedEpoch) {
    if (Files.exists(updating)) {
      return logEpoch; // ZOOKEEPER-1653
    }
    if (acceptedEpoch >= logEpoch) {
      // The history of a promised epoch is logged before that epoch is written. It was logged in
      // order, so what is there begins with all that was before the epoch of its last transaction.
      return logEpoch;
    }
    long interrupted = interruptedCurrentEpoch().orElse(-1);
    if (interrupted >= logEpoch) {
      return interrupted; // ZOOKEEPER-2307
    }
    throw StorageException.corrupt(
        current.path(),
        "epoch: "
            + currentEpoch
            + " (expected: >= "
            + logEpoch
            + ", the epoch of the last transaction)");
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
   * Returns the current epoch whose writing a crash has interrupted, empty if there is none
   * (ZOOKEEPER-2307).
   */
  public OptionalLong interruptedCurrentEpoch() {
    return parse(current.path(), current.readTemporary());
  }

  /**
   * That the history is another ensemble's, for the one that this server is in has never been in
   * its epoch.
   *
   * @param epoch the latest of this ensemble
   */
  public StorageException strange(long epoch) {
    return StorageException.corrupt(
        current.path(),
        "epoch: "
            + currentEpoch().orElse(-1)
            + " (expected: <= "
            + epoch
            + ", the ensemble's). Either the directory is another ensemble's, and without it this"
            + " server takes what the others have; or these have lost theirs: then keep it well");
  }

  /** Stores the accepted epoch; on return it is on stable storage. */
  public void writeAcceptedEpoch(long epoch) {
    write(accepted, epoch);
  }

  /** Stores the current epoch; on return it is on stable storage. */
  public void writeCurrentEpoch(long epoch) {
    write(current, epoch);
  }

  /** Writes the files again that were deleted under the running server. */
  void restoreIfDeleted() {
    for (Checkpoint file : List.of(accepted, current)) {
      Long epoch = stored.get(file);
      if (epoch != null && Files.notExists(file.path())) {
        write(file, epoch);
        log.warn(
            "An epoch file was deleted and has been written again file={} epoch={}",
            file.path(),
            epoch);
      }
    }
  }

  private void write(Checkpoint file, long epoch) {
    ensureDirectory.run();
    file.write(Long.toString(epoch));
    stored.put(file, epoch);
  }

  private static void logRebuilt(Checkpoint file, long epoch) {
    log.warn(
        "An epoch file was missing, empty or zeroed, and has been rebuilt from the other data files file={} epoch={}",
        file.path(),
        epoch);
  }

  private static OptionalLong parse(Path path, @Nullable String text) {
    if (text == null || text.trim().isEmpty()) { // trim() also removes zero bytes
      return OptionalLong.empty();
    }
    try {
      return OptionalLong.of(Long.parseLong(text.trim()));
    } catch (NumberFormatException e) {
      throw StorageException.corrupt(path, "epoch: \"" + text.trim() + "\" (expected: a number)");
    }
  }
}
