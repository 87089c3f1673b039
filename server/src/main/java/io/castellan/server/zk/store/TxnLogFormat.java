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

  /** The only format version in use. */
  public static final int VERSION = 2;

  /** The size of the file header: magic, version and database ID. */
  public static final int HEADER_BYTES = 16;

  /** The size of an entry's checksum and length. */
  public static final int PREFIX_BYTES = 12;

  /** The last byte of every entry. */
  public static final byte END_BYTE = 0x42;

  /** The size of an entry without its transaction. */
  public static final int OVERHEAD_BYTES = PREFIX_BYTES + 1;

  /** The unit that the page cache writes and that a power loss can drop. */
  static final int PAGE_BYTES = 4096;

  /** An upper bound on the size of any entry or fsync batch. */
  static final int MAX_FSYNC_BYTES = 4 << 20;

  /** The smallest unit that a disk writes atomically. */
  static final int SECTOR_BYTES = 512;

  /**
   * Starts the marker on an entry that extends beyond the first page of its fsync batch. The marker
   * follows the entry's last field: this byte, then the entry's two-byte index in the batch. Every
   * release ignores it, because it is too short to be read as a field.
   */
  static final byte LATER_PAGE_MARKER = (byte) 0xf0;

  /** The size of the batch marker. */
  static final int MARKER_BYTES = 3;

  /** The highest batch index that the marker can hold. */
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
