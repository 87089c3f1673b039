package io.castellan.server.kafka.handler.fetch;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.record.DownConverter;
import io.castellan.kafka.protocol.record.InvalidRecordException;
import io.castellan.kafka.protocol.schema.RecordsPayload;
import io.castellan.kafka.protocol.schema.RecordsStream;
import io.castellan.server.kafka.log.LogSegmentSlice;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A log slice that is down-converted to an older message format while it is sent. It is converted
 * in chunks of a few batches, on an executor that may block on disk. Chunks are produced one at a
 * time, though not always by the same thread.
 *
 * <p>A small slice is converted as a single chunk, whose size is known. For a larger slice, the
 * response must declare a size before the conversion ends. It declares the larger of the slice's
 * size and the first chunk's size. Converted batches that do not fit are left for the next request.
 * Unused space is padded with an incomplete message.
 *
 * <p>Many such responses may be queued for clients that are not reading, so each must use little
 * memory. No read or decompression buffer is kept between chunks. The first chunk is kept only if a
 * process-wide memory limit allows it, and is otherwise converted again when it is sent.
 */
public final class DownConvertedLogSlice implements RecordsPayload, RecordsStream {
  private static final Logger log = LoggerFactory.getLogger(DownConvertedLogSlice.class);

  /** Approximate number of bytes converted at a time. */
  static final int CHUNK_BYTES = 32 * 1024;

  /**
   * The remaining bytes of the process-wide memory budget for down-converted chunks. A response
   * holds its first chunk in this memory until it is sent.
   */
  private static final AtomicLong bufferBudgetBytes = new AtomicLong(16 << 20);

  private static final long NO_OFFSET = -1;
  private static final int MIN_PADDING_ENTRY_BYTES = 61;

  /**
   * Parameters of a down-conversion.
   *
   * @param magic the newest message format that the consumer supports, 0 or 1
   * @param fetchOffset the requested offset
   * @param maxBytes the maximum response size for the partition
   * @param hardLimit whether {@code maxBytes} also truncates the first message (Fetch before v3)
   * @param maxRecordBytes the largest decompressed record to hold in memory
   */
  public record Params(
      int magic, long fetchOffset, int maxBytes, boolean hardLimit, int maxRecordBytes) {}

  /**
   * The result of starting a down-conversion.
   *
   * @param error {@code NONE}, or the reason that the first batch cannot be converted
   * @param records the converted records; null on error or if the slice has nothing for this
   *     consumer
   * @param nextOffset the offset after the last batch examined
   */
  public record StartResult(
      ErrorCode error, @Nullable DownConvertedLogSlice records, long nextOffset) {}

  private final LogSegmentSlice slice;
  private final Params params;
  private final Executor executor;
  private final LongConsumer onRecords;
  private @Nullable ByteBuf firstChunk;
  private int reservedBytes;
  private int position;
  private int size;
  private int producedBytes;
  private long nextOffset;
  private boolean finished;
  private boolean paddingStarted;

  private DownConvertedLogSlice(
      LogSegmentSlice slice, Params params, Executor executor, LongConsumer onRecords) {
    this.onRecords = onRecords;
    this.slice = slice;
    this.params = params;
    this.executor = executor;
    this.nextOffset = params.fetchOffset;
  }

  /**
   * Down-converts the first chunk of a log slice. May block on disk.
   *
   * @param slice the slice to convert, which the caller must not release; it is either handed to
   *     the result or released here
   * @param executor the executor that converts the remaining chunks
   * @param onRecords receives the number of offsets in each batch that is converted
   */
  public static StartResult start(
      LogSegmentSlice slice, Params params, Executor executor, LongConsumer onRecords) {
    DownConvertedLogSlice converted = new DownConvertedLogSlice(slice, params, executor, onRecords);
    boolean kept = false;
    try {
      ErrorCode error = converted.start();
      kept = error == ErrorCode.NONE && converted.size > 0;
      return new StartResult(error, kept ? converted : null, converted.nextOffset);
    } finally {
      if (!kept) {
        converted.release();
      }
    }
  }

  private ErrorCode start() {
    ByteBuf first = ByteBufAllocator.DEFAULT.buffer(Math.min(slice.sizeInBytes(), CHUNK_BYTES));
    firstChunk = first;
    LogSliceBatchReader entries = new LogSliceBatchReader(slice, 0);
    ErrorCode error = convert(entries, first, params.maxBytes);
    if (!first.isReadable()) {
      return error;
    }
    finished = finished || !hasMore(entries);
    if (params.hardLimit && first.readableBytes() > params.maxBytes) {
      first.writerIndex(first.readerIndex() + params.maxBytes);
      finished = true;
    }
    size =
        finished
            ? first.readableBytes()
            : Math.max(first.readableBytes(), Math.min(slice.sizeInBytes(), params.maxBytes));
    producedBytes = first.readableBytes();
    reservedBytes = first.capacity();
    if (bufferBudgetBytes.addAndGet(-reservedBytes) < 0) {
      clearFirstChunk();
      first.release();
      position = 0;
      producedBytes = 0;
      finished = false;
    }
    return ErrorCode.NONE;
  }

  /**
   * Advances to the next record batch in the log slice and returns whether there is one left to
   * down-convert.
   */
  private static boolean hasMore(LogSliceBatchReader entries) {
    try {
      return entries.next();
    } catch (InvalidRecordException e) {
      // Stop before the corrupt batch. The error is reported when a client fetches from that
      // batch's offset.
      return false;
    }
  }

  /**
   * Down-converts record batches into the buffer. Stops when the buffer holds a full chunk or the
   * next batch would exceed {@code limit}. The first batch is always included, whatever its size.
   *
   * @return the error that stopped the conversion, or {@code NONE}
   */
  private ErrorCode convert(LogSliceBatchReader entries, ByteBuf out, int limit) {
    try (DownConverter converter =
        new DownConverter(params.magic, params.fetchOffset, params.maxRecordBytes)) {
      while (out.readableBytes() < CHUNK_BYTES && !finished) {
        if (!entries.next()) {
          finished = true;
          return ErrorCode.NONE;
        }
        position += entries.entry().sizeInBytes();
        int before = out.writerIndex();
        if (converter.convert(entries.entry(), out) == DownConverter.Outcome.UNKNOWN_CODEC) {
          finished = true;
          return ErrorCode.UNSUPPORTED_COMPRESSION_TYPE;
        }
        boolean first = producedBytes == 0 && before == out.readerIndex();
        if (!first && out.readableBytes() > limit) {
          out.writerIndex(before);
          finished = true;
          return ErrorCode.NONE;
        }
        onRecords.accept(Math.max(0, entries.entry().lastOffset() + 1 - nextOffset));
        nextOffset = entries.entry().lastOffset() + 1;
      }
      return ErrorCode.NONE;
    } catch (InvalidRecordException e) {
      // The response ends before a corrupt batch. A fetch that starts at that batch gets the error.
      log.warn(
          "Cannot down-convert a corrupt record batch for an old consumer; fetches at that batch"
              + " get CORRUPT_MESSAGE segment=[{}] reason={}",
          slice,
          e.getMessage());
      finished = true;
      return ErrorCode.CORRUPT_MESSAGE;
    }
  }

  @Override
  public int sizeInBytes() {
    return size;
  }

  @Override
  public Object transfer(int frameBytes) {
    ByteBuf first = firstChunk;
    if (first == null || first.readableBytes() < size || size > CHUNK_BYTES) {
      // Stream the records chunk by chunk, because they are too large for one buffer or are not
      // fully converted yet. A chunk that is already converted counts against the down-conversion
      // memory limit until it is sent.
      return this;
    }
    clearFirstChunk();
    release();
    return first;
  }

  @Override
  public void next(Consumer<@Nullable Object> onChunk) {
    ByteBuf first = firstChunk;
    if (first != null) {
      clearFirstChunk();
      onChunk.accept(first);
      return;
    }
    executor.execute(() -> {
      ByteBuf chunk = null;
      try {
        chunk = nextChunk();
      } catch (RuntimeException | OutOfMemoryError e) {
        log.error(
            "Failed to down-convert records for an old consumer; closing the connection"
                + " segment=[{}]",
            slice,
            e);
      }
      onChunk.accept(chunk);
    });
  }

  private ByteBuf nextChunk() {
    int remaining = size - producedBytes;
    ByteBuf chunk = ByteBufAllocator.DEFAULT.buffer(Math.min(remaining, CHUNK_BYTES));
    boolean succeeded = false;
    try {
      if (!finished) {
        convert(new LogSliceBatchReader(slice, position), chunk, remaining);
        // The response declared its size before down-conversion. If the first converted message
        // alone exceeds that size, truncate the message.
        chunk.writerIndex(Math.min(chunk.writerIndex(), remaining));
      }
      if (!chunk.isReadable()) {
        pad(chunk, remaining);
      }
      succeeded = true;
    } finally {
      if (!succeeded) {
        chunk.release();
      }
    }
    producedBytes += chunk.readableBytes();
    return chunk;
  }

  /**
   * Fills the rest of the announced response size with an incomplete message, which clients ignore.
   * Apache Kafka pads responses the same way.
   */
  private void pad(ByteBuf chunk, int remaining) {
    if (!paddingStarted) {
      paddingStarted = true;
      ByteBuf header = ByteBufAllocator.DEFAULT.buffer(12);
      header.writeLong(NO_OFFSET).writeInt(Math.max(remaining + 1, MIN_PADDING_ENTRY_BYTES));
      chunk.writeBytes(header, Math.min(remaining, header.readableBytes()));
      header.release();
    }
    chunk.writeZero(Math.min(remaining - chunk.readableBytes(), CHUNK_BYTES));
  }

  @Override
  public void release() {
    if (firstChunk != null) {
      firstChunk.release();
      clearFirstChunk();
    }
    slice.release();
  }

  private void clearFirstChunk() {
    firstChunk = null;
    bufferBudgetBytes.addAndGet(reservedBytes);
    reservedBytes = 0;
  }
}
