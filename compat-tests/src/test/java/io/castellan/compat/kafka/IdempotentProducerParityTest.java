package io.castellan.compat.kafka;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.compat.harness.ProcessLeakCheck;
import io.castellan.compat.harness.SingleBroker;
import io.castellan.compat.harness.TempServerDirectories;
import io.castellan.testing.CompatibilityMatrix;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Tests the responses to idempotent producers that are unknown to the broker, send duplicates or
 * skip sequence numbers. The responses must match those of Apache Kafka 3.4.1. With {@code
 * castellan.matrix=full}, the test also runs against that release to confirm the expected
 * responses. The broker accepts an unknown producer (KIP-360), whereas Kafka before 2.5 returned
 * {@code UNKNOWN_PRODUCER_ID}.
 */
@ExtendWith(ProcessLeakCheck.class)
class IdempotentProducerParityTest {
  private static final String TOPIC = "odd";

  private static final Map<Short, String> ERRORS =
      Map.of(
          (short) 0, "NONE",
          (short) 45, "OUT_OF_ORDER_SEQUENCE_NUMBER",
          (short) 46, "DUPLICATE_SEQUENCE_NUMBER",
          (short) 47, "INVALID_PRODUCER_EPOCH",
          (short) 59, "UNKNOWN_PRODUCER_ID");

  /** A batch to send: its producer id, epoch and base sequence, and the Produce version. */
  private record BatchSpec(long producerId, int epoch, int sequence, int version) {}

  private static final List<BatchSpec> BATCHES =
      List.of(
          // the first batch of an unknown producer, with a nonzero sequence number
          new BatchSpec(7, 0, 40, 3),
          new BatchSpec(7, 0, 42, 3),
          new BatchSpec(7, 0, 42, 3), // a duplicate of the previous batch
          new BatchSpec(7, 0, 46, 3), // a batch that skips sequence numbers
          new BatchSpec(7, 0, 46, 8),
          new BatchSpec(7, 0, 44, 8),
          new BatchSpec(7, 0, 46, 8),
          new BatchSpec(7, 0, 48, 8),
          new BatchSpec(7, 0, 50, 8),
          new BatchSpec(7, 0, 52, 8),
          // a duplicate of a batch that is older than the five batches that the broker remembers
          new BatchSpec(7, 0, 40, 3),
          // a duplicate of one of the five batches that the broker remembers
          new BatchSpec(7, 0, 46, 3),
          // a new producer epoch that does not start at sequence 0, which is rejected
          new BatchSpec(7, 1, 5, 7),
          new BatchSpec(7, 1, 0, 7),
          // a batch with the old producer epoch, which is now fenced
          new BatchSpec(7, 0, 54, 7),
          new BatchSpec(7, 0, 54, 8),
          new BatchSpec(8, 3, 0, 5),
          new BatchSpec(8, 3, Integer.MAX_VALUE, 5),
          // the sequence number wraps around to 0 after this batch
          new BatchSpec(9, 0, Integer.MAX_VALUE - 1, 5),
          new BatchSpec(9, 0, 0, 5));

  /** The error code and base offset that Apache Kafka 3.4.1 returns for each batch. */
  private static final List<String> EXPECTED_RESPONSES =
      List.of(
          "NONE 0",
          "NONE 2",
          "NONE 2",
          "OUT_OF_ORDER_SEQUENCE_NUMBER -1",
          "OUT_OF_ORDER_SEQUENCE_NUMBER -1",
          "NONE 4",
          "NONE 6",
          "NONE 8",
          "NONE 10",
          "NONE 12",
          "OUT_OF_ORDER_SEQUENCE_NUMBER -1",
          "NONE 6",
          "OUT_OF_ORDER_SEQUENCE_NUMBER -1",
          "NONE 14",
          "INVALID_PRODUCER_EPOCH -1",
          "INVALID_PRODUCER_EPOCH -1",
          "NONE 16",
          "OUT_OF_ORDER_SEQUENCE_NUMBER -1",
          "NONE 18",
          "NONE 20");

  @Test
  void sequenceAndEpochErrorsMatchApacheKafka() throws Exception {
    try (TempServerDirectories workspace = new TempServerDirectories("odd-producers")) {
      if (CompatibilityMatrix.isFull()) {
        try (SingleBroker apache = SingleBroker.apache(workspace.directory("apache"), List.of())) {
          assertEquals(EXPECTED_RESPONSES, sendBatches(apache), "on Apache Kafka");
        }
      }
      try (SingleBroker castellan =
          SingleBroker.castellan(workspace.directory("castellan"), List.of())) {
        assertEquals(EXPECTED_RESPONSES, sendBatches(castellan));
      }
    }
  }

  private static List<String> sendBatches(SingleBroker servers) throws IOException {
    RawProtocolTopicCreator.create(servers.kafkaPort(), TOPIC);
    List<String> responses = new ArrayList<>();
    try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), servers.kafkaPort())) {
      for (BatchSpec batch : BATCHES) {
        responses.add(produce(socket, batch));
      }
    }
    return responses;
  }

  /** Sends a batch and returns the response's error code and base offset. */
  private static String produce(Socket socket, BatchSpec batch) throws IOException {
    ByteBuffer response =
        new RawRecordBatch(
                batch.producerId, batch.epoch, batch.sequence, System.currentTimeMillis(), null)
            .produce(socket, TOPIC, batch.version);
    short error = response.getShort();
    return ERRORS.getOrDefault(error, "error " + error) + " " + response.getLong();
  }
}
