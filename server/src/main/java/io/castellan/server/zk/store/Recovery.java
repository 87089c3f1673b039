package io.castellan.server.zk.store;

import io.castellan.server.storage.StorageException;
import io.castellan.zk.protocol.jute.JuteException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Brings back the state that a directory holds: the newest snapshot that is whole, and after it
 * every transaction of the logs, committed or not. Owned by the thread that starts the server.
 */
public final class Recovery {
  private static final Logger log = LoggerFactory.getLogger(Recovery.class);

  /** How many snapshots are tried, as in stock. */
  private static final int MOST_SNAPSHOTS_TRIED = 100;

  private static final int MAX_INITIAL_SNAPSHOT_BYTES = 4096;

  private final StoreLayout layout;
  private final StoreSettings settings;
  private final LongSupplier nanoTime;

  /**
   * A recovery of this directory.
   *
   * @param nanoTime a monotonic clock, for the lines that tell of progress
   */
  public Recovery(StoreLayout layout, StoreSettings settings, LongSupplier nanoTime) {
    this.layout = layout;
    this.settings = settings;
    this.nanoTime = nanoTime;
  }

  /**
   * What was found.
   *
   * @param lastZxid of the last transaction that the sink has received; 0 if there is none
   * @param snapshot the file that the sink was loaded from, or null: then the sink has seen no
   *     {@code beginLoad}, and the caller writes a snapshot of its tree so that the directory has
   *     one
   * @param replayedCount how many transactions followed
   * @param snapshotMs how long reading the snapshot took
   * @param replayMs how long replaying the log took
   */
  public record Recovered(
      long lastZxid, @Nullable Path snapshot, long replayedCount, long snapshotMs, long replayMs) {}

  /**
   * Reads the directory into a sink. Afterwards the next transaction can be appended: torn ends
   * have been cut off.
   *
   * @throws StorageException if the directory cannot be read, or if transactions are corrupt or
   *     missing: the text names file and position
   */
  public Recovered recover(TreeSink sink) {
    long startNanos = nanoTime.getAsLong();
    layout.deleteUnfinished();
    StoreLayout.@Nullable ZxidFile snapshot = loadSnapshot(sink);
    long loadedNanos = nanoTime.getAsLong();
    List<StoreLayout.ZxidFile> logs = layout.logs();
    if (snapshot == null && !settings.trustEmptySnapshot()) {
      refuseLogsWithoutSnapshot(logs);
    }
    long snapshotZxid = snapshot == null ? 0 : snapshot.zxid();
    LogReplay replay = new LogReplay(sink, settings.maxLengthBytes(), snapshotZxid, nanoTime);
    replay.replay(logs);
    warnIfBehindSnapshot(replay.lastZxid());
    long endNanos = nanoTime.getAsLong();
    log.info(
        "data recovered snapshot={} zxid=0x{} transactions={} ms={}",
        snapshot == null ? "none" : snapshot.path(),
        Long.toHexString(replay.lastZxid()),
        replay.replayedCount(),
        TimeUnit.NANOSECONDS.toMillis(endNanos - startNanos));
    return new Recovered(
        replay.lastZxid(),
        snapshot == null ? null : snapshot.path(),
        replay.replayedCount(),
        TimeUnit.NANOSECONDS.toMillis(loadedNanos - startNanos),
        TimeUnit.NANOSECONDS.toMillis(endNanos - loadedNanos));
  }

  private void warnIfBehindSnapshot(long recoveredZxid) {
    for (StoreLayout.ZxidFile skipped : layout.snapshots()) {
      // A snapshot at the start of an epoch is named after a zxid that no transaction has.
      if (skipped.zxid() > recoveredZxid && (int) skipped.zxid() != 0) {
        log.error(
            "The logs end before a corrupt snapshot, so its last transactions are missing. A member of an ensemble gets them from the leader; on a standalone server restore the file from a backup file={} recoveredZxid=0x{}",
            skipped.path(),
            Long.toHexString(recoveredZxid));
      }
    }
  }

  private StoreLayout.@Nullable ZxidFile loadSnapshot(TreeSink sink) {
    List<StoreLayout.ZxidFile> snapshots = layout.snapshots();
    int tried = 0;
    for (int i = snapshots.size() - 1; i >= 0 && tried < MOST_SNAPSHOTS_TRIED; i--, tried++) {
      StoreLayout.ZxidFile candidate = snapshots.get(i);
      try {
        SnapshotReader.read(candidate, sink, settings.maxLengthBytes(), nanoTime);
        return candidate;
      } catch (JuteException e) {
        log.warn(
            "snapshot is corrupt, an older one is tried file={} problem={}",
            candidate.path(),
            e.getMessage());
      }
    }
    if (tried > 0
        && tried == snapshots.size()
        && isBlankInitialSnapshot(snapshots.get(0))
        && logsReach(snapshots.get(tried - 1).zxid())) {
      log.warn(
          "The initial snapshot is empty or zeroed; rebuilding the tree from the transaction log file={}",
          snapshots.get(0).path());
      sink.beginLoad(0);
      sink.endLoad();
      return snapshots.get(0);
    }
    if (tried > 0) {
      throw StorageException.refused(
          layout.snapshotDirectory(), "none of " + tried + " snapshots is whole");
    }
    return null;
  }

  /**
   * The snapshot before the first transaction holds the empty tree, so nothing is lost with it. A
   * large or partly readable file of that name may be a restored backup, and does not count.
   */
  private static boolean isBlankInitialSnapshot(StoreLayout.ZxidFile snapshot) {
    try {
      if (snapshot.zxid() != 0 || Files.size(snapshot.path()) > MAX_INITIAL_SNAPSHOT_BYTES) {
        return false;
      }
      byte[] bytes = Files.readAllBytes(snapshot.path());
      return Arrays.equals(bytes, new byte[bytes.length]);
    } catch (IOException e) {
      throw StorageException.failed("read", snapshot.path(), e);
    }
  }

  /** Whether the logs go at least as far as a snapshot that is not readable. */
  private boolean logsReach(long zxid) {
    long lastZxid = 0;
    List<StoreLayout.ZxidFile> logs = layout.logs();
    for (int i = logs.size() - 1; i >= 0 && lastZxid <= 0; i--) {
      try (LogFileReader reader =
          new LogFileReader(logs.get(i), settings.maxLengthBytes(), i == logs.size() - 1)) {
        for (LogFileReader.Entry entry = reader.next(); entry != null; entry = reader.next()) {
          lastZxid = entry.zxid();
        }
      }
    }
    return lastZxid >= zxid;
  }

  /**
   * ZOOKEEPER-2325: a log whose snapshots have been lost would bring back only part of the tree.
   */
  private void refuseLogsWithoutSnapshot(List<StoreLayout.ZxidFile> logs) {
    for (StoreLayout.ZxidFile file : logs) {
      try (LogFileReader reader = new LogFileReader(file.path(), settings.maxLengthBytes())) {
        if (reader.next() != null) {
          throw StorageException.refused(
              file.path(),
              "transactions without any snapshot in "
                  + layout.snapshotDirectory()
                  + " (zookeeper.snapshot.trust.empty=true starts from the log alone)");
        }
      }
    }
  }
}
