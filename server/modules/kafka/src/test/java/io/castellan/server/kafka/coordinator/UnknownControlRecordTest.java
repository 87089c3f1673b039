package io.castellan.server.kafka.coordinator;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.kafka.protocol.record.RecordBatchBuilder;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class UnknownControlRecordTest {
  @Test
  void unknownControlRecordDoesNotAbortTransaction() throws Exception {
    ByteBuf log = Unpooled.buffer();
    batch(log, 0).append(0, new byte[] {1}, new byte[] {2}).finish();
    batch(log, 1).control().append(0, new byte[] {0, 0, 0, 99}, new byte[6]).finish();
    batch(log, 2).control().append(0, new byte[] {0, 0, 0, 1}, new byte[6]).finish();
    List<Long> replayed = new ArrayList<>();

    new CoordinatorLoader((offset, key, value, timestampMs) -> replayed.add(offset)).onBatches(log);

    assertEquals(List.of(0L), replayed);
  }

  private static RecordBatchBuilder batch(ByteBuf log, long offset) {
    return new RecordBatchBuilder(log).baseOffset(offset).producer(5, (short) 0, 0, true);
  }
}
