package io.castellan.server.kafka.log;

import io.castellan.kafka.protocol.record.InvalidRecordException;
import io.castellan.kafka.protocol.record.RecordBatch;
import io.castellan.server.storage.StorageException;
import io.netty.buffer.ByteBuf;
import java.io.EOFException;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * A run of batches in a segment's file, to be sent from there without copying. It holds the
 * segment, so that its file stays open: {@link #release} it exactly once, when the last byte is on
 * its way, from any thread.
 */
public final class LogSlice {
  private final LogView view;
  private final Segment segment;
  private final int position;
  private final int size;

  /** A slice of a segment that has been retained for it. */
  LogSlice(LogView view, Segment segment, int position, int size) {
    this.view = view;
    this.segment = segment;
    this.position = position;
    this.size = size;
  }

  /** What it was found in. */
  LogView view() {
    return view;
  }

  /** The file; for reading at positions and for sendfile only. */
  public FileChannel channel() {
    return segment.channel();
  }

  /** The file's name, for messages. */
  public Path path() {
    return segment.path();
  }

  /** Where the slice begins in the file. */
  public long position() {
    return position;
  }

  /** How many bytes it has; the last batch may be cut short by them, which receivers expect. */
  public int sizeInBytes() {
    return size;
  }

  /** Whether a reader may go on in another segment after this one's. */
  public boolean isBeforeSegmentOf(Isolation isolation) {
    return view.isBeforeSegmentOf(view.limit(isolation), segment.baseOffset());
  }

  /**
   * Whether it can be sent at once, as far as is known: else it may lie on a disk only, and is to
   * be {@linkplain #bring brought} first, by a thread that can wait.
   */
  public boolean isAtHand() {
    return segment.warmth().has(position, size, segment.sizeInBytes());
  }

  /** Whether it has been written a moment ago, so that its reader keeps up with the log. */
  public boolean isJustWritten() {
    return segment.warmth().isJustWritten(position, segment.sizeInBytes());
  }

  /**
   * Brings the bytes into the system's memory; may wait for a disk.
   *
   * @return true if they were there, and what follows them seems to be; false for a backfill
   */
  public boolean bring() {
    return segment.warmth().bring(path(), channel(), position, size, segment.sizeInBytes());
  }

  /**
   * Brings as many bytes again into memory, those that follow it in its segment; may wait for a
   * disk.
   */
  public void readAhead() throws IOException {
    int end = position + size;
    Warmth.readAhead(channel(), end, Math.min(size, segment.sizeInBytes() - end));
  }

  /**
   * Reads some of its bytes.
   *
   * @param from where they begin in the slice
   * @throws IOException if they cannot be read, or the file ends before them
   */
  public void readInto(ByteBuf buffer, int from, int bytes) throws IOException {
    for (int done = 0; done < bytes; ) {
      int step = buffer.writeBytes(channel(), (long) position + from + done, bytes - done);
      if (step < 0) {
        throw new EOFException("the file ends early");
      }
      done += step;
    }
  }

  /** The segment's first offset, which names its file. */
  public long segmentBaseOffset() {
    return segment.baseOffset();
  }

  /**
   * The batches that it holds completely, by their headers.
   *
   * @param untilOffset where to stop: batches from there on are not listed
   */
  public List<SlicedBatch> batches(long untilOffset) {
    List<SlicedBatch> batches = new ArrayList<>();
    BatchCursor cursor = BatchCursor.ofThread().over(path(), channel(), position, position + size);
    try {
      while (cursor.next() && (batches.isEmpty() || cursor.baseOffset() < untilOffset)) {
        boolean old = cursor.magic() < RecordBatch.MAGIC;
        batches.add(
            new SlicedBatch(
                cursor.baseOffset(),
                cursor.lastOffset(),
                cursor.position() - position,
                cursor.sizeInBytes(),
                !old && cursor.batch().isControl(),
                !old && cursor.batch().isTransactional()
                    ? cursor.batch().producerId()
                    : RecordBatch.NO_PRODUCER_ID));
      }
    } catch (InvalidRecordException e) {
      throw StorageException.corrupt(path(), String.valueOf(e.getMessage()));
    }
    return batches;
  }

  /** A part of it, which takes its place: this one must not be released any more. */
  public LogSlice part(int from, int partBytes) {
    return new LogSlice(view, segment, position + from, partBytes);
  }

  /** A part of it beside it: both must be released. */
  public LogSlice retainedPart(int from, int partBytes) {
    if (!segment.retain()) {
      throw new IllegalStateException("slice used after its release: " + this);
    }
    return part(from, partBytes);
  }

  /** Lets go of the segment. */
  public void release() {
    segment.release();
  }

  @Override
  public String toString() {
    return path() + " from " + position + ", " + size + " bytes";
  }
}
