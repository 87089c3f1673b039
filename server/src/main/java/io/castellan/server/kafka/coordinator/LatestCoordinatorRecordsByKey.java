package io.castellan.server.kafka.coordinator;

import io.castellan.kafka.protocol.Bytes;
import io.castellan.server.kafka.log.FetchIsolation;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CancellationException;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The latest record of every key, excluding deleted keys. Serialized as blocks of a few thousand
 * records:
 *
 * <pre>
 * keyLength int32 | valueLength int32 | timestamp int64 | key | value
 * </pre>
 *
 * <p>Not thread-safe.
 */
final class LatestCoordinatorRecordsByKey implements CoordinatorRecordReplayListener {
  /**
   * The target size of a block of serialized checkpoint records. A block exceeds it by at most one
   * record.
   */
  private static final int BLOCK_BYTES = 128 * 1024;

  /** The estimated heap overhead per record. */
  private static final int OVERHEAD_BYTES = 140;

  private final Map<Bytes, Value> values = new HashMap<>();
  private final long maxBytes;
  private final BooleanSupplier isCancelled;
  private long sizeInBytes;

  /**
   * The result of reading a log.
   *
   * @param offset the offset below which all records were collected
   * @param recordCount the number of records read
   * @param hasOffsetGap see {@link CoordinatorLoader#hasOffsetGap}
   */
  record ReadProgress(long offset, long recordCount, boolean hasOffsetGap) {}

  private record Value(long timestampMs, Bytes bytes) {}

  /**
   * Creates an empty map of the latest record of each key.
   *
   * @param maxBytes the approximate heap limit; exceeding it throws a {@link CancellationException}
   * @param isCancelled checked for every record; if it returns true, a {@link
   *     CancellationException} is thrown
   */
  LatestCoordinatorRecordsByKey(long maxBytes, BooleanSupplier isCancelled) {
    this.maxBytes = maxBytes;
    this.isCancelled = isCancelled;
  }

  /**
   * Reads a coordinator log up to its first open transaction and collects the latest record of each
   * key. Some records beyond the returned offset may be collected too, and a later call that starts
   * at that offset reads them again.
   */
  ReadProgress readLog(CoordinatorLog log, int partition, long from) {
    CoordinatorLoader loader = new CoordinatorLoader(this, from);
    long[] completeUpTo = {from};
    // Ignore the result of the log read. Even if it fails partway, the records read until then are
    // valid.
    log.read(
        partition,
        from,
        FetchIsolation.TXN_COMMITTED,
        (batches, nextOffset) -> {
          loader.onBatches(batches, nextOffset);
          if (batches.isReadable() && !loader.isInTransaction()) {
            completeUpTo[0] = nextOffset;
          }
        });
    return new ReadProgress(completeUpTo[0], loader.recordCount(), loader.hasOffsetGap());
  }

  /** Returns the number of distinct record keys that currently have a value. */
  int count() {
    return values.size();
  }

  @Override
  public void replay(long offset, ByteBuffer key, @Nullable ByteBuffer value, long timestampMs) {
    if (isCancelled.getAsBoolean()) {
      throw new CancellationException("the checkpoint store is closing");
    }
    Bytes recordKey = Bytes.copyOf(key);
    Value previous =
        value == null
            ? values.remove(recordKey)
            : values.put(recordKey, new Value(timestampMs, Bytes.copyOf(value)));
    if (previous != null) {
      sizeInBytes -= sizeOf(recordKey, previous.bytes.size());
    }
    if (value != null) {
      sizeInBytes += sizeOf(recordKey, value.remaining());
    }
    if (sizeInBytes > maxBytes) {
      throw new CancellationException(
          "the latest records exceed the limit of " + maxBytes + " bytes");
    }
  }

  private static long sizeOf(Bytes key, int valueBytes) {
    return (long) key.size() + valueBytes + OVERHEAD_BYTES;
  }

  /**
   * Serializes the records into blocks of about {@link #BLOCK_BYTES} and passes each block to the
   * sink.
   */
  void forEachBlock(Consumer<byte[]> sink) {
    ByteBuf block = Unpooled.buffer(BLOCK_BYTES);
    values.forEach(
        (key, value) -> {
          block.writeInt(key.size()).writeInt(value.bytes.size()).writeLong(value.timestampMs);
          key.writeTo(block);
          value.bytes.writeTo(block);
          if (block.readableBytes() >= BLOCK_BYTES) {
            sink.accept(ByteBufUtil.getBytes(block));
            block.clear();
          }
        });
    if (block.isReadable()) {
      sink.accept(ByteBufUtil.getBytes(block));
    }
  }

  /**
   * Replays the records of a serialized block.
   *
   * @throws IndexOutOfBoundsException or another runtime exception if the block is corrupt
   */
  static void read(byte[] block, CoordinatorRecordReplayListener sink) {
    ByteBuffer in = ByteBuffer.wrap(block);
    while (in.hasRemaining()) {
      int keyBytes = in.getInt();
      int valueBytes = in.getInt();
      long timestampMs = in.getLong();
      int at = in.position();
      ByteBuffer key = in.slice(at, keyBytes);
      ByteBuffer value = in.slice(at + keyBytes, valueBytes);
      in.position(at + keyBytes + valueBytes);
      sink.replay(NO_OFFSET, key, value, timestampMs);
    }
  }
}
