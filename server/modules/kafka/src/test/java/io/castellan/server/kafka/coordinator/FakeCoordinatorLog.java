package io.castellan.server.kafka.coordinator;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.record.InvalidRecordException;
import io.castellan.kafka.protocol.record.Records;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/** An in-memory coordinator log that tests write directly. Reads return one batch at a time. */
final class FakeCoordinatorLog implements CoordinatorLog {
  final ByteBuf content = Unpooled.buffer();
  final List<BiConsumer<ErrorCode, Long>> appends = new ArrayList<>();
  final List<Consumer<ErrorCode>> replicationWaiters = new ArrayList<>();
  ErrorCode readError = ErrorCode.NONE;

  @Override
  public void append(
      int partition, int leaderEpoch, ByteBuf batch, BiConsumer<ErrorCode, Long> whenCommitted) {
    batch.release();
    appends.add(whenCommitted);
  }

  @Override
  public ErrorCode read(int partition, BatchSink sink) {
    try {
      Records records = new Records().wrap(content.slice());
      while (records.next()) {
        sink.onBatches(content.slice(records.position(), records.sizeInBytes()));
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
}
