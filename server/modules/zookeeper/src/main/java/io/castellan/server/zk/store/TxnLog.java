package io.castellan.server.zk.store;

import io.castellan.server.storage.AppendOnlyFile;
import io.castellan.server.storage.DurableFileOps;
import io.castellan.server.storage.StorageException;
import io.castellan.server.zk.metrics.ZkTxnLogMetrics;
import io.castellan.server.zk.pipeline.ZkTxnLogWriter;
import io.castellan.zk.protocol.jute.JuteWriter;
import io.castellan.zk.protocol.txn.LoggedTxn;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The transaction log writer. Appends are buffered, and {@link #fsync} makes them durable together.
 * Owned by the txnlog lane.
 *
 * <p>The first append after {@link #roll} creates a file named after its zxid. Files from an
 * earlier process are never appended to.
 *
 * <p>After an I/O error every later call rethrows that error. Otherwise later transactions could be
 * logged without the failed one.
 */
public final class TxnLog implements ZkTxnLogWriter {
  private static final Logger log = LoggerFactory.getLogger(TxnLog.class);

  /**
   * The number of buffered bytes at which the buffer is written to the log file, without an fsync.
   */
  private static final int WRITE_BUFFER_BYTES = 1 << 18;

  /**
   * The log file is extended when fewer than this many preallocated bytes remain, as in Apache
   * ZooKeeper.
   */
  private static final int PREALLOC_MARGIN_BYTES = 4096;

  /**
   * The number of zero bytes written ahead of the append position, if the log file was not already
   * zero-filled in the background.
   */
  private static final int ZEROED_BYTES = 1 << 18;

  /** The typical size of a transaction log file, given the default config and small znodes. */
  private static final int TYPICAL_FILE_BYTES = 1 << 24;

  private final ZkDataDirLayout layout;
  private final ZkTxnLogConfig config;
  private final LongSupplier nanoTime;
  private final ZkTxnLogMetrics metrics;
  private final ByteBuf buffer = Unpooled.directBuffer(WRITE_BUFFER_BYTES);
  private final JuteWriter writer = new JuteWriter(buffer);
  private final MissingZkDataFileDetector recoveryFiles = new MissingZkDataFileDetector();
  private final UnmountedDataDirDetector volumes;
  private final TxnLogWitness witness;
  private long lastZxid;
  private @Nullable PreallocatedTxnLog preallocated;
  private @Nullable AppendOnlyFile file;
  private @Nullable Path lastClosed;
  private @Nullable StorageException failure;
  private long fileSize;
  private long zeroedUntil;

  /**
   * The file position at which the log ended when this class last checked whether another process
   * had truncated the file. Before the first such check, it is the end position of the first write.
   */
  private long checkedPosition;

  private boolean truncated;

  /** Whether the open file has yet to be fsynced for the first time. */
  private boolean isNewFile;

  /**
   * The index of the 4 KiB file page that holds the start of the oldest entry not yet fsynced, or
   * -1 if all entries are fsynced.
   */
  private long batchPage = -1;

  /** The number of entries appended since the last fsync. */
  private int batchCount;

  /**
   * Creates a transaction log writer. No file is created until the first append.
   *
   * @param nanoTime a monotonic clock for detecting slow fsyncs
   */
  public TxnLog(
      ZkDataDirLayout layout,
      ZkTxnLogConfig config,
      LongSupplier nanoTime,
      ZkTxnLogMetrics metrics) {
    this.layout = layout;
    this.volumes = new UnmountedDataDirDetector(layout);
    this.witness = new TxnLogWitness(layout);
    this.config = config;
    this.nanoTime = nanoTime;
    this.metrics = metrics;
  }

  /**
   * Returns the tracker that records which snapshot and log files a restart needs. This transaction
   * log keeps the tracker up to date.
   */
  MissingZkDataFileDetector recoveryFiles() {
    return recoveryFiles;
  }

  TxnLogWitness witness() {
    return witness;
  }

  UnmountedDataDirDetector volumes() {
    return volumes;
  }

  /** Rolls the log if another process has truncated the open file. */
  void rollIfTruncated() {
    if (failure == null && file != null && wasTruncated(file)) {
      roll();
    }
  }

  /** Lets a snapshot take the place of the last log file, if that is closed and was deleted. */
  void noteDeletedLog() {
    if (file == null && lastClosed != null && Files.notExists(lastClosed)) {
      witness.onLogEnded(lastZxid);
    }
  }

  /** Rolls the log, unless an earlier I/O error has made it unusable. */
  void rollIfUsable() {
    if (failure == null) {
      roll();
    }
  }

  /**
   * Enables background preallocation of each log file except the first. Must be called before the
   * txnlog lane starts.
   *
   * @param executor runs one task at a time, on a thread that may block on the disk
   */
  void enablePreallocation(Executor executor) {
    if (config.preallocBytes() > 0) {
      preallocated = new PreallocatedTxnLog(layout, executor);
    }
  }

  @Override
  public int append(LoggedTxn txn) {
    checkUsable();
    try {
      return doAppend(txn);
    } catch (StorageException e) {
      throw fail(e);
    }
  }

  /** Fsyncs everything appended so far, then rolls the file if it exceeds the size limit. */
  @Override
  public void fsync() {
    checkUsable();
    AppendOnlyFile current = file;
    if (current == null) {
      return;
    }
    try {
      doFsync(current);
    } catch (StorageException e) {
      throw fail(e);
    }
    if (config.sizeLimitBytes() > 0 && current.position() > config.sizeLimitBytes()) {
      roll();
    }
  }

  /** Fsyncs and closes the current file. The next append starts a new one. */
  @Override
  public void roll() {
    checkUsable();
    AppendOnlyFile current = file;
    if (current == null) {
      return;
    }
    try {
      doFsync(current);
      boolean damaged = wasTruncated(current);
      current.close();
      if (damaged) {
        quarantine(current.path());
      }
    } catch (StorageException e) {
      throw fail(e);
    }
    file = null;
    lastClosed = current.path();
    noteDeletedLog();
    recoveryFiles.onLogClosed(current.path(), lastZxid);
    requestNextFile(current.position());
  }

  /**
   * Closes the transaction log. Pending appends are fsynced first, unless an earlier I/O error has
   * made the log unusable.
   */
  @Override
  public void close() {
    try {
      rollIfUsable();
      if (failure == null && config.forceSync()) {
        witness.onLogEnded(lastZxid);
      }
    } finally {
      buffer.release();
      if (file != null) {
        file.close();
      }
    }
  }

  /** Encodes the transaction directly into the write buffer. */
  private int doAppend(LoggedTxn txn) {
    AppendOnlyFile current = file == null ? create(txn.zxid()) : file;
    lastZxid = txn.zxid();
    int start = buffer.writerIndex();
    buffer.writeLong(0);
    int mark = writer.beginLength();
    txn.write(writer);
    markIfOnLaterPage(current.position() + start, current.position() + buffer.writerIndex());
    writer.endLength(mark);
    int blobStart = start + TxnLogFormat.PREFIX_BYTES;
    ByteBuf txnBytes = buffer.slice(blobStart, buffer.writerIndex() - blobStart);
    buffer.setLong(start, TxnLogFormat.checksum(txnBytes));
    buffer.writeByte(TxnLogFormat.END_BYTE);
    int bytes = buffer.writerIndex() - start;
    if (buffer.readableBytes() >= WRITE_BUFFER_BYTES) {
      write(current);
    }
    return bytes;
  }

  /**
   * Appends a torn-write marker to a log entry that extends beyond the first disk page of its
   * batch. A batch is the group of entries that one fsync covers. Pages can reach the disk in any
   * order, so {@link TxnLogTornWriteDetector} needs the marker to recognize a partly written batch.
   *
   * @param startPosition the entry's start position in the file
   * @param endPosition the position of the entry's end byte without the marker
   */
  private void markIfOnLaterPage(long startPosition, long endPosition) {
    if (batchPage < 0) {
      batchPage = startPosition / TxnLogFormat.PAGE_BYTES;
    }
    if (endPosition / TxnLogFormat.PAGE_BYTES > batchPage
        && batchCount <= TxnLogFormat.MAX_BATCH_INDEX) {
      buffer.writeByte(TxnLogFormat.LATER_PAGE_MARKER).writeShort(batchCount);
    }
    batchCount++;
  }

  private AppendOnlyFile create(long zxid) {
    volumes.ensureDirectories();
    Path path = layout.log(zxid);
    PreallocatedTxnLog next = preallocated;
    zeroedUntil = next == null ? 0 : next.zeroedBytes();
    AppendOnlyFile created = next == null || zeroedUntil == 0 ? null : next.take(path);
    if (created == null) {
      zeroedUntil = 0;
      created = AppendOnlyFile.create(path);
    }
    file = created;
    isNewFile = true;
    checkedPosition = 0;
    truncated = false;
    recoveryFiles.onLogOpened(path);
    fileSize = Math.max(TxnLogFormat.HEADER_BYTES, zeroedUntil);
    batchPage = 0;
    buffer.writeInt(TxnLogFormat.MAGIC).writeInt(TxnLogFormat.VERSION).writeLong(0);
    return created;
  }

  /**
   * Returns whether another process has truncated the open file. The file size cannot reveal this,
   * because the next write extends the file again and leaves a hole of zeros. Instead, the method
   * verifies that two entries still have their end byte: the newest entry, and the one that was
   * newest at the previous check.
   */
  private boolean wasTruncated(AppendOnlyFile current) {
    truncated |=
        !entryEndsAt(current, checkedPosition) || !entryEndsAt(current, current.position());
    checkedPosition = current.position();
    return truncated;
  }

  private static boolean entryEndsAt(AppendOnlyFile current, long position) {
    if (position == 0) {
      return true;
    }
    ByteBuffer last = ByteBuffer.allocate(1);
    try {
      return current.channel().read(last, position - 1) == 1
          && last.get(0) == TxnLogFormat.END_BYTE;
    } catch (IOException e) {
      throw StorageException.failed("read", current.path(), e);
    }
  }

  /**
   * Renames a transaction log file that another process has truncated, so that recovery ignores it
   * like a deleted file. Later appends have left a run of zeros in the file, which would otherwise
   * make recovery fail.
   */
  private static void quarantine(Path path) {
    if (Files.exists(path)) {
      Path target = path.resolveSibling("truncated-" + path.getFileName());
      DurableFileOps.rename(path, target);
      log.warn(
          "Another process, such as logrotate, truncated the current ZooKeeper transaction log; writing a snapshot so that no data is lost. Exclude this directory from log rotation file={} renamedTo={}",
          path,
          target);
    }
  }

  private void doFsync(AppendOnlyFile current) {
    write(current);
    if (config.forceSync()) {
      force(current);
    }
    if (isNewFile) {
      isNewFile = false;
      // Without fsyncs, no zxid is sure to survive a power cut, and 1 only says that there is a
      // log.
      witness.onLogStarted(config.forceSync() ? lastZxid : 1);
    }
  }

  private void force(AppendOnlyFile current) {
    long startNanos = nanoTime.getAsLong();
    current.fsync(false);
    batchPage = -1;
    batchCount = 0;
    long tookMs = TimeUnit.NANOSECONDS.toMillis(nanoTime.getAsLong() - startNanos);
    boolean slow = tookMs > config.fsyncWarnMs();
    metrics.onFsync(tookMs, slow);
    if (slow) {
      log.warn(
          "Slow fsync of the transaction log is delaying writes; check the disk ms={} file={}",
          tookMs,
          current.path());
    }
  }

  private void write(AppendOnlyFile current) {
    if (buffer.isReadable()) {
      preallocate(current, buffer.readableBytes());
      current.append(buffer);
      buffer.clear();
      if (checkedPosition == 0) {
        checkedPosition = current.position();
      }
    }
  }

  /**
   * Extends and zero-fills the file ahead of the writes, so that most fsyncs need not update its
   * size or block map.
   */
  private void preallocate(AppendOnlyFile current, int bytes) {
    long step = config.preallocBytes();
    if (step <= 0) {
      return;
    }
    long needed = current.position() + bytes + PREALLOC_MARGIN_BYTES;
    if (needed >= fileSize) {
      fileSize += (needed - fileSize + step) / step * step;
      current.preallocate(fileSize);
    }
    long end = current.position() + bytes;
    if (end > zeroedUntil) {
      if (zeroedUntil > 0) {
        // The writes have used up the first zero-filled region of this log file. The server is
        // therefore busy enough that preallocating the next log file is worthwhile.
        requestNextFile(TYPICAL_FILE_BYTES);
      }
      zeroedUntil = Math.min(end + ZEROED_BYTES, fileSize);
      current.zeroFill(end, zeroedUntil);
    }
  }

  private void requestNextFile(long expectedBytes) {
    if (preallocated != null) {
      preallocated.request(expectedBytes + expectedBytes / 4, config.preallocBytes());
    }
  }

  private void checkUsable() {
    if (failure != null) {
      throw failure;
    }
  }

  private StorageException fail(StorageException e) {
    failure = e;
    return e;
  }
}
