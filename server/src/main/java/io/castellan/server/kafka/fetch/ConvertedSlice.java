package io.castellan.server.kafka.fetch;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.record.DownConverter;
import io.castellan.kafka.protocol.record.InvalidRecordException;
import io.castellan.kafka.protocol.schema.RecordsPayload;
import io.castellan.kafka.protocol.schema.RecordsStream;
import io.castellan.server.kafka.log.LogSlice;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A log slice that is down-converted to an older message format while it is sent, a few batches at
 * a time, on an executor that may block on disk.
 *
 * <p>A small slice is converted as a single chunk of known size and is not streamed. Otherwise the
 * response declares its size up front: the slice's size or the first chunk's size, whichever is
 * larger. Converted batches that would exceed that size are left for the next request, and any
 * shortfall is padded with an entry whose length field exceeds the remaining bytes.
 *
 * <p>Any number of these may be queued for clients that do not read. No read or decompression
 * buffer is therefore kept between chunks, and the first chunk is kept only within a process-wide
 * budget; otherwise it is converted again when it is sent.
 *
 * <p>Chunks are produced one at a time, though not always by the same thread.
 */
public final class ConvertedSlice implements RecordsPayload, RecordsStream {
  private static final Logger log = LoggerFactory.getLogger(ConvertedSlice.class);

  /** Approximate number of bytes converted at a time. */
  static final int PART_BYTES = 32 * 1024;

  /** Remaining memory budget for buffered first chunks, shared by the whole process. */
  private static final AtomicLong roomBytes = new AtomicLong(16 << 20);

  private static final long NO_OFFSET = -1;
  private static final int SMALLEST_CLAIM = 61;

  /**
   * Parameters of a down-conversion.
   *
   * @param magic the newest message format that the consumer supports, 0 or 1
   * @param fetchOffset the requested offset
   * @param maxBytes the maximum response size for the partition
   * @param hardLimit whether {@code maxBytes} also truncates the first message (Fetch before v3)
   * @param maxRecordBytes the largest decompressed record to hold in memory
   */
  public record Terms(
      int magic, long fetchOffset, int maxBytes, boolean hardLimit, int maxRecordBytes) {}

  /**
   * The result of starting a down-conversion.
   *
   * @param error {@code NONE}, or the reason that the first batch cannot be converted
   * @param records the converted records; null on error or if the slice has nothing for this
   *     consumer
   * @param nextOffset the offset after the last batch examined
   */
  public record Begun(ErrorCode error, @Nullable ConvertedSlice records, long nextOffset) {}

  private final LogSlice slice;
  private final Terms terms;
  private final Executor executor;
  private @Nullable ByteBuf waiting;
  private int roomTakenBytes;
  private int position;
  private int size;
  private int produced;
  private long nextOffset;
  private boolean ended;
  private boolean filling;

  private ConvertedSlice(LogSlice slice, Terms terms, Executor executor) {
    this.slice = slice;
    this.terms = terms;
    this.executor = executor;
    this.nextOffset = terms.fetchOffset;
  }

  /**
   * Converts the first chunk of a slice. May block on disk.
   *
   * @param slice the slice to convert; the result takes ownership of it, or it is released
   * @param executor the executor that converts the remaining chunks
   */
  public static Begun begin(LogSlice slice, Terms terms, Executor executor) {
    ConvertedSlice converted = new ConvertedSlice(slice, terms, executor);
    boolean kept = false;
    try {
      ErrorCode error = converted.begin();
      kept = error == ErrorCode.NONE && converted.size > 0;
      return new Begun(error, kept ? converted : null, converted.nextOffset);
    } finally {
      if (!kept) {
        converted.release();
      }
    }
  }

  private ErrorCode begin() {
    ByteBuf first = ByteBufAllocator.DEFAULT.buffer(Math.min(slice.sizeInBytes(), PART_BYTES));
    waiting = first;
    SliceEntries entries = new SliceEntries(slice, 0);
    ErrorCode problem = convert(entries, first, terms.maxBytes);
    if (!first.isReadable()) {
      return problem;
    }
    ended = ended || !hasMore(entries);
    if (terms.hardLimit && first.readableBytes() > terms.maxBytes) {
      first.writerIndex(first.readerIndex() + terms.maxBytes);
      ended = true;
    }
    size =
        ended
            ? first.readableBytes()
            : Math.max(first.readableBytes(), Math.min(slice.sizeInBytes(), terms.maxBytes));
    produced = first.readableBytes();
    roomTakenBytes = first.capacity();
    if (roomBytes.addAndGet(-roomTakenBytes) < 0) {
      stopWaiting();
      first.release();
      position = 0;
      produced = 0;
      ended = false;
    }
    return ErrorCode.NONE;
  }

  /** Returns true if another entry follows. Otherwise the first chunk is the whole response. */
  private static boolean hasMore(SliceEntries entries) {
    try {
      return entries.next();
    } catch (InvalidRecordException damaged) {
      return false; // reported when a client fetches the corrupt batch itself
    }
  }

  /**
   * Converts entries into a buffer until it holds a full chunk or the next entry would exceed
   * {@code limit}. The first entry is always included, whatever its size.
   *
   * @return the error that stopped the conversion, or {@code NONE}
   */
  private ErrorCode convert(SliceEntries entries, ByteBuf into, int limit) {
    try (DownConverter converter =
        new DownConverter(terms.magic, terms.fetchOffset, terms.maxRecordBytes)) {
      while (into.readableBytes() < PART_BYTES && !ended) {
        if (!entries.next()) {
          ended = true;
          return ErrorCode.NONE;
        }
        position += entries.entry().sizeInBytes();
        int before = into.writerIndex();
        if (converter.convert(entries.entry(), into) == DownConverter.Outcome.UNKNOWN_CODEC) {
          ended = true;
          return ErrorCode.UNSUPPORTED_COMPRESSION_TYPE;
        }
        boolean first = produced == 0 && before == into.readerIndex();
        if (!first && into.readableBytes() > limit) {
          into.writerIndex(before);
          ended = true;
          return ErrorCode.NONE;
        }
        nextOffset = entries.entry().lastOffset() + 1;
      }
      return ErrorCode.NONE;
    } catch (InvalidRecordException e) {
      // The response ends before a corrupt batch. A fetch that starts at that batch gets the error.
      log.warn("Failed to down-convert a corrupt batch file={} reason={}", slice, e.getMessage());
      ended = true;
      return ErrorCode.CORRUPT_MESSAGE;
    }
  }

  @Override
  public int sizeInBytes() {
    return size;
  }

  @Override
  public Object transfer(int frameBytes) {
    ByteBuf first = waiting;
    if (first == null || first.readableBytes() < size || size > PART_BYTES) {
      return this; // a large chunk counts against the budget until it is sent
    }
    stopWaiting();
    release();
    return first;
  }

  @Override
  public void next(Consumer<@Nullable Object> onPart) {
    ByteBuf first = waiting;
    if (first != null) {
      stopWaiting();
      onPart.accept(first);
      return;
    }
    executor.execute(
        () -> {
          ByteBuf part = null;
          try {
            part = make();
          } catch (RuntimeException | OutOfMemoryError broken) {
            log.error("Down-conversion failed, closing the connection file={}", slice, broken);
          }
          onPart.accept(part);
        });
  }

  private ByteBuf make() {
    int left = size - produced;
    ByteBuf part = ByteBufAllocator.DEFAULT.buffer(Math.min(left, PART_BYTES));
    boolean made = false;
    try {
      if (!ended) {
        convert(new SliceEntries(slice, position), part, left);
        // the first message may be truncated
        part.writerIndex(Math.min(part.writerIndex(), left));
      }
      if (!part.isReadable()) {
        fill(part, left);
      }
      made = true;
    } finally {
      if (!made) {
        part.release();
      }
    }
    produced += part.readableBytes();
    return part;
  }

  /** Pads the response with a partial entry, as Apache Kafka does. */
  private void fill(ByteBuf part, int left) {
    if (!filling) {
      filling = true;
      ByteBuf head = ByteBufAllocator.DEFAULT.buffer(12);
      head.writeLong(NO_OFFSET).writeInt(Math.max(left + 1, SMALLEST_CLAIM));
      part.writeBytes(head, Math.min(left, head.readableBytes()));
      head.release();
    }
    part.writeZero(Math.min(left - part.readableBytes(), PART_BYTES));
  }

  @Override
  public void release() {
    if (waiting != null) {
      waiting.release();
      stopWaiting();
    }
    slice.release();
  }

  private void stopWaiting() {
    waiting = null;
    roomBytes.addAndGet(roomTakenBytes);
    roomTakenBytes = 0;
  }
}
