package io.castellan.compat.amqp;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.fail;

import io.castellan.compat.harness.Recordings;
import io.castellan.testing.Await;
import io.castellan.testing.CompatibilityMatrix;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Applies the same random operations to RabbitMQ and Castellan, and compares all that they send.
 *
 * <p>Even seeds use classic queues, and odd seeds quorum queues. {@code -Dcastellan.amqp.seeds=7-9}
 * chooses the seeds. With {@code -Dcastellan.amqp.only=rabbitmq}, RabbitMQ is compared with itself,
 * which shows whether a difference is due to timing.
 *
 * <p>RabbitMQ's side of the first seeds is recorded.
 */
class AmqpDifferentialTest {
  private static final int OPERATIONS = 250;
  private static final int RECORDED_SEEDS = 2;
  private static final Duration TIMEOUT = Duration.ofSeconds(20);
  private static final int TRANSCRIPT_LINES = Integer.getInteger("castellan.amqp.transcript", 40);

  static LongStream seeds() {
    return seedRange(CompatibilityMatrix.isFull() ? 100 : RECORDED_SEEDS);
  }

  /** Returns the first seeds, unless {@code castellan.amqp.seeds} names others. */
  static LongStream seedRange(int count) {
    String[] range = System.getProperty("castellan.amqp.seeds", "0-" + (count - 1)).split("-", 2);
    return LongStream.rangeClosed(
        Long.parseLong(range[0]), Long.parseLong(range[range.length - 1]));
  }

  @ParameterizedTest(name = "seed {0}")
  @MethodSource("seeds")
  void bothServersSendTheSame(long seed) throws Exception {
    QueueType type = seed % 2 == 0 ? QueueType.CLASSIC : QueueType.QUORUM;
    if (seed < RECORDED_SEEDS && Product.CASTELLAN.isSelected()) {
      String name = "rabbitmq/random-operations-" + seed + "-4.2.5";
      replay(seed, type, Recordings.lines(name, () -> runOnBoth(seed, type)));
    } else {
      runOnBoth(seed, type);
    }
  }

  private static void replay(long seed, QueueType type, List<String> transcript)
      throws IOException {
    RandomOperations operations = new RandomOperations(seed, type);
    try (Vhost vhost = Vhost.create(Product.CASTELLAN.shared());
        RecordingClient client = new RecordingClient(vhost, type)) {
      int line = 0;
      for (int step = 1; step <= OPERATIONS; step++) {
        Operation operation = operations.next();
        assertEquals(transcript.get(line++), operation.toString(), "the recorded operation");
        List<String> expected =
            transcript.stream().skip(line).takeWhile(text -> !text.matches("\\d> .*")).toList();
        client.apply(operation);
        Await.eventually(
            "the responses to line " + line + " of the recording",
            TIMEOUT,
            () -> {
              if (!expected.equals(client.observed())) {
                client.settle();
              }
              assertEquals(expected, client.observed());
            });
        line += expected.size();
        operations.update(client);
      }
    }
  }

  /**
   * Returns each operation and RabbitMQ's responses, which are complete once both servers agree.
   */
  private static List<String> runOnBoth(long seed, QueueType type) throws IOException {
    RandomOperations operations = new RandomOperations(seed, type);
    List<String> transcript = new ArrayList<>();
    Product subject = Product.CASTELLAN.isSelected() ? Product.CASTELLAN : Product.RABBITMQ;
    try (Vhost referenceVhost = Vhost.create(Product.RABBITMQ.shared());
        Vhost subjectVhost = Vhost.create(subject.shared());
        RecordingClient expected = new RecordingClient(referenceVhost, type);
        RecordingClient actual = new RecordingClient(subjectVhost, type)) {
      for (int step = 1; step <= OPERATIONS; step++) {
        Operation operation = operations.next();
        transcript.add(operation.toString());
        try {
          expected.apply(operation);
          actual.apply(operation);
          awaitAgreement(expected, actual);
        } catch (IOException | RuntimeException e) {
          int from = Math.max(0, transcript.size() - TRANSCRIPT_LINES);
          fail(
              "Seed %d differs or fails at operation %d:\n%s\nrabbitmq:\n%s\n%s:\n%s"
                  .formatted(
                      seed,
                      step,
                      String.join("\n", transcript.subList(from, transcript.size())),
                      String.join("\n", expected.observed()),
                      subject,
                      String.join("\n", actual.observed())),
              e);
        }
        transcript.addAll(expected.observed());
        operations.update(expected);
      }
    }
    return transcript;
  }

  /** Allows for the effects that no round trip waits for, such as those of a closed channel. */
  private static void awaitAgreement(RecordingClient expected, RecordingClient actual) {
    Await.until(
        "the servers to agree",
        TIMEOUT,
        () -> {
          if (!expected.observed().equals(actual.observed())) {
            expected.settle();
            actual.settle();
          }
          return expected.observed().equals(actual.observed());
        });
  }
}
