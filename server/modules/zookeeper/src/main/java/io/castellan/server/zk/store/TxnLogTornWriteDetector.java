package io.castellan.server.zk.store;

import io.castellan.zk.protocol.jute.JuteException;
import io.castellan.zk.protocol.jute.JuteReader;
import io.castellan.zk.protocol.txn.LoggedTxn;
import io.netty.buffer.ByteBuf;

/**
 * Decides whether damage in a transaction log is a torn write or corruption. A torn write is a
 * batch of entries whose fsync was interrupted by a power loss, so it was never acknowledged.
 * Corruption is damage to fsynced entries. Not thread-safe.
 *
 * <p>The pages of one fsync reach the disk in any order. Lost pages read as zeros, because a log is
 * never overwritten with different entries. Valid entries may follow the lost pages. The damage
 * counts as a torn write if all of these hold:
 *
 * <ul>
 *   <li>The file is the newest log, because rolling fsyncs the previous one.
 *   <li>At least one sector of the damaged range consists of zeros.
 *   <li>Every valid entry after the damage has the {@link TxnLogFormat#LATER_PAGE_MARKER} marker,
 *       which shows that the entry's batch started at or before the first missing transaction.
 * </ul>
 *
 * <p>If a disk loses part of the last batch after confirming the fsync, that loss is mistaken for a
 * torn write. The same is true of a loss at the very end of a log.
 */
final class TxnLogTornWriteDetector {
  private final SlidingFileReadBuffer file;
  private final CorruptTxnLogScanner scanner;
  private final int maxLengthBytes;

  TxnLogTornWriteDetector(
      SlidingFileReadBuffer file, CorruptTxnLogScanner scanner, int maxLengthBytes) {
    this.file = file;
    this.scanner = scanner;
    this.maxLengthBytes = maxLengthBytes;
  }

  /**
   * Returns whether a damaged region of the transaction log is a torn write, meaning that it
   * belongs to a group of appends whose fsync never completed.
   *
   * @param damagePosition the position of the first invalid entry
   * @param next the position of the first valid entry after it
   * @param missingZxid the zxid of the first invalid entry
   */
  boolean isTornBatch(long damagePosition, long next, long missingZxid) {
    if (!hasZeroedSector(damagePosition, next)) {
      return false;
    }
    for (long at = next; at >= 0; ) {
      int length = lengthAt(at);
      if (!isInBatchOf(missingZxid, at, length)) {
        return false;
      }
      at = scanner.find(at + TxnLogFormat.OVERHEAD_BYTES + length, missingZxid);
    }
    return true;
  }

  /**
   * Returns whether a log entry with a bad checksum is a torn write, meaning that it belongs to a
   * group of appends whose fsync never completed.
   *
   * @param damagePosition the entry's position
   * @param length the value of its length field
   * @param missingZxid its expected zxid
   */
  boolean isTornChecksumFailure(long damagePosition, int length, long missingZxid) {
    long next = scanner.find(damagePosition + 1, missingZxid);
    if (next >= 0) {
      return isTornBatch(damagePosition, next, missingZxid);
    }
    long markerPosition =
        damagePosition + TxnLogFormat.PREFIX_BYTES + length - TxnLogFormat.MARKER_BYTES;
    ByteBuf mark = file.slice(markerPosition, TxnLogFormat.MARKER_BYTES);
    return mark != null
        && mark.getByte(0) == TxnLogFormat.LATER_PAGE_MARKER
        && hasZeroedSector(damagePosition, markerPosition);
  }

  /**
   * Returns whether the byte range contains a whole disk sector of zeros. It also returns true if
   * the range begins with zeros that extend to the next sector boundary.
   */
  private boolean hasZeroedSector(long from, long until) {
    long end = from - from % TxnLogFormat.SECTOR_BYTES + TxnLogFormat.SECTOR_BYTES;
    // A partial sector of zeros at the start of the range counts as lost data only if it is at
    // least 8 bytes long. A valid entry starts with an 8-byte checksum that is never 0.
    if (end - from >= Long.BYTES && end <= until && scanner.firstNonZero(from, end) < 0) {
      return true;
    }
    for (long at = end; at + TxnLogFormat.SECTOR_BYTES <= until; at += TxnLogFormat.SECTOR_BYTES) {
      if (scanner.firstNonZero(at, at + TxnLogFormat.SECTOR_BYTES) < 0) {
        return true;
      }
    }
    return false;
  }

  private int lengthAt(long entryPosition) {
    ByteBuf prefix = file.slice(entryPosition, TxnLogFormat.PREFIX_BYTES);
    return prefix == null ? 0 : prefix.getInt(Long.BYTES);
  }

  /**
   * Returns whether the log entry was written in the same fsync batch as {@code zxid}, or in an
   * earlier one. An fsync batch is the group of entries that one fsync covers. Only an entry's
   * torn-write marker identifies its batch, so an entry without a marker gives false.
   */
  private boolean isInBatchOf(long zxid, long entryPosition, int length) {
    ByteBuf txnBytes = file.slice(entryPosition + TxnLogFormat.PREFIX_BYTES, length);
    if (txnBytes == null) {
      return false;
    }
    JuteReader reader = new JuteReader(txnBytes.duplicate(), maxLengthBytes);
    try {
      LoggedTxn.read(reader);
    } catch (JuteException e) {
      // The entry cannot be decoded, perhaps because a newer release wrote it. The end of its
      // transaction is then unknown, so assume that no torn-write marker follows it.
      return false;
    }
    int mark = length - TxnLogFormat.MARKER_BYTES;
    return reader.remaining() == TxnLogFormat.MARKER_BYTES
        && txnBytes.getByte(mark) == TxnLogFormat.LATER_PAGE_MARKER
        && txnBytes.getLong(TxnLogFormat.ZXID_POSITION) - txnBytes.getUnsignedShort(mark + 1)
            <= zxid;
  }
}
