package io.castellan.server.kafka.raft;

import io.castellan.kafka.protocol.record.InvalidRecordException;
import io.castellan.kafka.protocol.record.RecordBatch;
import io.castellan.server.storage.PositionalFileReader;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/** Reads the batches of a snapshot or segment file in order, and verifies their checksums. */
final class BatchFileReader implements AutoCloseable {
  private static final int CHUNK_BYTES = 256 << 10;

  /** Far above any real batch, and low enough that a damaged length cannot exhaust the heap. */
  private static final int MAX_BATCH_BYTES = 4 * RaftClient.MAX_BATCH_BYTES;

  private final PositionalFileReader file;
  private final long size;
  private ByteBuf chunk = Unpooled.EMPTY_BUFFER;
  private long chunkPosition;
  private long position;

  BatchFileReader(Path path) {
    file = PositionalFileReader.open(path);
    size = file.size();
  }

  /** Returns the position of the next batch, which is the invalid one after a failure. */
  long position() {
    return position;
  }

  /**
   * Returns the next batch, or null at the end of the file.
   *
   * @throws InvalidRecordException if the batch is incomplete or fails its checksum
   */
  @Nullable RecordBatch next() throws InvalidRecordException {
    if (position == size) {
      return null;
    }
    RecordBatch batch = batchAt(position);
    position += batch.sizeInBytes();
    return batch;
  }

  /**
   * Returns whether an intact batch follows the invalid one, which a torn write rules out.
   *
   * @param offset the offset at which the invalid batch should start
   */
  boolean hasLaterBatch(long offset) {
    for (long at = position + 1; at + RecordBatch.HEADER_SIZE <= size; at++) {
      try {
        RecordBatch header = load(at, RecordBatch.HEADER_SIZE);
        if (header.magic() == RecordBatch.MAGIC
            && header.baseOffset() >= offset
            && header.baseOffset() - offset <= at - position) {
          batchAt(at);
          return true;
        }
      } catch (InvalidRecordException e) {
        // It only looked like a batch.
      }
    }
    return false;
  }

  private RecordBatch batchAt(long at) throws InvalidRecordException {
    int bytes = load(at, RecordBatch.HEADER_SIZE).sizeInBytes();
    if (bytes < RecordBatch.HEADER_SIZE || bytes > MAX_BATCH_BYTES) {
      throw invalid(at, "a batch has the impossible size " + bytes);
    }
    RecordBatch batch = load(at, bytes);
    if (batch.magic() != RecordBatch.MAGIC) {
      throw invalid(at, "a batch has the format " + batch.magic());
    }
    batch.ensureValid();
    return batch;
  }

  private RecordBatch load(long at, int bytes) throws InvalidRecordException {
    if (at + bytes > size) {
      throw invalid(at, "the file ends inside a batch");
    }
    if (at < chunkPosition || at + bytes > chunkPosition + chunk.capacity()) {
      ByteBuffer read =
          ByteBuffer.allocate((int) Math.min(size - at, Math.max(bytes, CHUNK_BYTES)));
      file.readFully(read, at);
      chunk = Unpooled.wrappedBuffer(read.array());
      chunkPosition = at;
    }
    return new RecordBatch().wrap(chunk, (int) (at - chunkPosition));
  }

  private static InvalidRecordException invalid(long at, String problem) {
    return new InvalidRecordException(InvalidRecordException.Kind.CORRUPT, at, problem);
  }

  @Override
  public void close() {
    file.close();
  }
}
