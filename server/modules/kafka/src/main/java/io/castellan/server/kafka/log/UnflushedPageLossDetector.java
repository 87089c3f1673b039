package io.castellan.server.kafka.log;

import io.castellan.kafka.protocol.record.RecordBatch;
import io.castellan.server.kafka.log.segment.LogSegment;
import io.castellan.server.storage.StorageException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.zip.CRC32C;

/**
 * Distinguishes a power loss from other corruption by looking for zero-filled pages. A power loss
 * can persist a file's new size without the new data. The file then reads as zeros from the last
 * flushed byte to the end of that page.
 */
final class UnflushedPageLossDetector {
  private static final int PAGE_BYTES = 4096;
  private static final int SECTOR_BYTES = 512;
  private static final int CHUNK_BYTES = 1 << 16;

  private UnflushedPageLossDetector() {}

  /**
   * Returns true if the corrupt batch at this position contains zero-filled pages, which a power
   * loss leaves where data never reached the disk.
   */
  static boolean hasLostPages(LogSegment segment, int position) {
    int size = segment.sizeInBytes();
    int remaining = size - position - RecordBatch.LOG_OVERHEAD;
    if (remaining < 0) {
      return false;
    }
    int length = read(segment, position + Long.BYTES, Integer.BYTES).getInt();
    // Search the batch for zero-filled pages, the sign of a power loss. If its length field is
    // invalid, its end is unknown, so search only the pages that hold its offset and length fields.
    int until =
        position + RecordBatch.LOG_OVERHEAD + (length < 0 || length > remaining ? 0 : length);
    for (int from = position; from < until; ) {
      int pageEnd = Math.min(size, (from / PAGE_BYTES + 1) * PAGE_BYTES);
      if (isZero(read(segment, from, pageEnd - from))) {
        return true;
      }
      from = pageEnd;
    }
    return false;
  }

  /**
   * Returns true if the batch at this position is incomplete because the file ends inside it.
   * Returns false if the rest of the file matches the batch's CRC, which means that only its length
   * field is corrupt.
   */
  static boolean isPartialBatch(LogSegment segment, int position) {
    int size = segment.sizeInBytes();
    if (size - position < RecordBatch.HEADER_SIZE) {
      return true;
    }
    int checksum = read(segment, position + RecordBatch.CRC_OFFSET, Integer.BYTES).getInt();
    CRC32C crc = new CRC32C();
    int from = position + RecordBatch.ATTRIBUTES_OFFSET;
    while (from < size) {
      ByteBuffer chunk = read(segment, from, Math.min(CHUNK_BYTES, size - from));
      from += chunk.remaining();
      crc.update(chunk);
    }
    return (int) crc.getValue() != checksum;
  }

  static boolean hasZeroLength(LogSegment segment, int position) {
    return isZero(read(segment, position + Long.BYTES, Integer.BYTES));
  }

  /** A disk may write only some sectors of a page. Not for messages, which may end in zeros. */
  static boolean hasLostLastSector(LogSegment segment) {
    int from = (segment.sizeInBytes() - 1) / SECTOR_BYTES * SECTOR_BYTES;
    return isZero(read(segment, from, segment.sizeInBytes() - from));
  }

  private static boolean isZero(ByteBuffer bytes) {
    while (bytes.hasRemaining()) {
      if (bytes.get() != 0) {
        return false;
      }
    }
    return true;
  }

  static ByteBuffer read(LogSegment segment, int position, int length) {
    ByteBuffer bytes = ByteBuffer.allocate(length);
    try {
      while (bytes.hasRemaining()) {
        if (segment.channel().read(bytes, position + bytes.position()) < 0) {
          break;
        }
      }
    } catch (IOException e) {
      throw StorageException.failed("read at position " + position, segment.path(), e);
    }
    return bytes.flip();
  }
}
