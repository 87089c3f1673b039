package io.castellan.compat.amqp;

import static org.junit.jupiter.api.Assertions.assertIterableEquals;

import io.castellan.compat.amqp.FateStep.Kind;
import io.castellan.compat.harness.Recordings;
import io.castellan.testing.CompatibilityMatrix;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Runs random declarations, TTLs, limits, rejections and deletions on RabbitMQ and on Castellan,
 * and compares where each message ends, and how it got there.
 *
 * <p>After each step, a server must reach the queue lengths that {@link FateModel} predicts. So no
 * step races with the last one, however slow the machine is. RabbitMQ's side of the first seeds is
 * recorded, and {@code -Dcastellan.amqp.seeds=7-9} chooses others.
 */
class MessageFateTest {
  private static final int STEPS = 150;
  private static final int RECORDED_SEEDS = 4;

  static LongStream seeds() {
    return AmqpDifferentialTest.seedRange(CompatibilityMatrix.isFull() ? 100 : RECORDED_SEEDS);
  }

  @ParameterizedTest(name = "seed {0}")
  @MethodSource("seeds")
  void eachMessageEndsWhereItDoesOnRabbitMq(long seed) throws Exception {
    List<FateStep> steps = RandomFates.generate(seed, STEPS);
    Callable<List<String>> rabbit = () -> FateClient.run(Product.RABBITMQ, steps);
    List<String> expected =
        seed < RECORDED_SEEDS
            ? Recordings.lines("rabbitmq/message-fates-" + seed + "-4.2.5", rabbit)
            : rabbit.call();
    assertIterableEquals(
        expected, FateClient.run(Product.CASTELLAN, steps), () -> String.join("\n", expected));
  }

  /**
   * A few dead letters leave before a deletion takes effect, but several megabytes do not. RabbitMQ
   * orders rejections and a deletion only in a classic queue.
   */
  @Test
  void aBurstOfDeadLettersOutlivesItsQueue() throws Exception {
    List<FateStep> steps = new ArrayList<>();
    for (Kind kind : List.of(Kind.DECLARE, Kind.DECLARE_TRANSIENT, Kind.DECLARE_EXCLUSIVE)) {
      Map<String, Object> arguments =
          Map.of(
              "x-dead-letter-exchange", FateStep.DEAD_LETTERS, "x-dead-letter-routing-key", "none");
      steps.add(new FateStep(kind, "q", "", new TreeMap<>(arguments)));
      for (int i = 0; i < 40; i++) {
        String message = String.format(Locale.ROOT, "m%03d", steps.size());
        steps.add(new FateStep(Kind.PUBLISH, "q", message, Map.of("padding", 120_000)));
        steps.add(new FateStep(Kind.GET, "q", message));
      }
      steps.add(new FateStep(Kind.REJECT_ALL_THEN_DELETE, "q", ""));
    }
    assertIterableEquals(
        Recordings.lines(
            "rabbitmq/message-fates-burst-4.2.5", () -> FateClient.run(Product.RABBITMQ, steps)),
        FateClient.run(Product.CASTELLAN, steps));
  }
}
