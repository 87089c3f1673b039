package io.castellan.server.zk.tool;

import io.castellan.server.storage.StorageException;
import io.castellan.server.zk.store.CorruptTxnLogScanner;
import io.castellan.server.zk.store.TxnLogFormat;
import io.netty.buffer.Unpooled;
import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * Reads the raw entries of a transaction log, without decoding them. Unlike the reader that the
 * server uses, it also returns entries with a bad checksum.
 */
final class RawTxnLogReader implements AutoCloseable {
  private static final int EXIT_CANNOT_READ = 1;
  private static final int EXIT_NO_LOG = 2;

  /** The largest transaction log entry that is read. It guards against a corrupt length field. */
  private static final int MAX_ENTRY_BYTES = 1 << 30;

  private final Path path;
  private final long size;
  private final DataInputStream in;
  private final long dbid;
  private long position = TxnLogFormat.HEADER_BYTES;
  private long lastZxid;

  RawTxnLogReader(Path path) throws ZkToolException {
    this.path = path;
    if (!Files.isRegularFile(path) || !Files.isReadable(path)) {
      throw new ZkToolException(EXIT_CANNOT_READ, "File doesn't exist or not readable: " + path);
    }
    InputStream opened = null;
    try {
      this.size = Files.size(path);
      opened = Files.newInputStream(path);
      this.in = new DataInputStream(new BufferedInputStream(opened, 1 << 16));
      this.dbid = readHeader();
    } catch (IOException e) {
      closeAfter(e, opened);
      throw StorageException.failed("read", path, e);
    } catch (ZkToolException e) {
      closeAfter(e, opened);
      throw e;
    }
  }

  /**
   * A log entry.
   *
   * @param position its position in the file
   * @param checksum the stored checksum
   */
  record Entry(long position, long checksum, byte[] txnBytes) {
    boolean isIntact() {
      return checksum == computedChecksum();
    }

    long computedChecksum() {
      return TxnLogFormat.checksum(Unpooled.wrappedBuffer(txnBytes));
    }

    /**
     * Returns the zxid of this transaction log entry, or -1 if the entry is too short to contain
     * one.
     */
    long zxid() {
      int end = TxnLogFormat.ZXID_POSITION + Long.BYTES;
      return txnBytes.length < end
          ? -1
          : Unpooled.wrappedBuffer(txnBytes).getLong(TxnLogFormat.ZXID_POSITION);
    }
  }

  long dbid() {
    return dbid;
  }

  /**
   * Returns the next log entry. Returns null on reaching the end of the file, preallocated space or
   * a partially written entry.
   *
   * @throws ZkToolException if an entry lacks its end byte, or if a valid entry follows the
   *     apparent end of the log
   */
  @Nullable Entry next() throws ZkToolException {
    try {
      long checksum = in.readLong();
      int length = in.readInt();
      if (length <= 0 || position + TxnLogFormat.OVERHEAD_BYTES + length > size) {
        failIfValidEntryFollows(length);
        return null;
      }
      byte[] txnBytes = new byte[length];
      in.readFully(txnBytes);
      if (in.readByte() != TxnLogFormat.END_BYTE) {
        throw new ZkToolException(
            EXIT_CANNOT_READ,
            "Last transaction was partial. File " + path + " position " + position);
      }
      Entry entry = new Entry(position, checksum, txnBytes);
      position += TxnLogFormat.OVERHEAD_BYTES + length;
      if (entry.isIntact()) {
        lastZxid = entry.zxid();
      }
      return entry;
    } catch (EOFException e) {
      return null;
    } catch (IOException e) {
      throw StorageException.failed("read", path, e);
    }
  }

  private void failIfValidEntryFollows(int length) throws ZkToolException {
    long nextValid =
        CorruptTxnLogScanner.find(
            path, position + 1, lastZxid, (int) Math.min(size, MAX_ENTRY_BYTES));
    if (nextValid >= 0) {
      throw new ZkToolException(
          EXIT_CANNOT_READ,
          "Damaged at position %d of %s: entry length %d is invalid, but a valid entry follows at position %d;"
                  .formatted(position, path, length, nextValid)
              + " the last valid transaction before the damage is 0x%x".formatted(lastZxid));
    }
  }

  @Override
  public void close() {
    try {
      in.close();
    } catch (IOException e) {
      throw StorageException.failed("close", path, e);
    }
  }

  private long readHeader() throws IOException, ZkToolException {
    if (size < TxnLogFormat.HEADER_BYTES) {
      throw new ZkToolException(
          EXIT_CANNOT_READ, path + ": size " + size + " (expected: a header of 16 bytes)");
    }
    if (in.readInt() != TxnLogFormat.MAGIC) {
      throw new ZkToolException(EXIT_NO_LOG, "Invalid magic number for " + path.getFileName());
    }
    in.readInt(); // skip the format version, which every Apache ZooKeeper release ignores
    return in.readLong();
  }

  private static void closeAfter(Exception cause, @Nullable InputStream opened) {
    if (opened != null) {
      try {
        opened.close();
      } catch (IOException e) {
        cause.addSuppressed(e);
      }
    }
  }
}
