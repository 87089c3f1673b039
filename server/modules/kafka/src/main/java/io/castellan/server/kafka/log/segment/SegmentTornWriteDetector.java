package io.castellan.server.kafka.log.segment;

import io.castellan.kafka.protocol.record.InvalidRecordException;
import io.castellan.kafka.protocol.record.RecordBatch;
import io.castellan.server.storage.StorageException;
import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * Distinguishes a torn write at the end of a log from corruption in the middle, by searching for a
 * valid batch after it.
 */
public final class SegmentTornWriteDetector {
  private static final int CHUNK_BYTES = 1 << 20;

  private SegmentTornWriteDetector() {}

  /**
   * Searches every byte position after a corrupt batch for a batch of magic 2 with a plausible
   * length and offset and a valid CRC.
   *
   * @param from the position of the corrupt batch
   * @param offset the lowest valid offset at that position
   * @return the position of the valid batch, or -1 if there is none
   */
  public static long findValidBatchAfter(LogSegment segment, int from, long offset) {
    int size = segment.bytesOnDisk();
    ByteBuffer chunk = ByteBuffer.allocate(CHUNK_BYTES);
    for (int start = from + 1;
        size - start >= RecordBatch.HEADER_SIZE;
        start += CHUNK_BYTES - RecordBatch.HEADER_SIZE) {
      fill(segment, chunk.clear(), start, size);
      int candidates = chunk.limit() - RecordBatch.HEADER_SIZE;
      for (int i = 0; i <= candidates; i++) {
        if (looksLikeBatch(chunk, i, offset, size - start - i)
            && isValidBatch(segment, start + i, size)) {
          return (long) start + i;
        }
      }
    }
    return -1;
  }

  private static boolean looksLikeBatch(ByteBuffer chunk, int index, long offset, int remaining) {
    if (chunk.get(index + RecordBatch.MAGIC_OFFSET) != RecordBatch.MAGIC) {
      return false;
    }
    int length = chunk.getInt(index + 8);
    long baseOffset = chunk.getLong(index);
    return length >= RecordBatch.HEADER_SIZE - RecordBatch.LOG_OVERHEAD
        && length <= remaining - RecordBatch.LOG_OVERHEAD
        && baseOffset >= offset
        && baseOffset - offset <= Integer.MAX_VALUE;
  }

  private static boolean isValidBatch(LogSegment segment, int position, int size) {
    try {
      SegmentBatchHeaderCursor cursor = segment.cursor(position, size);
      if (!cursor.next()) {
        return false;
      }
      cursor.ensureValid();
      return true;
    } catch (InvalidRecordException e) {
      return false;
    }
  }

  private static void fill(LogSegment segment, ByteBuffer chunk, int from, int size) {
    chunk.limit(Math.min(CHUNK_BYTES, size - from));
    try {
      while (chunk.hasRemaining() && segment.channel().read(chunk, from + chunk.position()) >= 0) {
        // Keep reading until the chunk is full.
      }
    } catch (IOException e) {
      throw StorageException.failed("read at position " + from, segment.path(), e);
    }
    chunk.flip();
  }
}
