package io.castellan.server.zk.store;

import io.castellan.zk.protocol.txn.TxnHeader;
import io.netty.buffer.ByteBuf;
import org.jspecify.annotations.Nullable;

/**
 * Reads transaction logs while they are being written. An incomplete entry counts as not yet
 * written and is retried. Corruption is not diagnosed here, because this server has already written
 * or recovered the files. Not thread-safe.
 */
final class TxnLogTailingReader implements AutoCloseable {
  private final ZkDataDirLayout layout;
  private final int maxLengthBytes;
  private ZkDataDirLayout.ZxidFile file;
  private SlidingFileReadBuffer window;
  private long position = TxnLogFormat.HEADER_BYTES;

  /** Creates a reader positioned at the first entry of the given file. */
  TxnLogTailingReader(ZkDataDirLayout layout, ZkDataDirLayout.ZxidFile first, int maxLengthBytes) {
    this.layout = layout;
    this.maxLengthBytes = maxLengthBytes;
    this.file = first;
    this.window = new SlidingFileReadBuffer(first.path());
  }

  /**
   * Returns the next serialized transaction, valid until the next call, or null if none is
   * available yet.
   */
  @Nullable ByteBuf next() {
    ByteBuf txnBytes = read();
    while (txnBytes == null) {
      // Look for a newer log file before re-reading the current one. If a newer file exists,
      // nothing more is appended to the current one, so the re-read cannot miss an entry.
      ZkDataDirLayout.ZxidFile later = nextFile();
      open(file, position);
      txnBytes = read();
      if (txnBytes == null) {
        if (later == null) {
          return null;
        }
        open(later, TxnLogFormat.HEADER_BYTES);
        txnBytes = read();
      }
    }
    return txnBytes;
  }

  private @Nullable ByteBuf read() {
    ByteBuf prefix = window.slice(position, TxnLogFormat.PREFIX_BYTES);
    if (prefix == null) {
      return null;
    }
    long checksum = prefix.getLong(0);
    int length = prefix.getInt(Long.BYTES);
    if (length < TxnHeader.BYTES || length > maxLengthBytes) {
      return null;
    }
    ByteBuf entry = window.slice(position, TxnLogFormat.OVERHEAD_BYTES + length);
    if (entry == null
        || entry.getByte(TxnLogFormat.PREFIX_BYTES + length) != TxnLogFormat.END_BYTE) {
      return null;
    }
    ByteBuf txnBytes = entry.slice(TxnLogFormat.PREFIX_BYTES, length);
    if (TxnLogFormat.checksum(txnBytes) != checksum) {
      return null;
    }
    position += TxnLogFormat.OVERHEAD_BYTES + length;
    return txnBytes;
  }

  private ZkDataDirLayout.@Nullable ZxidFile nextFile() {
    for (ZkDataDirLayout.ZxidFile log : layout.logs()) {
      if (log.zxid() > file.zxid()) {
        return log;
      }
    }
    return null;
  }

  private void open(ZkDataDirLayout.ZxidFile next, long at) {
    SlidingFileReadBuffer opened = new SlidingFileReadBuffer(next.path());
    window.close();
    window = opened;
    file = next;
    position = at;
  }

  @Override
  public void close() {
    window.close();
  }
}
