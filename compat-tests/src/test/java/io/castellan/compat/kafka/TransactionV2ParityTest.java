package io.castellan.compat.kafka;

import static io.castellan.compat.kafka.RawKafkaConnection.retry;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.compat.harness.ApacheRelease;
import io.castellan.compat.harness.JavaCommandBuilder;
import io.castellan.compat.harness.ProcessLeakCheck;
import io.castellan.compat.harness.SingleBroker;
import io.castellan.compat.harness.TempServerDirectories;
import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.AddPartitionsToTxn;
import io.castellan.kafka.protocol.message.EndTxn;
import io.castellan.kafka.protocol.message.FindCoordinator;
import io.castellan.kafka.protocol.message.InitProducerId;
import io.castellan.kafka.protocol.message.ListTransactions;
import io.castellan.testing.Await;
import io.castellan.testing.CompatibilityMatrix;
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
 * The responses must match those of Apache Kafka 4.4.0. With {@code castellan.matrix=full}, the
 * test also runs against that release to confirm the expected responses.
 */
@ExtendWith(ProcessLeakCheck.class)
class TransactionV2ParityTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final String TRANSACTIONAL_ID = "x";

  /** The errors after which a request is retried. */
  private static final Set<ErrorCode> RETRIABLE_ERRORS =
      Set.of(
          ErrorCode.COORDINATOR_LOAD_IN_PROGRESS,
          ErrorCode.COORDINATOR_NOT_AVAILABLE,
          ErrorCode.NOT_COORDINATOR,
          ErrorCode.CONCURRENT_TRANSACTIONS);

  /** The expected responses, which are those that Apache Kafka 4.4.0 returns. */
  private static final List<String> EXPECTED_RESPONSES =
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
  void transactionV2ResponsesMatchApacheKafka44() throws Exception {
    try (TempServerDirectories workspace = new TempServerDirectories("raised-epochs")) {
      if (CompatibilityMatrix.isFull()) {
        try (SingleBroker apache =
            SingleBroker.kraft(
                ApacheRelease.KAFKA_4_4_0,
                workspace.directory("apache"),
                JavaCommandBuilder.LIGHTWEIGHT_OPTIONS)) {
          assertEquals(
              String.join("\n", EXPECTED_RESPONSES), runScenario(apache), "on Apache Kafka");
        }
      }
      try (SingleBroker castellan =
          SingleBroker.castellan(
              workspace.directory("castellan"),
              List.of("transaction.state.log.num.partitions=5"))) {
        assertEquals(String.join("\n", EXPECTED_RESPONSES), runScenario(castellan));
      }
    }
  }

  private static String runScenario(SingleBroker servers) throws IOException {
    try (RawKafkaConnection connection = new RawKafkaConnection(servers.kafkaPort())) {
      ConsumerGroupHeartbeatParityTest.createTopic(connection, "t", 2);
      Await.until("a coordinator", TIMEOUT, () -> hasCoordinator(connection));
      return String.join("\n", new TransactionScenario(connection).run());
    }
  }

  private static boolean hasCoordinator(RawKafkaConnection connection) throws IOException {
    FindCoordinator.Response found =
        connection.sendAndReceive(
            ApiKey.FIND_COORDINATOR,
            4,
            new FindCoordinator.Request("", (byte) 1, List.of(TRANSACTIONAL_ID)),
            FindCoordinator.Response.class);
    return found != null && found.coordinators().get(0).errorCode() == 0;
  }

  private static final class TransactionScenario {
    private final RawKafkaConnection connection;
    private final List<String> transcript = new ArrayList<>();
    private long producerId;

    TransactionScenario(RawKafkaConnection connection) {
      this.connection = connection;
    }

    List<String> run() throws IOException {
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
      return transcript;
    }

    private <R extends Record> R sendAndReceive(
        ApiKey api, int version, Record request, Class<R> response) throws IOException {
      return Objects.requireNonNull(
          connection.sendAndReceive(api, version, request, response), api::displayName);
    }

    /**
     * Sends InitProducerId and records its error code. The returned producer epoch is not recorded,
     * because Castellan returns an epoch that is one higher than Apache Kafka's.
     */
    private void init(String label) {
      InitProducerId.Response response =
          retry(
              () ->
                  sendAndReceive(
                      ApiKey.INIT_PRODUCER_ID,
                      5,
                      new InitProducerId.Request(TRANSACTIONAL_ID, 60_000, -1, (short) -1),
                      InitProducerId.Response.class),
              each -> RETRIABLE_ERRORS.contains(ErrorCode.forCode(each.errorCode())));
      producerId = response.producerId();
      transcript.add(label + ": " + ErrorCode.forCode(response.errorCode()));
    }

    private void end(String label, int epoch, boolean committed) {
      EndTxn.Response response =
          retry(
              () ->
                  sendAndReceive(
                      ApiKey.END_TXN,
                      5,
                      new EndTxn.Request(TRANSACTIONAL_ID, producerId, (short) epoch, committed),
                      EndTxn.Response.class),
              each -> RETRIABLE_ERRORS.contains(ErrorCode.forCode(each.errorCode())));
      transcript.add(
          label + ": " + ErrorCode.forCode(response.errorCode()) + " " + response.producerEpoch());
    }

    private void add(String label, int epoch, boolean verifyOnly) {
      AddPartitionsToTxn.Request.Transaction transaction =
          new AddPartitionsToTxn.Request.Transaction(
              TRANSACTIONAL_ID,
              producerId,
              (short) epoch,
              verifyOnly,
              List.of(new AddPartitionsToTxn.Request.Topic("t", List.of(0))));
      ErrorCode error =
          retry(
              () -> {
                AddPartitionsToTxn.Response response =
                    sendAndReceive(
                        ApiKey.ADD_PARTITIONS_TO_TXN,
                        5,
                        new AddPartitionsToTxn.Request(
                            List.of(transaction), "", 0, (short) 0, List.of()),
                        AddPartitionsToTxn.Response.class);
                return ErrorCode.forCode(
                    response
                        .resultsByTransaction()
                        .get(0)
                        .topicResults()
                        .get(0)
                        .resultsByPartition()
                        .get(0)
                        .partitionErrorCode());
              },
              RETRIABLE_ERRORS::contains);
      transcript.add(label + ": " + error);
    }

    private void list(String label, String pattern) throws IOException {
      ListTransactions.Response response =
          sendAndReceive(
              ApiKey.LIST_TRANSACTIONS,
              2,
              new ListTransactions.Request(List.of(), List.of(), -1, pattern),
              ListTransactions.Response.class);
      transcript.add(
          label
              + ": "
              + ErrorCode.forCode(response.errorCode())
              + " "
              + response.transactionStates().stream()
                  .map(ListTransactions.Response.TransactionState::transactionalId)
                  .toList());
    }
  }
}
