package io.castellan.compat.kafka;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.compat.harness.Jvm;
import io.castellan.compat.harness.LeakCheck;
import io.castellan.compat.harness.Matrix;
import io.castellan.compat.harness.Pair;
import io.castellan.compat.harness.StockRelease;
import io.castellan.compat.harness.Waiting;
import io.castellan.compat.harness.Workspace;
import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.AddPartitionsToTxn;
import io.castellan.kafka.protocol.message.EndTxn;
import io.castellan.kafka.protocol.message.FindCoordinator;
import io.castellan.kafka.protocol.message.InitProducerId;
import io.castellan.kafka.protocol.message.ListTransactions;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Tests the responses to valid and invalid requests in transaction protocol version 2 (KIP-890).
 * They must match Apache Kafka 4.4.0, which the full matrix also runs.
 */
@ExtendWith(LeakCheck.class)
class RaisedEpochsTest {
  private static final Duration LIMIT = Duration.ofSeconds(60);
  private static final String ID = "x";

  /** The errors after which a request is retried. */
  private static final Set<ErrorCode> AGAIN =
      Set.of(
          ErrorCode.COORDINATOR_LOAD_IN_PROGRESS,
          ErrorCode.COORDINATOR_NOT_AVAILABLE,
          ErrorCode.NOT_COORDINATOR,
          ErrorCode.CONCURRENT_TRANSACTIONS);

  /** The responses of Apache Kafka 4.4.0. */
  private static final List<String> TOLD =
      List.of(
          "a new id: NONE",
          "commit without a transaction: INVALID_TXN_STATE -1",
          "abort without a transaction: NONE 1",
          "abort again: NONE 1",
          "commit instead: INVALID_TXN_STATE -1",
          "an old epoch adds: PRODUCER_FENCED",
          "verify before adding: TRANSACTION_ABORTABLE",
          "a partition: NONE",
          "verify after adding: NONE",
          "an old epoch commits: PRODUCER_FENCED -1",
          "a later epoch commits: PRODUCER_FENCED -1",
          "commit: NONE 2",
          "commit again: NONE 2",
          "abort what was committed: INVALID_TXN_STATE -1",
          "commit without another transaction: INVALID_TXN_STATE -1",
          "the next transaction: NONE",
          "init by a new producer: NONE",
          "the fenced producer aborts: PRODUCER_FENCED -1",
          "the fenced producer commits: PRODUCER_FENCED -1",
          "all: NONE [x]",
          "one: NONE [x]",
          "none: NONE []",
          "an invalid regex: INVALID_REGULAR_EXPRESSION []");

  @Test
  void responsesMatchKafka440() throws Exception {
    try (Workspace workspace = new Workspace("raised-epochs")) {
      if (Matrix.isFull()) {
        try (Pair stock =
            Pair.kraft(StockRelease.KAFKA_4_4_0, workspace.directory("stock"), Jvm.LIGHT)) {
          assertEquals(String.join("\n", TOLD), told(stock), "on Apache Kafka");
        }
      }
      try (Pair ours = Pair.castellan(workspace.directory("ours"), List.of())) {
        assertEquals(String.join("\n", TOLD), told(ours));
      }
    }
  }

  private static String told(Pair servers) throws IOException {
    try (MessageSession session = new MessageSession(servers.kafkaPort())) {
      HeartbeatsSideBySideTest.create(session, "t", 2);
      Waiting.until("a coordinator", LIMIT, () -> hasCoordinator(session));
      return String.join("\n", new Script(session).play());
    }
  }

  private static boolean hasCoordinator(MessageSession session) throws IOException {
    FindCoordinator.Response found =
        session.ask(
            ApiKey.FIND_COORDINATOR,
            4,
            new FindCoordinator.Request("", (byte) 1, List.of(ID)),
            FindCoordinator.Response.class);
    return found != null && found.coordinators().get(0).errorCode() == 0;
  }

  private static final class Script {
    private final MessageSession session;
    private final List<String> told = new ArrayList<>();
    private long producerId;

    Script(MessageSession session) {
      this.session = session;
    }

    List<String> play() throws IOException {
      init("a new id");
      end("commit without a transaction", 0, true);
      end("abort without a transaction", 0, false);
      end("abort again", 0, false);
      end("commit instead", 0, true);
      add("an old epoch adds", 0, false);
      add("verify before adding", 1, true);
      add("a partition", 1, false);
      add("verify after adding", 1, true);
      end("an old epoch commits", 0, true);
      end("a later epoch commits", 2, true);
      end("commit", 1, true);
      end("commit again", 1, true);
      end("abort what was committed", 1, false);
      end("commit without another transaction", 2, true);
      add("the next transaction", 2, false);
      init("init by a new producer");
      end("the fenced producer aborts", 2, false);
      end("the fenced producer commits", 2, true);
      list("all", "");
      list("one", "[a-x]");
      list("none", "y|xx");
      list("an invalid regex", "([");
      return told;
    }

    private <R extends Record> R ask(ApiKey api, int version, Record request, Class<R> answer)
        throws IOException {
      return Objects.requireNonNull(session.ask(api, version, request, answer), api::displayName);
    }

    /**
     * Sends InitProducerId. The new epoch is not compared, because Castellan bumps it once more
     * than Apache Kafka.
     */
    private void init(String what) throws IOException {
      InitProducerId.Response answer;
      do {
        answer =
            ask(
                ApiKey.INIT_PRODUCER_ID,
                5,
                new InitProducerId.Request(ID, 60_000, -1, (short) -1),
                InitProducerId.Response.class);
      } while (AGAIN.contains(ErrorCode.forCode(answer.errorCode())));
      producerId = answer.producerId();
      told.add(what + ": " + ErrorCode.forCode(answer.errorCode()));
    }

    private void end(String what, int epoch, boolean committed) throws IOException {
      EndTxn.Response answer;
      do {
        answer =
            ask(
                ApiKey.END_TXN,
                5,
                new EndTxn.Request(ID, producerId, (short) epoch, committed),
                EndTxn.Response.class);
      } while (AGAIN.contains(ErrorCode.forCode(answer.errorCode())));
      told.add(what + ": " + ErrorCode.forCode(answer.errorCode()) + " " + answer.producerEpoch());
    }

    private void add(String what, int epoch, boolean verifyOnly) throws IOException {
      AddPartitionsToTxn.Request.Transaction asked =
          new AddPartitionsToTxn.Request.Transaction(
              ID,
              producerId,
              (short) epoch,
              verifyOnly,
              List.of(new AddPartitionsToTxn.Request.Topic("t", List.of(0))));
      ErrorCode error;
      do {
        AddPartitionsToTxn.Response answer =
            ask(
                ApiKey.ADD_PARTITIONS_TO_TXN,
                5,
                new AddPartitionsToTxn.Request(List.of(asked), "", 0, (short) 0, List.of()),
                AddPartitionsToTxn.Response.class);
        error =
            ErrorCode.forCode(
                answer
                    .resultsByTransaction()
                    .get(0)
                    .topicResults()
                    .get(0)
                    .resultsByPartition()
                    .get(0)
                    .partitionErrorCode());
      } while (AGAIN.contains(error));
      told.add(what + ": " + error);
    }

    private void list(String what, String pattern) throws IOException {
      ListTransactions.Response answer =
          ask(
              ApiKey.LIST_TRANSACTIONS,
              2,
              new ListTransactions.Request(List.of(), List.of(), -1, pattern),
              ListTransactions.Response.class);
      told.add(
          what
              + ": "
              + ErrorCode.forCode(answer.errorCode())
              + " "
              + answer.transactionStates().stream()
                  .map(ListTransactions.Response.TransactionState::transactionalId)
                  .toList());
    }
  }
}
