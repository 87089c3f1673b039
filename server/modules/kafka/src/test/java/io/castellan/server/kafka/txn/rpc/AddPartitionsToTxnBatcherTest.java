package io.castellan.server.kafka.txn.rpc;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.txn.core.TxnProducer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;
import org.junit.jupiter.api.Test;

class AddPartitionsToTxnBatcherTest {
  private final List<String> sentBatches = new ArrayList<>();
  private final ArrayDeque<Consumer<Function<TopicPartition, ErrorCode>>> inFlightCallbacks =
      new ArrayDeque<>();
  private final List<String> results = new ArrayList<>();
  private final AddPartitionsToTxnBatcher batcher =
      new AddPartitionsToTxnBatcher((key, partitions, callback) -> {
        sentBatches.add(key.producer().transactionalId() + partitions);
        inFlightCallbacks.add(callback);
      });

  private void submit(String id, int partition) {
    batcher.submit(
        new AddPartitionsToTxnBatcher.BatchKey(new TxnProducer(id, 1, (short) 0), true),
        new TopicPartition("t", partition),
        error -> results.add(partition + " " + error));
  }

  private void completeOldest() {
    inFlightCallbacks
        .remove()
        .accept(
            partition -> partition.partition() == 2 ? ErrorCode.PRODUCER_FENCED : ErrorCode.NONE);
  }

  @Test
  void batchesRequestsThatArriveWhileOneIsInFlight() {
    submit("x", 0);
    submit("x", 1);
    submit("x", 2);
    submit("y", 3);
    assertEquals(List.of("x[t-0]", "y[t-3]"), sentBatches);

    completeOldest();
    assertEquals(List.of("0 NONE"), results);
    assertEquals(List.of("x[t-0]", "y[t-3]", "x[t-1, t-2]"), sentBatches);

    completeOldest();
    completeOldest();
    assertEquals(List.of("0 NONE", "3 NONE", "1 NONE", "2 PRODUCER_FENCED"), results);

    submit("x", 4);
    assertEquals(
        "x[t-4]", sentBatches.get(3), "a request is sent immediately when none is in flight");
  }
}
