package io.castellan.server.zk.store;

import io.castellan.server.storage.StorageException;
import io.castellan.zk.protocol.txn.TxnHeader;
import io.netty.buffer.ByteBuf;
import java.nio.ByteBuffer;
import java.nio.file.Path;

/**
 * Scans a transaction log for valid entries after a corrupt region, where entry boundaries are
 * unknown. Not thread-safe.
 */
public final class CorruptTxnLogScanner {
  private static final int CHUNK_BYTES = 1 << 16;
  private static final byte[] ZEROS = new byte[CHUNK_BYTES];

  private final SlidingFileReadBuffer file;
  private final int maxLengthBytes;

  CorruptTxnLogScanner(SlidingFileReadBuffer file, int maxLengthBytes) {
    this.file = file;
    this.maxLengthBytes = maxLengthBytes;
  }

  /**
   * Returns the position of the first valid entry, or -1 if there is none.
   *
   * @param from the byte position at which to start
   * @param zxid the last zxid before the corruption; entries that are not newer are ignored
   * @throws StorageException if the file cannot be read
   */
  public static long find(Path log, long from, long zxid, int maxLengthBytes) {
    try (SlidingFileReadBuffer file = new SlidingFileReadBuffer(log)) {
      return new CorruptTxnLogScanner(file, maxLengthBytes).find(from, zxid);
    }
  }

  /**
   * Returns the position of the first valid entry at or after {@code from}, or -1 if there is none.
   */
  long find(long from, long zxid) {
    long position = from;
    while (position + TxnLogFormat.OVERHEAD_BYTES + TxnHeader.BYTES <= file.size()) {
      // Skip runs of zeros. Every log entry starts with an 8-byte checksum field that contains a
      // non-zero byte. The next entry therefore starts no earlier than 7 bytes before the next
      // non-zero byte.
      long nonZero = firstNonZero(position + Integer.BYTES, file.size());
      if (nonZero < 0) {
        return -1;
      }
      position = Math.max(position, nonZero - Long.BYTES + 1);
      if (isValidEntry(position, zxid)) {
        return position;
      }
      position++;
    }
    return -1;
  }

  /** Returns the position of the first non-zero byte in the range, or -1 if there is none. */
  long firstNonZero(long from, long until) {
    long position = from;
    while (position < until) {
      int length = (int) Math.min(CHUNK_BYTES, until - position);
      ByteBuf chunk = file.slice(position, length);
      int found =
          chunk == null ? -1 : chunk.nioBuffer().mismatch(ByteBuffer.wrap(ZEROS, 0, length));
      if (found >= 0) {
        return position + found;
      }
      position += length;
    }
    return -1;
  }

  private boolean isValidEntry(long position, long zxid) {
    ByteBuf prefix = file.slice(position, TxnLogFormat.PREFIX_BYTES);
    // In a valid entry, the upper four bytes of the 8-byte checksum field are 0, and the lower four
    // hold an Adler-32, which is never 0.
    if (prefix == null || prefix.getInt(0) != 0 || prefix.getInt(Integer.BYTES) == 0) {
      return false;
    }
    int length = prefix.getInt(Long.BYTES);
    if (length < TxnHeader.BYTES || length > maxLengthBytes) {
      return false;
    }
    long checksum = prefix.getLong(0);
    ByteBuf entry = file.slice(position, TxnLogFormat.OVERHEAD_BYTES + length);
    if (entry == null
        || entry.getByte(TxnLogFormat.PREFIX_BYTES + length) != TxnLogFormat.END_BYTE) {
      return false;
    }
    ByteBuf txnBytes = entry.slice(TxnLogFormat.PREFIX_BYTES, length);
    return TxnLogFormat.checksum(txnBytes) == checksum
        && txnBytes.getLong(TxnLogFormat.ZXID_POSITION) > zxid;
  }
}
