package io.castellan.server.kafka.txn.rpc;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.AddPartitionsToTxn;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.txn.core.TxnProducer;
import io.castellan.server.kafkaclient.BrokerClient;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Sends AddPartitionsToTxn requests to the transaction coordinator on one other broker.
 * Transactions are batched by a {@link InterBrokerRequestBatcher}.
 */
public final class AddPartitionsToTxnChannel {
  /**
   * The highest AddPartitionsToTxn version that this broker sends. Version 5 adds
   * TRANSACTION_ABORTABLE, which reports a partition that is not in the transaction.
   */
  private static final int MAX_VERSION = 5;

  /**
   * The first AddPartitionsToTxn version that can verify whether a partition is in a transaction.
   * With older brokers verification is skipped, as in Apache Kafka.
   */
  private static final int MIN_VERIFY_VERSION = 4;

  private final InterBrokerRequestBatcher<String, PendingRequest, AddPartitionsToTxn.Response>
      channel;

  private record PendingRequest(
      AddPartitionsToTxnBatcher.BatchKey key,
      List<TopicPartition> partitions,
      Consumer<Function<TopicPartition, ErrorCode>> callback) {}

  /**
   * Creates a channel that sends AddPartitionsToTxn requests to one broker.
   *
   * @param loop the event loop that owns {@code client}
   */
  public AddPartitionsToTxnChannel(BrokerClient client, Executor loop) {
    this.channel = new InterBrokerRequestBatcher<>(client, loop, new AddPartitionsProtocol());
  }

  /** Queues an AddPartitionsToTxn request for the next batch. Thread-safe. */
  void submit(
      AddPartitionsToTxnBatcher.BatchKey key,
      List<TopicPartition> partitions,
      Consumer<Function<TopicPartition, ErrorCode>> callback) {
    channel.submit(new PendingRequest(key, partitions, callback));
  }

  private static final class AddPartitionsProtocol
      implements InterBrokerRequestBatcher.Protocol<
          String, PendingRequest, AddPartitionsToTxn.Response> {
    @Override
    public ApiKey api() {
      return ApiKey.ADD_PARTITIONS_TO_TXN;
    }

    @Override
    public int maxVersion() {
      return MAX_VERSION;
    }

    @Override
    public Class<AddPartitionsToTxn.Response> responseType() {
      return AddPartitionsToTxn.Response.class;
    }

    @Override
    public String keyOf(PendingRequest pending) {
      return pending.key.producer().transactionalId();
    }

    @Override
    public Record buildRequest(Collection<PendingRequest> entries) {
      return new AddPartitionsToTxn.Request(
          entries.stream().map(AddPartitionsToTxnChannel::encode).toList(),
          "",
          0,
          (short) 0,
          List.of());
    }

    @Override
    public void handleResponse(
        AddPartitionsToTxn.Response response, Map<String, PendingRequest> inFlight) {
      for (AddPartitionsToTxn.Response.Result result : response.resultsByTransaction()) {
        PendingRequest pending = inFlight.remove(result.transactionalId());
        if (pending != null) {
          Map<TopicPartition, ErrorCode> errors = errorsOf(result);
          pending.callback.accept(
              partition -> errors.getOrDefault(partition, ErrorCode.COORDINATOR_NOT_AVAILABLE));
        }
      }
    }

    @Override
    public void fail(PendingRequest pending) {
      pending.callback.accept(partition -> ErrorCode.COORDINATOR_NOT_AVAILABLE);
    }

    @Override
    public boolean supports(int version) {
      return version >= MIN_VERIFY_VERSION;
    }

    @Override
    public void completeUnsupported(PendingRequest pending) {
      ErrorCode outcome =
          pending.key.addsPartitions() ? ErrorCode.UNSUPPORTED_VERSION : ErrorCode.NONE;
      pending.callback.accept(partition -> outcome);
    }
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
