package io.castellan.server.kafka.txn.rpc;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.AddPartitionsToTxn;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.interbroker.ApiVersionNegotiator;
import io.castellan.server.kafka.interbroker.InterBrokerCallback;
import io.castellan.server.kafka.interbroker.InterBrokerClient;
import io.castellan.server.kafka.txn.core.TxnProducer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Sends AddPartitionsToTxn requests to the transaction coordinator on one other broker. One request
 * is in flight at a time, and those that arrive in the meantime are batched into the next. Owned by
 * the link's event loop.
 */
public final class AddPartitionsToTxnChannel {
  private static final int MAX_TRANSACTIONS = 500;

  /** The version that has an error code for a partition that is not in the transaction. */
  private static final int MAX_VERSION = 5;

  /**
   * The first version that supports verification. With older brokers verification is skipped, as in
   * Apache Kafka.
   */
  private static final int MIN_VERIFY_VERSION = 4;

  private final InterBrokerClient link;
  private final Executor loop;
  private final ApiVersionNegotiator apiVersion;
  private final ArrayDeque<PendingRequest> waiting = new ArrayDeque<>();
  private boolean requestInFlight;

  private record PendingRequest(
      AddPartitionsBatcher.BatchKey key,
      List<TopicPartition> partitions,
      Consumer<Function<TopicPartition, ErrorCode>> callback) {}

  /**
   * Creates a channel.
   *
   * @param loop the link's event loop
   */
  public AddPartitionsToTxnChannel(InterBrokerClient link, Executor loop) {
    this.link = link;
    this.loop = loop;
    this.apiVersion = new ApiVersionNegotiator(link, ApiKey.ADD_PARTITIONS_TO_TXN, MAX_VERSION);
  }

  /** Queues a request. Thread-safe. */
  void submit(
      AddPartitionsBatcher.BatchKey key,
      List<TopicPartition> partitions,
      Consumer<Function<TopicPartition, ErrorCode>> callback) {
    loop.execute(
        () -> {
          waiting.add(new PendingRequest(key, partitions, callback));
          sendNext();
        });
  }

  private void sendNext() {
    if (requestInFlight || waiting.isEmpty()) {
      return;
    }
    requestInFlight = true;
    apiVersion.negotiate(
        version -> {
          if (version < MIN_VERIFY_VERSION) {
            completeAll(
                pending ->
                    pending.key.addsPartitions() ? ErrorCode.UNSUPPORTED_VERSION : ErrorCode.NONE);
          } else {
            send(version);
          }
        },
        reason -> completeAll(pending -> ErrorCode.COORDINATOR_NOT_AVAILABLE));
  }

  private void completeAll(Function<PendingRequest, ErrorCode> outcome) {
    requestInFlight = false;
    List<PendingRequest> all = List.copyOf(waiting);
    waiting.clear();
    all.forEach(pending -> pending.callback.accept(partition -> outcome.apply(pending)));
  }

  private void send(int version) {
    // The response identifies transactions by transactional id, so send one entry per id.
    Map<String, PendingRequest> sent = new HashMap<>();
    List<AddPartitionsToTxn.Request.Transaction> request = new ArrayList<>();
    while (!waiting.isEmpty()
        && sent.size() < MAX_TRANSACTIONS
        && !sent.containsKey(waiting.element().key.producer().transactionalId())) {
      PendingRequest pending = waiting.remove();
      sent.put(pending.key.producer().transactionalId(), pending);
      request.add(encode(pending));
    }
    link.send(
        ApiKey.ADD_PARTITIONS_TO_TXN,
        version,
        new AddPartitionsToTxn.Request(request, "", 0, (short) 0, List.of()),
        AddPartitionsToTxn.Response.class,
        new InterBrokerCallback<AddPartitionsToTxn.Response>() {
          @Override
          public void onResponse(AddPartitionsToTxn.Response response) {
            for (AddPartitionsToTxn.Response.Result result : response.resultsByTransaction()) {
              PendingRequest pending = sent.remove(result.transactionalId());
              if (pending != null) {
                Map<TopicPartition, ErrorCode> errors = errorsOf(result);
                pending.callback.accept(
                    partition ->
                        errors.getOrDefault(partition, ErrorCode.COORDINATOR_NOT_AVAILABLE));
              }
            }
            finishRequest(sent);
          }

          @Override
          public void onFailure(String reason) {
            finishRequest(sent);
          }
        });
  }

  private void finishRequest(Map<String, PendingRequest> withoutResponse) {
    withoutResponse
        .values()
        .forEach(
            pending -> pending.callback.accept(partition -> ErrorCode.COORDINATOR_NOT_AVAILABLE));
    requestInFlight = false;
    sendNext();
  }

  private static AddPartitionsToTxn.Request.Transaction encode(PendingRequest pending) {
    TxnProducer producer = pending.key.producer();
    return new AddPartitionsToTxn.Request.Transaction(
        producer.transactionalId(),
        producer.producerId(),
        producer.epoch(),
        !pending.key.addsPartitions(),
        TopicPartition.byTopic(pending.partitions).entrySet().stream()
            .map(topic -> new AddPartitionsToTxn.Request.Topic(topic.getKey(), topic.getValue()))
            .toList());
  }

  private static Map<TopicPartition, ErrorCode> errorsOf(
      AddPartitionsToTxn.Response.Result result) {
    Map<TopicPartition, ErrorCode> errors = new HashMap<>();
    for (AddPartitionsToTxn.Response.TopicResult topic : result.topicResults()) {
      for (AddPartitionsToTxn.Response.PartitionResult partition : topic.resultsByPartition()) {
        errors.put(
            new TopicPartition(topic.name(), partition.partitionIndex()),
            ErrorCode.forCode(partition.partitionErrorCode()));
      }
    }
    return errors;
  }
}
