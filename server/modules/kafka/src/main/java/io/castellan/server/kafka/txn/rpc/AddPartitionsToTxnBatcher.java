package io.castellan.server.kafka.txn.rpc;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.txn.core.TxnProducer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Batches each producer's AddPartitionsToTxn requests, which verify or add partitions. While one
 * request is in flight, later ones wait and are then sent together. This reduces the number of
 * writes to the coordinator's log when a transaction adds many partitions. Thread-safe.
 */
final class AddPartitionsToTxnBatcher {

  /**
   * The key by which AddPartitionsToTxn requests are batched together.
   *
   * @param addsPartitions true to add the partitions, false to only verify them
   */
  record BatchKey(TxnProducer producer, boolean addsPartitions) {}

  /**
   * Sends a batch of partitions to the transaction coordinator in one AddPartitionsToTxn request.
   */
  interface Sender {
    /**
     * Sends one AddPartitionsToTxn request for the given partitions.
     *
     * @param callback called once, on any thread, with the error for each partition
     */
    void send(
        BatchKey key,
        List<TopicPartition> partitions,
        Consumer<Function<TopicPartition, ErrorCode>> callback);
  }

  private record PendingRequest(TopicPartition partition, Consumer<ErrorCode> callback) {}

  private final Sender sender;

  /**
   * The queued AddPartitionsToTxn requests of each producer, with separate queues for adding and
   * for verifying partitions. An empty list means that one request is in flight and none is queued.
   */
  private final Map<BatchKey, List<PendingRequest>> waiting = new ConcurrentHashMap<>();

  AddPartitionsToTxnBatcher(Sender sender) {
    this.sender = sender;
  }

  /**
   * Submits an AddPartitionsToTxn request for one partition, which may be batched with others.
   *
   * @param callback receives the partition's error code, on any thread
   */
  void submit(BatchKey key, TopicPartition partition, Consumer<ErrorCode> callback) {
    PendingRequest request = new PendingRequest(partition, callback);
    AtomicBoolean isFirst = new AtomicBoolean();
    waiting.compute(
        key,
        (same, queued) -> {
          if (queued == null) {
            isFirst.set(true);
            return new ArrayList<>();
          }
          queued.add(request);
          return queued;
        });
    if (isFirst.get()) {
      submit(key, List.of(request));
    }
  }

  private void submit(BatchKey key, List<PendingRequest> requests) {
    sender.send(
        key,
        requests.stream().map(PendingRequest::partition).toList(),
        results -> {
          requests.forEach(request -> request.callback.accept(results.apply(request.partition)));
          sendNext(key);
        });
  }

  private void sendNext(BatchKey key) {
    List<PendingRequest> next = new ArrayList<>();
    waiting.computeIfPresent(
        key,
        (same, requests) -> {
          next.addAll(requests);
          requests.clear();
          return next.isEmpty() ? null : requests;
        });
    if (!next.isEmpty()) {
      submit(key, next);
    }
  }
}
