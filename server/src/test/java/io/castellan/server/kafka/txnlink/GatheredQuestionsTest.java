package io.castellan.server.kafka.txnlink;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.TopicPartition;
import io.castellan.server.kafka.txn.TxnProducer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;
import org.junit.jupiter.api.Test;

class GatheredQuestionsTest {
  private final List<String> asked = new ArrayList<>();
  private final ArrayDeque<Consumer<Function<TopicPartition, ErrorCode>>> open = new ArrayDeque<>();
  private final List<String> told = new ArrayList<>();
  private final GatheredQuestions questions =
      new GatheredQuestions(
          (subject, partitions, answer) -> {
            asked.add(subject.producer().transactionalId() + partitions);
            open.add(answer);
          });

  private void ask(String id, int partition) {
    questions.ask(
        new GatheredQuestions.Subject(new TxnProducer(id, 1, (short) 0), true),
        new TopicPartition("t", partition),
        error -> told.add(partition + " " + error));
  }

  private void answer() {
    open.remove()
        .accept(
            partition -> partition.partition() == 2 ? ErrorCode.PRODUCER_FENCED : ErrorCode.NONE);
  }

  @Test
  void batchesRequestsThatArriveWhileOneIsInFlight() {
    ask("x", 0);
    ask("x", 1);
    ask("x", 2);
    ask("y", 3);
    assertEquals(List.of("x[t-0]", "y[t-3]"), asked);

    answer();
    assertEquals(List.of("0 NONE"), told);
    assertEquals(List.of("x[t-0]", "y[t-3]", "x[t-1, t-2]"), asked);

    answer();
    answer();
    assertEquals(List.of("0 NONE", "3 NONE", "1 NONE", "2 PRODUCER_FENCED"), told);

    ask("x", 4);
    assertEquals("x[t-4]", asked.get(3), "a request is sent immediately when none is in flight");
  }
}
