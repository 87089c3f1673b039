package io.castellan.compat.kafka;

import static io.castellan.compat.kafka.RawKafkaConnection.retry;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.compat.harness.ApacheRelease;
import io.castellan.compat.harness.ProcessLeakCheck;
import io.castellan.compat.harness.SingleBroker;
import io.castellan.compat.harness.TempServerDirectories;
import io.castellan.testing.Await;
import io.castellan.testing.CompatibilityMatrix;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Tests the responses to transactional requests that are out of order, repeated, or sent with the
 * wrong producer id or epoch. The responses must match those of Apache Kafka 3.9.2. With {@code
 * castellan.matrix=full}, the test also runs against that release to confirm the expected
 * responses.
 */
@ExtendWith(ProcessLeakCheck.class)
class TransactionErrorsParityTest {
  private static final short FIND_COORDINATOR = 10;
  private static final short INIT_PRODUCER_ID = 22;
  private static final short ADD_PARTITIONS = 24;
  private static final short ADD_OFFSETS = 25;
  private static final short END_TXN = 26;
  private static final short TXN_OFFSET_COMMIT = 28;
  private static final List<String> BROKER_CONFIG =
      List.of("transaction.state.log.num.partitions=5");

  /**
   * The error codes that are retried. They mean that the coordinator is loading, unavailable or on
   * another broker, or that a transaction is still completing.
   */
  private static final Set<Integer> RETRIABLE_ERRORS = Set.of(14, 15, 16, 51);

  /** The expected responses, which are those that Apache Kafka 3.9.2 returns. */
  private static final List<String> EXPECTED_RESPONSES =
      List.of(
          "an empty id: 42",
          "no timeout: 50",
          "too long a timeout: 50",
          "a new id: 0, epoch 0",
          "again: 0, epoch 1",
          "end without a transaction: 48",
          "an unknown id adds: 49",
          "an old epoch adds, v1: 47",
          "an old epoch adds, v2: 90",
          "another producer id adds: 49",
          "an unknown topic: 3",
          "a partition: 0",
          "the same again: 0",
          "a known and an unknown one: 55 3",
          "a group: 0",
          "offsets: 0",
          "offsets for an unknown topic: 3",
          "offsets of an unknown member: 25",
          "an old epoch ends, v1: 47",
          "an old epoch ends, v2: 90",
          "commit: 0",
          "commit again: 0",
          "abort what was committed: 48",
          "add and abort: 0 0",
          "abort again: 0",
          "commit what was aborted: 48",
          "open a transaction before being fenced: 0",
          "init by a new producer: 0, epoch 3",
          "the fenced producer commits: 90");

  @Test
  void transactionErrorsMatchApacheKafka() throws Exception {
    try (TempServerDirectories workspace = new TempServerDirectories("odd-transactions")) {
      if (CompatibilityMatrix.isFull()) {
        try (SingleBroker apache =
            SingleBroker.apache(
                ApacheRelease.KAFKA_3_9_2, workspace.directory("apache"), BROKER_CONFIG)) {
          assertEquals(
              String.join("\n", EXPECTED_RESPONSES), runScenario(apache), "on Apache Kafka");
        }
      }
      try (SingleBroker castellan =
          SingleBroker.castellan(workspace.directory("castellan"), BROKER_CONFIG)) {
        assertEquals(String.join("\n", EXPECTED_RESPONSES), runScenario(castellan));
      }
    }
  }

  private static String runScenario(SingleBroker servers) throws IOException {
    RawProtocolTopicCreator.create(servers.kafkaPort(), "t");
    try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), servers.kafkaPort())) {
      return String.join("\n", new RawTransactionClient(socket).run());
    }
  }

  /**
   * Sends hand-encoded transaction requests. It mostly uses old API versions without tagged fields,
   * so that the fields under test are the last bytes of each response.
   */
  private record RawTransactionClient(Socket socket) {
    List<String> run() {
      findCoordinators();
      List<String> transcript = new ArrayList<>();
      transcript.add("an empty id: " + init("", 1000).getShort());
      transcript.add("no timeout: " + init("x", 0).getShort());
      transcript.add("too long a timeout: " + init("x", 1_000_000).getShort());
      ByteBuffer first = init("x", 60_000);
      transcript.add(
          "a new id: " + first.getShort() + ", epoch " + first.getShort(first.position() + 8));
      long producer = first.getLong();
      ByteBuffer second = init("x", 60_000);
      transcript.add(
          "again: " + second.getShort() + ", epoch " + second.getShort(second.position() + 8));
      transcript.add("end without a transaction: " + end(2, producer, 1, true));
      transcript.add("an unknown id adds: " + add(2, "nobody", producer, 1, "t"));
      transcript.add("an old epoch adds, v1: " + add(1, "x", producer, 0, "t"));
      transcript.add("an old epoch adds, v2: " + add(2, "x", producer, 0, "t"));
      transcript.add("another producer id adds: " + add(2, "x", producer + 7, 1, "t"));
      transcript.add("an unknown topic: " + add(2, "x", producer, 1, "unknown"));
      transcript.add("a partition: " + add(2, "x", producer, 1, "t"));
      transcript.add("the same again: " + add(2, "x", producer, 1, "t"));
      transcript.add("a known and an unknown one: " + add(2, "x", producer, 1, "t", "unknown"));
      transcript.add("a group: " + addGroup(producer));
      transcript.add("offsets: " + offsets(producer, "t", -1, ""));
      transcript.add("offsets for an unknown topic: " + offsets(producer, "unknown", -1, ""));
      transcript.add("offsets of an unknown member: " + offsets(producer, "t", 5, "member"));
      transcript.add("an old epoch ends, v1: " + end(1, producer, 0, true));
      transcript.add("an old epoch ends, v2: " + end(2, producer, 0, true));
      transcript.add("commit: " + end(2, producer, 1, true));
      transcript.add("commit again: " + end(2, producer, 1, true));
      transcript.add("abort what was committed: " + end(2, producer, 1, false));
      transcript.add(
          "add and abort: " + add(2, "x", producer, 1, "t") + " " + end(2, producer, 1, false));
      transcript.add("abort again: " + end(2, producer, 1, false));
      transcript.add("commit what was aborted: " + end(2, producer, 1, true));
      transcript.add("open a transaction before being fenced: " + add(2, "x", producer, 1, "t"));
      ByteBuffer other = init("x", 60_000);
      transcript.add(
          "init by a new producer: "
              + other.getShort()
              + ", epoch "
              + other.getShort(other.position() + 8));
      transcript.add("the fenced producer commits: " + end(2, producer, 1, true));
      return transcript;
    }

    /** Waits until the offsets topic and the transaction state topic exist and have leaders. */
    private void findCoordinators() {
      for (byte type = 0; type < 2; type++) {
        byte kind = type;
        Await.strictly(
            "a coordinator",
            () ->
                sendAndReceive(
                            FIND_COORDINATOR,
                            1,
                            out -> {
                              putString(out, coordinatorKey(kind));
                              out.put(kind);
                            })
                        .getShort(4)
                    == 0);
      }
    }

    private static String coordinatorKey(byte kind) {
      return kind == 0 ? "g" : "x";
    }

    /**
     * Sends InitProducerId. Returns the response buffer, whose next fields are the error code, the
     * producer id and the epoch.
     */
    private ByteBuffer init(String id, int timeoutMs) {
      return sendWithRetries(
          INIT_PRODUCER_ID,
          1,
          out -> {
            putString(out, id);
            out.putInt(timeoutMs);
          });
    }

    private short end(int version, long producer, int epoch, boolean commit) {
      return sendWithRetries(
              END_TXN,
              version,
              out -> {
                putString(out, "x");
                out.putLong(producer).putShort((short) epoch).put((byte) (commit ? 1 : 0));
              })
          .getShort();
    }

    private short addGroup(long producer) {
      return sendWithRetries(
              ADD_OFFSETS,
              2,
              out -> {
                putString(out, "x");
                out.putLong(producer).putShort((short) 1);
                putString(out, "g");
              })
          .getShort();
    }

    /** Sends AddPartitionsToTxn and returns the topics' error codes in request order. */
    private String add(int version, String id, long producer, int epoch, String... topics) {
      return retry(
          () -> {
            ByteBuffer response =
                sendAndReceive(
                    ADD_PARTITIONS,
                    version,
                    out -> {
                      putString(out, id);
                      out.putLong(producer).putShort((short) epoch).putInt(topics.length);
                      for (String topic : topics) {
                        putString(out, topic);
                        out.putInt(1).putInt(0);
                      }
                    });
            return errors(response, topics);
          },
          errors -> RETRIABLE_ERRORS.stream().map(String::valueOf).anyMatch(errors::equals));
    }

    private short offsets(long producer, String topic, int generation, String member) {
      // TxnOffsetCommit v3 is the first version with a member id. It is a flexible version, so each
      // length is encoded as the length plus one.
      return retry(
          () -> {
            ByteBuffer response =
                sendAndReceive(
                    TXN_OFFSET_COMMIT,
                    3,
                    out -> {
                      out.put((byte) 0);
                      putCompactString(out, "x");
                      putCompactString(out, "g");
                      out.putLong(producer).putShort((short) 1).putInt(generation);
                      putCompactString(out, member);
                      out.put((byte) 0).put((byte) 2);
                      putCompactString(out, topic);
                      out.put((byte) 2).putInt(0).putLong(5).putInt(-1).put((byte) 0);
                      out.put((byte) 0).put((byte) 0).put((byte) 0);
                    });
            // Skip the tagged fields, throttle time, topic count, topic name, partition count and
            // partition index.
            return response.getShort(1 + 4 + 1 + 1 + topic.length() + 1 + 4);
          },
          error -> RETRIABLE_ERRORS.contains((int) error));
    }

    private static String errors(ByteBuffer response, String... topics) {
      response.position(4);
      List<String> found = new ArrayList<>();
      int count = response.getInt();
      String[] errorsByTopic = new String[topics.length];
      for (int i = 0; i < count; i++) {
        byte[] name = new byte[response.getShort()];
        response.get(name);
        response.getInt();
        response.getInt();
        errorsByTopic[List.of(topics).indexOf(new String(name, StandardCharsets.UTF_8))] =
            String.valueOf(response.getShort());
      }
      found.addAll(List.of(errorsByTopic));
      return String.join(" ", found);
    }

    /**
     * Sends a request, retrying on retriable errors as clients do. Returns the response buffer,
     * positioned after the throttle time field.
     */
    private ByteBuffer sendWithRetries(short api, int version, Consumer<ByteBuffer> body) {
      return retry(
          () -> sendAndReceive(api, version, body).position(4),
          response -> RETRIABLE_ERRORS.contains((int) response.getShort(4)));
    }

    /** Sends a request and returns the response after its correlation id. */
    private ByteBuffer sendAndReceive(short api, int version, Consumer<ByteBuffer> body)
        throws IOException {
      ByteBuffer frame = ByteBuffer.allocate(500);
      frame.putInt(0).putShort(api).putShort((short) version).putInt(1).putShort((short) -1);
      body.accept(frame);
      frame.putInt(0, frame.position() - 4);
      socket.getOutputStream().write(frame.array(), 0, frame.position());
      DataInputStream in = new DataInputStream(socket.getInputStream());
      byte[] bytes = new byte[in.readInt()];
      in.readFully(bytes);
      return ByteBuffer.wrap(bytes, 4, bytes.length - 4).slice();
    }

    private static void putString(ByteBuffer out, String text) {
      out.putShort((short) text.length()).put(text.getBytes(StandardCharsets.UTF_8));
    }

    private static void putCompactString(ByteBuffer out, String text) {
      out.put((byte) (text.length() + 1)).put(text.getBytes(StandardCharsets.UTF_8));
    }
  }
}
