package io.castellan.compat.kafka;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.compat.harness.LeakCheck;
import io.castellan.compat.harness.Matrix;
import io.castellan.compat.harness.Pair;
import io.castellan.compat.harness.StockRelease;
import io.castellan.compat.harness.StockTool;
import io.castellan.compat.harness.Waiting;
import io.castellan.compat.harness.Workspace;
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
 * Tests hanging transactions, which no coordinator knows about (KIP-664). The broker logs them, and {@code kafka-transactions.sh} finds and aborts them with the same output as on Apache Kafka 3.9.2, which the full matrix also runs.
 */
@ExtendWith(LeakCheck.class)
class HangingTransactionsTest {
  private static final String TOPIC = "t";

  /**
   * Otherwise the broker would reject a transactional batch for a transaction that was never started.
   */
  private static final List<String> UNVERIFIED =
      List.of("transaction.partition.verification.enable=false");

  private static final String HEADER =
      "Topic Partition ProducerId ProducerEpoch CoordinatorEpoch StartOffset LastTimestamp"
          + " Duration(min)";

  private static final List<String> STORY =
      List.of(HEADER, "t 0 7 0 -1 2 TIME 180", "aborted: ", HEADER, "{0=[value 0, value 1]}");

  @Test
  void hangingTransactionIsLoggedFoundAndAborted() throws IOException {
    try (Workspace workspace = new Workspace("hanging");
        Clerk clerk = new Clerk()) {
      if (Matrix.isFull()) {
        try (Pair stock =
            Pair.stock(StockRelease.KAFKA_3_9_2, workspace.directory("stock"), UNVERIFIED)) {
          leave(stock, clerk);
          assertEquals(STORY, found(stock, clerk), "on Apache Kafka");
        }
      }
      try (Pair ours = Pair.castellan(workspace.directory("ours"), UNVERIFIED)) {
        leave(ours, clerk);
        Waiting.until(
            "the broker to log the hanging transaction",
            Duration.ofSeconds(60),
            () ->
                ours.kafka()
                    .output()
                    .matches("(?s).*Hanging transaction is blocking.*partition=t-0 producerId=7 firstOffset=2 .*"));
        assertEquals(STORY, found(ours, clerk));
      }
    }
  }

  /**
   * Produces two plain records, then two transactional records with three-hour-old timestamps and no transaction.
   */
  private static void leave(Pair servers, Clerk clerk) throws IOException {
    clerk.createTopic(servers.bootstrap(), TOPIC, 1);
    clerk.write(servers.bootstrap(), TOPIC, 2);
    long longAgoMs = System.currentTimeMillis() - Duration.ofHours(3).toMillis();
    try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), servers.kafkaPort())) {
      assertEquals(
          0, new HandmadeBatch(7, 0, 0, longAgoMs, "nobody").produce(socket, TOPIC, 3).getShort());
    }
  }

  private static List<String> found(Pair servers, Clerk clerk) {
    List<String> story = new ArrayList<>(hanging(servers, clerk));
    String aborted =
        clerk.run(
            StockTool.TRANSACTIONS,
            servers.bootstrap(),
            "abort --topic t --partition 0 --start-offset 2");
    story.add("aborted: " + aborted.strip());
    story.addAll(hanging(servers, clerk));
    Map<Integer, List<String>> committed = clerk.values(servers.bootstrap(), TOPIC);
    story.add(committed.toString());
    return story;
  }

  private static List<String> hanging(Pair servers, Clerk clerk) {
    return clerk
        .run(StockTool.TRANSACTIONS, servers.bootstrap(), "find-hanging --broker-id 0")
        .lines()
        .map(line -> line.strip().replaceAll("\\s+", " ").replaceAll(" \\d{13} ", " TIME "))
        .toList();
  }
}
