package io.castellan.server.zk.store;

import io.netty.buffer.ByteBuf;
import java.nio.ByteBuffer;
import java.util.zip.Adler32;

/**
 * Constants of the transaction log format: a header, then entries that consist of a checksum, a
 * length, the transaction and an end byte.
 */
public final class TxnLogFormat {
  /** The ASCII bytes "ZKLG". */
  public static final int MAGIC = 0x5A4B4C47;

  /** The transaction log format version. No other version is in use. */
  public static final int VERSION = 2;

  /** The size of the file header: magic, version and database ID. */
  public static final int HEADER_BYTES = 16;

  /** The size in bytes of the checksum and length fields that start a transaction log entry. */
  public static final int PREFIX_BYTES = 12;

  /** The last byte of every entry. */
  public static final byte END_BYTE = 0x42;

  /**
   * The number of bytes that a log entry adds to its serialized transaction: checksum, length and
   * end byte.
   */
  public static final int OVERHEAD_BYTES = PREFIX_BYTES + 1;

  /**
   * The size of a page in the page cache. A power loss can drop any page that has not been fsynced.
   */
  static final int PAGE_BYTES = 4096;

  /**
   * An assumed upper bound on the size of one transaction log entry, and on the bytes that one
   * fsync covers.
   */
  static final int MAX_FSYNC_BYTES = 4 << 20;

  /** The smallest unit that a disk writes atomically. */
  static final int SECTOR_BYTES = 512;

  /**
   * The first byte of the three-byte marker that helps recovery detect a torn write. The log
   * entries that one fsync covers form a batch, and an entry gets the marker if it extends beyond
   * the batch's first disk page. The marker follows the entry's last field, and its other two bytes
   * are the entry's index in the batch. Every Apache ZooKeeper release ignores the marker, because
   * it is too short to be read as a field.
   */
  static final byte LATER_PAGE_MARKER = (byte) 0xf0;

  /** The size of the torn-write marker that starts with {@link #LATER_PAGE_MARKER}. */
  static final int MARKER_BYTES = 3;

  /**
   * The largest entry index that the torn-write marker can store in its two-byte field. A log
   * entry's index is the number of entries appended before it since the previous fsync.
   */
  static final int MAX_BATCH_INDEX = 0xffff;

  /** The position of the zxid within a serialized transaction. */
  public static final int ZXID_POSITION = 12;

  private TxnLogFormat() {}

  /** Returns the Adler-32 checksum of the readable bytes without moving the buffer's indexes. */
  public static long checksum(ByteBuf bytes) {
    Adler32 adler = new Adler32();
    if (bytes.hasArray()) {
      adler.update(bytes.array(), bytes.arrayOffset() + bytes.readerIndex(), bytes.readableBytes());
    } else {
      for (ByteBuffer part : bytes.nioBuffers()) {
        adler.update(part);
      }
    }
    return adler.getValue();
  }
}
