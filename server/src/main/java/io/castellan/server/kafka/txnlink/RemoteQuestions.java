package io.castellan.server.kafka.txnlink;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.AddPartitionsToTxn;
import io.castellan.server.kafka.TopicPartition;
import io.castellan.server.kafka.interbroker.BrokerLink;
import io.castellan.server.kafka.interbroker.Reply;
import io.castellan.server.kafka.interbroker.SpokenVersion;
import io.castellan.server.kafka.txn.TxnProducer;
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
public final class RemoteQuestions {
  private static final int MAX_QUESTIONS = 500;

  /** The version that has an error code for a partition that is not in the transaction. */
  private static final int NEWEST = 5;

  /**
   * The first version that supports verification. With older brokers verification is skipped, as in
   * Apache Kafka.
   */
  private static final int FIRST_WITH_QUESTIONS = 4;

  private final BrokerLink link;
  private final Executor loop;
  private final SpokenVersion spoken;
  private final ArrayDeque<Question> waiting = new ArrayDeque<>();
  private boolean busy;

  private record Question(
      GatheredQuestions.Subject subject,
      List<TopicPartition> partitions,
      Consumer<Function<TopicPartition, ErrorCode>> answer) {}

  /**
   * Creates a channel.
   *
   * @param loop the link's event loop
   */
  public RemoteQuestions(BrokerLink link, Executor loop) {
    this.link = link;
    this.loop = loop;
    this.spoken = new SpokenVersion(link, ApiKey.ADD_PARTITIONS_TO_TXN, NEWEST);
  }

  /** Queues a request. Thread-safe. */
  void ask(
      GatheredQuestions.Subject subject,
      List<TopicPartition> partitions,
      Consumer<Function<TopicPartition, ErrorCode>> answer) {
    loop.execute(
        () -> {
          waiting.add(new Question(subject, partitions, answer));
          sendNext();
        });
  }

  private void sendNext() {
    if (busy || waiting.isEmpty()) {
      return;
    }
    busy = true;
    spoken.learn(
        version -> {
          if (version < FIRST_WITH_QUESTIONS) {
            endAll(
                question ->
                    question.subject.adds() ? ErrorCode.UNSUPPORTED_VERSION : ErrorCode.NONE);
          } else {
            send(version);
          }
        },
        reason -> endAll(question -> ErrorCode.COORDINATOR_NOT_AVAILABLE));
  }

  private void endAll(Function<Question, ErrorCode> outcome) {
    busy = false;
    List<Question> all = List.copyOf(waiting);
    waiting.clear();
    all.forEach(question -> question.answer.accept(partition -> outcome.apply(question)));
  }

  private void send(int version) {
    // The response identifies transactions by transactional id, so send one entry per id.
    Map<String, Question> asked = new HashMap<>();
    List<AddPartitionsToTxn.Request.Transaction> request = new ArrayList<>();
    while (!waiting.isEmpty()
        && asked.size() < MAX_QUESTIONS
        && !asked.containsKey(waiting.element().subject.producer().transactionalId())) {
      Question question = waiting.remove();
      asked.put(question.subject.producer().transactionalId(), question);
      request.add(encode(question));
    }
    link.send(
        ApiKey.ADD_PARTITIONS_TO_TXN,
        version,
        new AddPartitionsToTxn.Request(request, "", 0, (short) 0, List.of()),
        AddPartitionsToTxn.Response.class,
        new Reply<AddPartitionsToTxn.Response>() {
          @Override
          public void onAnswer(AddPartitionsToTxn.Response response) {
            for (AddPartitionsToTxn.Response.Result result : response.resultsByTransaction()) {
              Question question = asked.remove(result.transactionalId());
              if (question != null) {
                Map<TopicPartition, ErrorCode> errors = errorsOf(result);
                question.answer.accept(
                    partition ->
                        errors.getOrDefault(partition, ErrorCode.COORDINATOR_NOT_AVAILABLE));
              }
            }
            end(asked);
          }

          @Override
          public void onFailure(String reason) {
            end(asked);
          }
        });
  }

  private void end(Map<String, Question> unanswered) {
    unanswered
        .values()
        .forEach(
            question -> question.answer.accept(partition -> ErrorCode.COORDINATOR_NOT_AVAILABLE));
    busy = false;
    sendNext();
  }

  private static AddPartitionsToTxn.Request.Transaction encode(Question question) {
    TxnProducer producer = question.subject.producer();
    return new AddPartitionsToTxn.Request.Transaction(
        producer.transactionalId(),
        producer.producerId(),
        producer.epoch(),
        !question.subject.adds(),
        TopicPartition.byTopic(question.partitions).entrySet().stream()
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
