package io.castellan.server.zk.store;

import io.castellan.server.fault.Fault;
import io.castellan.server.storage.StorageException;
import io.castellan.server.zk.zab.Zxid;
import io.castellan.zk.protocol.jute.JuteException;
import io.castellan.zk.protocol.jute.JuteReader;
import io.castellan.zk.protocol.txn.LoggedTxn;
import io.castellan.zk.protocol.txn.TxnHeader;
import io.netty.buffer.ByteBuf;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * Reads the entries of one transaction log file. It distinguishes a partly written entry at the end
 * of the file from corruption. Not thread-safe.
 */
public final class TxnLogFileReader implements AutoCloseable {
  /**
   * How many bytes after the last entry are checked for zeros. If they are all zero, the rest of
   * the log file is assumed to be preallocated space. Scanning to the end of the file would slow
   * every startup.
   */
  private static final int MAX_ZERO_SCAN_BYTES = TxnLogFormat.MAX_FSYNC_BYTES;

  private final SlidingFileReadBuffer file;
  private final CorruptTxnLogScanner scanner;
  private final TxnLogTornWriteDetector tornBatchDetector;
  private final int maxLengthBytes;
  private final boolean newest;
  private final long firstZxid;
  private long position = TxnLogFormat.HEADER_BYTES;
  private long lastZxid = Long.MIN_VALUE;
  private long entryCount;
  private @Nullable String tailProblem;
  private boolean ended;

  /**
   * Opens a log file that is assumed to be fully fsynced, except possibly for its tail.
   *
   * @param maxLengthBytes the largest transaction to accept; see {@link
   *     io.castellan.zk.protocol.jute.JuteLimits#maxLengthBytes}
   * @throws StorageException if the file cannot be read or is not a transaction log
   */
  public TxnLogFileReader(Path path, int maxLengthBytes) {
    this(path, Long.MAX_VALUE, maxLengthBytes, false);
  }

  /**
   * Opens a transaction log file.
   *
   * @param newest whether this is the newest log file. In that file, a crash may have lost any of
   *     the disk pages written since the last fsync
   */
  TxnLogFileReader(ZkDataDirLayout.ZxidFile file, int maxLengthBytes, boolean newest) {
    this(file.path(), file.zxid(), maxLengthBytes, newest);
  }

  private TxnLogFileReader(Path path, long firstZxid, int maxLengthBytes, boolean newest) {
    this.file = new SlidingFileReadBuffer(path);
    this.scanner = new CorruptTxnLogScanner(file, maxLengthBytes);
    this.tornBatchDetector = new TxnLogTornWriteDetector(file, scanner, maxLengthBytes);
    this.newest = newest;
    this.firstZxid = firstZxid;
    this.maxLengthBytes = maxLengthBytes;
    try {
      readHeader();
    } catch (RuntimeException e) {
      file.close();
      throw e;
    }
  }

  /**
   * A valid log entry.
   *
   * @param position its position in the file
   * @param txnBytes the serialized transaction, which is valid until the next entry is read and
   *     need not be released
   */
  public record Entry(long position, long zxid, ByteBuf txnBytes) {}

  /**
   * Returns the next transaction log entry, or null at the end of the log.
   *
   * @throws StorageException if the next entry is corrupt; the message gives its file position
   */
  public @Nullable Entry next() {
    if (ended) {
      return null;
    }
    ByteBuf prefix = file.slice(position, TxnLogFormat.PREFIX_BYTES);
    if (prefix == null) {
      return end(
          position == file.size()
              ? null
              : "bytes left: " + (file.size() - position) + " (expected: >= 12)");
    }
    long checksum = prefix.getLong(0);
    int length = prefix.getInt(Long.BYTES);
    if (length == 0 && checksum == 0) {
      return end(junkAfterZeros());
    }
    if (length < TxnHeader.BYTES || length > maxLengthBytes) {
      return end("entry length: " + length + " (expected: 32.." + maxLengthBytes + ")");
    }
    ByteBuf entry = file.slice(position, TxnLogFormat.OVERHEAD_BYTES + length);
    if (entry == null) {
      return end(
          "entry length: "
              + length
              + " (expected: <= "
              + (file.size() - position - TxnLogFormat.OVERHEAD_BYTES)
              + ")");
    }
    byte endByte = entry.getByte(TxnLogFormat.PREFIX_BYTES + length);
    if (endByte != TxnLogFormat.END_BYTE) {
      return end("entry end byte: " + (endByte & 0xff) + " (expected: 66)");
    }
    ByteBuf txnBytes = entry.slice(TxnLogFormat.PREFIX_BYTES, length);
    long actualChecksum = TxnLogFormat.checksum(txnBytes);
    if (actualChecksum != checksum) {
      String problem = "CRC check failed: " + actualChecksum + " (expected: " + checksum + ")";
      if (newest && tornBatchDetector.isTornChecksumFailure(position, length, missingZxid())) {
        ended = true;
        tailProblem = problem;
        return null;
      }
      throw corrupt(position, problem + remedy());
    }
    Entry validEntry = new Entry(position, txnBytes.getLong(TxnLogFormat.ZXID_POSITION), txnBytes);
    position += TxnLogFormat.OVERHEAD_BYTES + length;
    lastZxid = validEntry.zxid();
    entryCount++;
    return validEntry;
  }

  /** Decodes the transaction in an entry that was read from this log file. */
  public LoggedTxn decode(Entry entry) {
    try {
      return LoggedTxn.read(new JuteReader(entry.txnBytes(), maxLengthBytes));
    } catch (JuteException e) {
      // The entry cannot be decoded although its checksum matches, perhaps because a newer release
      // wrote it. Fail instead of skipping an intact transaction.
      throw corrupt(entry.position(), "cannot decode the transaction: " + e.getMessage());
    }
  }

  /**
   * Returns the file position after the last valid entry. That is the header size (16 bytes) if
   * there is no valid entry, and 0 if the header is incomplete.
   */
  public long endOfEntries() {
    return position;
  }

  /** Returns the number of valid entries read so far. */
  public long entryCount() {
    return entryCount;
  }

  /**
   * Returns a description of the invalid data after the last valid log entry, or null if only zeros
   * follow that entry. Call this only after the last entry has been read.
   */
  public @Nullable String tailProblem() {
    return tailProblem;
  }

  @Override
  public void close() {
    file.close();
  }

  private void readHeader() {
    ByteBuf header = file.slice(0, TxnLogFormat.HEADER_BYTES);
    if (header == null) {
      position = 0;
      ended = true;
      tailProblem = "file size: " + file.size() + " (expected: >= 16)";
      return;
    }
    int magic = header.getInt(0);
    int version = header.getInt(Integer.BYTES);
    if (magic == 0 && version == 0) {
      // The header is all zeros: a crash occurred after the file's directory entry and size reached
      // the disk, but before its header did.
      position = 0;
      ended = true;
      tailProblem = "log header: 0 (expected: 0x5a4b4c47)";
      failIfValidEntryFollows(TxnLogFormat.HEADER_BYTES);
    } else if (magic != TxnLogFormat.MAGIC || version != TxnLogFormat.VERSION) {
      throw corrupt(
          0,
          "log header: 0x"
              + Integer.toHexString(magic)
              + " version "
              + version
              + " (expected: 0x5a4b4c47 version 2)");
    }
  }

  private @Nullable Entry end(@Nullable String problem) {
    ended = true;
    tailProblem = problem;
    if (problem != null) {
      failIfValidEntryFollows(position + 1);
    }
    return null;
  }

  /**
   * Returns a description of any non-zero data that follows the zeros at the apparent end of the
   * log, or null if none is found.
   */
  private @Nullable String junkAfterZeros() {
    long junk =
        scanner.firstNonZero(position, Math.min(file.size(), position + MAX_ZERO_SCAN_BYTES));
    return junk < 0
        ? null
        : "zeros up to position " + junk + " (expected: zeros up to the end of the file)";
  }

  /**
   * Throws if a valid log entry follows the damaged entry, which shows that the log is corrupt. The
   * exception is a torn write: a crash during the last fsync of the newest log may leave valid
   * entries after the damage.
   */
  private void failIfValidEntryFollows(long from) {
    long at = scanner.find(from, lastZxid);
    if (at >= 0 && !(newest && tornBatchDetector.isTornBatch(position, at, missingZxid()))) {
      throw corrupt(
          position,
          tailProblem
              + "; a valid entry follows at position "
              + at
              + ", so the log is corrupt rather than torn"
              + remedy());
    }
  }

  private String remedy() {
    return ". "
        + (entryCount == 0
            ? Fault.TXN_LOG_UNREADABLE.text()
            : Fault.TXN_LOG_DAMAGED.text(Zxid.hex(lastZxid)));
  }

  /** Returns the zxid of the first missing or damaged transaction. */
  private long missingZxid() {
    return entryCount == 0 ? firstZxid : lastZxid + 1;
  }

  private StorageException corrupt(long at, String problem) {
    return StorageException.corrupt(file.path(), at, problem);
  }
}
