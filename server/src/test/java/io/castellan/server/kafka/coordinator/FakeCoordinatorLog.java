package io.castellan.server.kafka.coordinator;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.record.InvalidRecordException;
import io.castellan.kafka.protocol.record.Records;
import io.castellan.server.kafka.log.FetchIsolation;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** An in-memory coordinator log that tests write directly. Reads return one batch at a time. */
final class FakeCoordinatorLog implements CoordinatorLog {
  final ByteBuf content = Unpooled.buffer();
  final List<BiConsumer<ErrorCode, Long>> appends = new ArrayList<>();
  final List<Consumer<ErrorCode>> replicationWaiters = new ArrayList<>();
  ErrorCode readError = ErrorCode.NONE;
  Uuid topicId = new Uuid(1, 2);
  int leaderEpoch;

  /** The start offset of the last read. */
  long readFrom = -1;

  /**
   * The last stable offset, at which read_committed reads stop; {@link Long#MAX_VALUE} lets them
   * read to the log end.
   */
  long stableOffset = Long.MAX_VALUE;

  @Override
  public void append(
      int partition, int leaderEpoch, ByteBuf batch, BiConsumer<ErrorCode, Long> whenCommitted) {
    batch.release();
    appends.add(whenCommitted);
  }

  /**
   * Passes the batches from {@code fromOffset} on to the sink. In this fake log, a batch's offset
   * is simply its index, however many records it has.
   */
  @Override
  public ErrorCode read(int partition, long fromOffset, FetchIsolation until, BatchSink sink) {
    readFrom = fromOffset;
    try {
      Records records = new Records().wrap(content.slice());
      for (long offset = 0; records.next(); offset++) {
        boolean open = until == FetchIsolation.TXN_COMMITTED && offset >= stableOffset;
        if (offset >= fromOffset && !open) {
          sink.onBatches(content.slice(records.position(), records.sizeInBytes()), offset + 1);
        }
      }
      return readError;
    } catch (InvalidRecordException corrupt) {
      return ErrorCode.KAFKA_STORAGE_ERROR;
    }
  }

  @Override
  public void awaitReplication(int partition, Consumer<ErrorCode> onReplicated) {
    replicationWaiters.add(onReplicated);
  }

  @Override
  public @Nullable CoordinatorLogOffsetAndEpoch prefix(int partition, long offset) {
    return new CoordinatorLogOffsetAndEpoch(topicId, 0, leaderEpoch, offset);
  }

  @Override
  public byte[] batchHeader(int partition, long offset) {
    return new byte[0];
  }
}
