package io.castellan.compat.kafka;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.compat.harness.ApacheCliTool;
import io.castellan.compat.harness.ApacheRelease;
import io.castellan.compat.harness.ProcessLeakCheck;
import io.castellan.compat.harness.SingleBroker;
import io.castellan.compat.harness.TempServerDirectories;
import io.castellan.testing.Await;
import io.castellan.testing.CompatibilityMatrix;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Tests hanging transactions, which no coordinator knows about (KIP-664). The broker logs them, and
 * {@code kafka-transactions.sh} finds and aborts them with the same output as on Apache Kafka
 * 3.9.2. With {@code castellan.matrix=full}, the expected output is also checked against that
 * release.
 */
@ExtendWith(ProcessLeakCheck.class)
class HangingTransactionToolTest {
  private static final String TOPIC = "t";

  /**
   * The config that disables transaction partition verification. With verification enabled, the
   * broker would reject a transactional batch for a transaction that was never started.
   */
  private static final List<String> VERIFICATION_DISABLED =
      List.of("transaction.partition.verification.enable=false");

  private static final String HEADER =
      "Topic Partition ProducerId ProducerEpoch CoordinatorEpoch StartOffset LastTimestamp"
          + " Duration(min)";

  private static final List<String> EXPECTED_TRANSCRIPT =
      List.of(HEADER, "t 0 7 0 -1 2 TIME 180", "aborted: ", HEADER, "{0=[value 0, value 1]}");

  @Test
  void brokerLogsHangingTransactionAndTransactionsToolFindsAndAbortsIt() throws IOException {
    try (TempServerDirectories workspace = new TempServerDirectories("hanging");
        KafkaTestSetupClient testClient = new KafkaTestSetupClient()) {
      if (CompatibilityMatrix.isFull()) {
        try (SingleBroker apache =
            SingleBroker.apache(
                ApacheRelease.KAFKA_3_9_2, workspace.directory("apache"), VERIFICATION_DISABLED)) {
          createHangingTransaction(apache, testClient);
          assertEquals(EXPECTED_TRANSCRIPT, findAndAbort(apache, testClient), "on Apache Kafka");
        }
      }
      try (SingleBroker castellan =
          SingleBroker.castellan(workspace.directory("castellan"), VERIFICATION_DISABLED)) {
        createHangingTransaction(castellan, testClient);
        Await.until(
            "the broker to log the hanging transaction",
            Duration.ofSeconds(60),
            () ->
                castellan
                    .kafka()
                    .output()
                    .matches(
                        "(?s).*Hanging transaction is blocking.*partition=t-0 producerId=7"
                            + " firstOffset=2 .*"));
        assertEquals(EXPECTED_TRANSCRIPT, findAndAbort(castellan, testClient));
      }
    }
  }

  /**
   * Creates a hanging transaction. It produces two ordinary records, then two transactional records
   * with three-hour-old timestamps for a transaction that the coordinator never started.
   */
  private static void createHangingTransaction(
      SingleBroker servers, KafkaTestSetupClient testClient) throws IOException {
    testClient.createTopic(servers.bootstrap(), TOPIC, 1);
    testClient.write(servers.bootstrap(), TOPIC, 2);
    long threeHoursAgoMs = System.currentTimeMillis() - Duration.ofHours(3).toMillis();
    try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), servers.kafkaPort())) {
      assertEquals(
          0,
          new RawRecordBatch(7, 0, 0, threeHoursAgoMs, "nobody")
              .produce(socket, TOPIC, 3)
              .getShort());
    }
  }

  private static List<String> findAndAbort(SingleBroker servers, KafkaTestSetupClient testClient) {
    List<String> transcript = new ArrayList<>(findHanging(servers, testClient));
    String aborted =
        testClient.run(
            ApacheCliTool.TRANSACTIONS,
            servers.bootstrap(),
            "abort --topic t --partition 0 --start-offset 2");
    transcript.add("aborted: " + aborted.strip());
    transcript.addAll(findHanging(servers, testClient));
    Map<Integer, List<String>> committed = testClient.values(servers.bootstrap(), TOPIC);
    transcript.add(committed.toString());
    return transcript;
  }

  private static List<String> findHanging(SingleBroker servers, KafkaTestSetupClient testClient) {
    return testClient
        .run(ApacheCliTool.TRANSACTIONS, servers.bootstrap(), "find-hanging --broker-id 0")
        .lines()
        .map(line -> line.strip().replaceAll("\\s+", " ").replaceAll(" \\d{13} ", " TIME "))
        .toList();
  }
}
