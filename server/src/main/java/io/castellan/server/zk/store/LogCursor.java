package io.castellan.server.zk.store;

import io.castellan.zk.protocol.txn.TxnHeader;
import io.netty.buffer.ByteBuf;
import org.jspecify.annotations.Nullable;

/**
 * Reads transaction logs while they are being written. An incomplete entry counts as not yet
 * written and is retried. Corruption is not diagnosed here, because this server has already written
 * or recovered the files. Not thread-safe.
 */
final class LogCursor implements AutoCloseable {
  private final StoreLayout layout;
  private final int maxLengthBytes;
  private StoreLayout.ZxidFile file;
  private FileWindow window;
  private long position = LogFormat.HEADER_BYTES;

  /** Creates a cursor at the start of the given file. */
  LogCursor(StoreLayout layout, StoreLayout.ZxidFile first, int maxLengthBytes) {
    this.layout = layout;
    this.maxLengthBytes = maxLengthBytes;
    this.file = first;
    this.window = new FileWindow(first.path());
  }

  /**
   * Returns the next serialized transaction, valid until the next call, or null if none is
   * available yet.
   */
  @Nullable ByteBuf next() {
    ByteBuf blob = read();
    while (blob == null) {
      // Look for a later file before re-reading: if one exists, the current file is final.
      StoreLayout.ZxidFile later = later();
      open(file, position);
      blob = read();
      if (blob == null) {
        if (later == null) {
          return null;
        }
        open(later, LogFormat.HEADER_BYTES);
        blob = read();
      }
    }
    return blob;
  }

  private @Nullable ByteBuf read() {
    ByteBuf prefix = window.at(position, LogFormat.PREFIX_BYTES);
    if (prefix == null) {
      return null;
    }
    long checksum = prefix.getLong(0);
    int length = prefix.getInt(Long.BYTES);
    if (length < TxnHeader.BYTES || length > maxLengthBytes) {
      return null;
    }
    ByteBuf entry = window.at(position, LogFormat.OVERHEAD_BYTES + length);
    if (entry == null || entry.getByte(LogFormat.PREFIX_BYTES + length) != LogFormat.END) {
      return null;
    }
    ByteBuf blob = entry.slice(LogFormat.PREFIX_BYTES, length);
    if (LogFormat.checksum(blob) != checksum) {
      return null;
    }
    position += LogFormat.OVERHEAD_BYTES + length;
    return blob;
  }

  private StoreLayout.@Nullable ZxidFile later() {
    for (StoreLayout.ZxidFile log : layout.logs()) {
      if (log.zxid() > file.zxid()) {
        return log;
      }
    }
    return null;
  }

  private void open(StoreLayout.ZxidFile next, long at) {
    FileWindow opened = new FileWindow(next.path());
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
