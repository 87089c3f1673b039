package io.castellan.server.zk.store;

import io.castellan.zk.protocol.jute.JuteException;
import io.castellan.zk.protocol.jute.JuteReader;
import io.castellan.zk.protocol.txn.LoggedTxn;
import io.netty.buffer.ByteBuf;

/**
 * Distinguishes a batch that a power loss tore before its fsync returned, and that was therefore
 * never acknowledged, from corruption of fsynced entries. Not thread-safe.
 *
 * <p>The pages of one fsync reach the disk in any order. Lost pages read as zeros, because a log is
 * written only once, and valid entries may follow them. The damage counts as a torn batch if all of
 * these hold:
 *
 * <ul>
 *   <li>The file is the newest log, because rolling fsyncs the previous one.
 *   <li>At least one sector of the damaged range is zeroed rather than merely wrong.
 *   <li>Every valid entry after the damage has the {@link LogFormat#LATER_PAGE} marker, and its
 *       batch started at or before the first missing transaction.
 * </ul>
 *
 * <p>A disk that loses part of the last batch after confirming the fsync cannot be detected, just
 * as with a loss at the very end of a log.
 */
final class UnforcedBatch {
  private final FileWindow file;
  private final EntrySearch search;
  private final int maxLengthBytes;

  UnforcedBatch(FileWindow file, EntrySearch search, int maxLengthBytes) {
    this.file = file;
    this.search = search;
    this.maxLengthBytes = maxLengthBytes;
  }

  /**
   * Returns whether the damage lies within a batch that was never fsynced.
   *
   * @param damage the position of the first invalid entry
   * @param next the position of the first valid entry after it
   * @param missingZxid the zxid of the first invalid entry
   */
  boolean includes(long damage, long next, long missingZxid) {
    if (!lacksSector(damage, next)) {
      return false;
    }
    for (long at = next; at >= 0; ) {
      int length = lengthAt(at);
      if (!isForcedWith(missingZxid, at, length)) {
        return false;
      }
      at = search.find(at + LogFormat.OVERHEAD_BYTES + length, missingZxid);
    }
    return true;
  }

  /**
   * Returns whether an entry with a bad checksum lies within a batch that was never fsynced.
   *
   * @param damage the entry's position
   * @param length the value of its length field
   * @param missingZxid its expected zxid
   */
  boolean includesWrong(long damage, int length, long missingZxid) {
    long next = search.find(damage + 1, missingZxid);
    if (next >= 0) {
      return includes(damage, next, missingZxid);
    }
    long last = damage + LogFormat.PREFIX_BYTES + length - LogFormat.MARK_BYTES;
    ByteBuf mark = file.at(last, LogFormat.MARK_BYTES);
    return mark != null && mark.getByte(0) == LogFormat.LATER_PAGE && lacksSector(damage, last);
  }

  /**
   * Returns whether the range contains a zeroed sector, or starts in a sector whose remainder is
   * zeroed.
   */
  private boolean lacksSector(long from, long until) {
    long end = from - from % LogFormat.SECTOR_BYTES + LogFormat.SECTOR_BYTES;
    // A checksum is never 0, although the upper half of its field is.
    if (end - from >= Long.BYTES && end <= until && search.firstNonZero(from, end) < 0) {
      return true;
    }
    for (long at = end; at + LogFormat.SECTOR_BYTES <= until; at += LogFormat.SECTOR_BYTES) {
      if (search.firstNonZero(at, at + LogFormat.SECTOR_BYTES) < 0) {
        return true;
      }
    }
    return false;
  }

  private int lengthAt(long entry) {
    ByteBuf prefix = file.at(entry, LogFormat.PREFIX_BYTES);
    return prefix == null ? 0 : prefix.getInt(Long.BYTES);
  }

  /** Returns whether the entry has the marker and its batch started at or before {@code zxid}. */
  private boolean isForcedWith(long zxid, long entry, int length) {
    ByteBuf blob = file.at(entry + LogFormat.PREFIX_BYTES, length);
    if (blob == null) {
      return false;
    }
    JuteReader reader = new JuteReader(blob.duplicate(), maxLengthBytes);
    try {
      LoggedTxn.read(reader);
    } catch (JuteException e) {
      return false; // perhaps from a newer release, so the marker cannot be located
    }
    int mark = length - LogFormat.MARK_BYTES;
    return reader.remaining() == LogFormat.MARK_BYTES
        && blob.getByte(mark) == LogFormat.LATER_PAGE
        && blob.getLong(LogFormat.ZXID_AT) - blob.getUnsignedShort(mark + 1) <= zxid;
  }
}
