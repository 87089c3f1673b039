package io.castellan.server.kafka.txnlink;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.TopicPartition;
import io.castellan.server.kafka.txn.TxnProducer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Batches partition verification and add requests per producer. While one request is in flight,
 * later ones wait and are sent together. A transaction that writes to many partitions thus starts
 * with two coordinator log records instead of one per partition. Thread-safe.
 */
final class GatheredQuestions {

  /**
   * Identifies the requests that can be batched together.
   *
   * @param adds true to add the partitions, false to only verify them
   */
  record Subject(TxnProducer producer, boolean adds) {}

  /** Sends a batch to the transaction coordinator. */
  interface Asker {
    /**
     * Sends one batch.
     *
     * @param answer called once, on any thread, with the error for each partition
     */
    void ask(
        Subject subject,
        List<TopicPartition> partitions,
        Consumer<Function<TopicPartition, ErrorCode>> answer);
  }

  private record Question(TopicPartition partition, Consumer<ErrorCode> answer) {}

  private final Asker asker;

  /**
   * The queued requests by key. An empty list means that a request is in flight and none is queued.
   */
  private final Map<Subject, List<Question>> waiting = new ConcurrentHashMap<>();

  GatheredQuestions(Asker asker) {
    this.asker = asker;
  }

  /**
   * Submits a request for one partition.
   *
   * @param answer called on any thread
   */
  void ask(Subject subject, TopicPartition partition, Consumer<ErrorCode> answer) {
    Question question = new Question(partition, answer);
    AtomicBoolean alone = new AtomicBoolean();
    waiting.compute(
        subject,
        (same, others) -> {
          if (others == null) {
            alone.set(true);
            return new ArrayList<>();
          }
          others.add(question);
          return others;
        });
    if (alone.get()) {
      ask(subject, List.of(question));
    }
  }

  private void ask(Subject subject, List<Question> questions) {
    asker.ask(
        subject,
        questions.stream().map(Question::partition).toList(),
        answers -> {
          questions.forEach(each -> each.answer.accept(answers.apply(each.partition)));
          askNext(subject);
        });
  }

  private void askNext(Subject subject) {
    List<Question> next = new ArrayList<>();
    waiting.computeIfPresent(
        subject,
        (same, questions) -> {
          next.addAll(questions);
          questions.clear();
          return next.isEmpty() ? null : questions;
        });
    if (!next.isEmpty()) {
      ask(subject, next);
    }
  }
}
