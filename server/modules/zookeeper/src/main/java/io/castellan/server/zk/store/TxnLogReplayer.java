package io.castellan.server.zk.store;

import io.castellan.server.fault.Fault;
import io.castellan.server.storage.AppendOnlyFile;
import io.castellan.server.storage.DurableFileOps;
import io.castellan.server.storage.StorageException;
import io.castellan.server.zk.zab.Zxid;
import io.castellan.zk.protocol.txn.LoggedTxn;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Replays the transaction logs that follow a snapshot, and repairs their tails so that logging can
 * continue.
 */
final class TxnLogReplayer {
  private static final Logger log = LoggerFactory.getLogger(TxnLogReplayer.class);
  private static final long PROGRESS_NANOS = TimeUnit.SECONDS.toNanos(5);
  private static final int CLOCK_CHECK_INTERVAL = 1024;
  private static final int CHUNK_BYTES = 1 << 18;

  private final ZkDataDirLayout layout;
  private final Consumer<LoggedTxn> visitor;
  private final int maxLengthBytes;
  private final LongSupplier nanoTime;
  private long lastZxid;
  private long replayedCount;
  private long nextProgressNanos;
  private @Nullable Path previousFile;
  private @Nullable StorageException gap;

  TxnLogReplayer(
      ZkDataDirLayout layout,
      Consumer<LoggedTxn> visitor,
      int maxLengthBytes,
      long snapshotZxid,
      LongSupplier nanoTime) {
    this.layout = layout;
    this.visitor = visitor;
    this.maxLengthBytes = maxLengthBytes;
    this.lastZxid = snapshotZxid;
    this.nanoTime = nanoTime;
    this.nextProgressNanos = nanoTime.getAsLong() + PROGRESS_NANOS;
  }

  long lastZxid() {
    return lastZxid;
  }

  long replayedCount() {
    return replayedCount;
  }

  /**
   * Replays the transactions up to any gap, and returns the error for that. Only {@code repair}
   * changes files.
   */
  Optional<StorageException> replay(List<ZkDataDirLayout.ZxidFile> logs, boolean repair) {
    int first = 0;
    while (first + 1 < logs.size() && logs.get(first + 1).zxid() <= lastZxid + 1) {
      first++;
    }
    for (int i = first; i < logs.size() && gap == null; i++) {
      replayFile(logs.get(i), i == logs.size() - 1, repair);
    }
    return Optional.ofNullable(gap);
  }

  private void replayFile(ZkDataDirLayout.ZxidFile log, boolean newest, boolean repair) {
    Path file = log.path();
    try (TxnLogFileReader reader = new TxnLogFileReader(log, maxLengthBytes, newest)) {
      for (TxnLogFileReader.Entry entry = reader.next(); entry != null; entry = reader.next()) {
        if (entry.zxid() > lastZxid) {
          if (reader.entryCount() == 1 && isAfterGap(entry.zxid())) {
            gap =
                StorageException.invalidState(
                    file,
                    Fault.TXN_LOG_GAP.text(
                        Zxid.hex(lastZxid + 1),
                        Zxid.hex(entry.zxid() - 1),
                        previousFile == null ? "the snapshot" : previousFile,
                        layout.moveAwayAdvice()));
            return;
          }
          visitor.accept(reader.decode(entry));
          lastZxid = entry.zxid();
          replayedCount++;
          logProgress(file);
        }
      }
      if (repair) {
        finalizeFile(file, reader, newest);
      }
    }
    previousFile = file;
  }

  /** An epoch may end at any zxid, but the next one counts from 1. */
  private boolean isAfterGap(long zxid) {
    return zxid != lastZxid + 1 && Zxid.counter(zxid) > 1;
  }

  /**
   * Fsyncs a transaction log file after it was replayed. The previous process may have been killed
   * before its last fsync. Without this fsync, a power loss could drop replayed transactions on
   * which new ones depend. A torn tail is truncated so that older Apache ZooKeeper releases can
   * read the file.
   *
   * <p>The end of the newest file is also rewritten, in case the previous process stopped because
   * its last fsync failed. After such a failure, Linux marks the pages clean and serves them from
   * the page cache without ever writing them to disk.
   */
  private static void finalizeFile(Path file, TxnLogFileReader reader, boolean newest) {
    if (reader.entryCount() == 0 && newest) {
      log.warn(
          "Deleting a transaction log that has no valid entry file={} problem={}",
          file,
          reader.tailProblem());
      DurableFileOps.delete(file);
    } else if (reader.endOfEntries() == 0) {
      throw StorageException.corrupt(file, 0, String.valueOf(reader.tailProblem()));
    } else {
      long from =
          newest
              ? Math.max(0, reader.endOfEntries() - TxnLogFormat.MAX_FSYNC_BYTES)
              : reader.endOfEntries();
      try (AppendOnlyFile appendFile = AppendOnlyFile.open(file, from)) {
        rewrite(appendFile, reader.endOfEntries());
        if (reader.tailProblem() != null) {
          log.warn(
              "Truncating an incomplete entry at the end of a ZooKeeper transaction log file={}"
                  + " position={} problem={}",
              file,
              reader.endOfEntries(),
              reader.tailProblem());
          appendFile.truncate(reader.endOfEntries());
        }
        appendFile.fsync(true);
      }
    }
  }

  /**
   * Reads the file's bytes from its current position up to {@code until} and writes them back
   * unchanged, so that the next fsync writes them to disk again.
   */
  private static void rewrite(AppendOnlyFile file, long until) {
    ByteBuffer chunk = ByteBuffer.allocateDirect(CHUNK_BYTES);
    while (file.position() < until) {
      chunk.clear().limit((int) Math.min(CHUNK_BYTES, until - file.position()));
      try {
        if (file.channel().read(chunk, file.position()) < 0) {
          throw new EOFException("Unexpected end of file at position " + file.position());
        }
      } catch (IOException e) {
        throw StorageException.failed("read", file.path(), e);
      }
      file.append(chunk.flip());
    }
  }

  private void logProgress(Path file) {
    if (replayedCount % CLOCK_CHECK_INTERVAL == 0
        && nanoTime.getAsLong() - nextProgressNanos >= 0) {
      nextProgressNanos = nanoTime.getAsLong() + PROGRESS_NANOS;
      log.info(
          "Replaying the transaction log transactions={} zxid=0x{} file={}",
          replayedCount,
          Long.toHexString(lastZxid),
          file);
    }
  }
}
