package io.castellan.compat.kafka;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.compat.harness.ApacheRelease;
import io.castellan.compat.harness.JavaCommandBuilder;
import io.castellan.compat.harness.Recordings;
import io.castellan.testing.FullMatrix;
import io.castellan.testing.Seeds;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.URL;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/**
 * Plays each {@link TxnHistory} on Castellan's transaction coordinator and on Apache Kafka's. Their
 * answers, records and markers must be the same.
 */
class TxnCoordinatorParityTest {
  private static final ApacheRelease APACHE = ApacheRelease.KAFKA_4_4_0;
  private static final int RECORDED_SEEDS = 200;
  private static final int STEPS_SHOWN = 12;

  /** The recording has checksums. The other test shows the step that differs. */
  @Test
  void matchesTheRecordedHistories() throws Exception {
    Recordings.assertMatch(
        "kafka/txn-coordinator-" + APACHE.version(),
        "seed",
        () -> {
          try (ApacheCoordinator apache = new ApacheCoordinator()) {
            return checksums(apache);
          }
        },
        () -> checksums(new SimulatedTxnCoordinator()));
  }

  @Test
  @FullMatrix
  void matchesApacheKafkaStepByStep() throws IOException {
    try (ApacheCoordinator apache = new ApacheCoordinator()) {
      for (int seed = 0; seed < Seeds.count(5_000); seed++) {
        List<String> expected = TxnHistory.play(seed, apache);
        List<String> actual = TxnHistory.play(seed, new SimulatedTxnCoordinator());
        int step = Arrays.mismatch(expected.toArray(), actual.toArray());
        if (step >= 0) {
          List<String> before = expected.subList(Math.max(0, step - STEPS_SHOWN), step);
          assertEquals(
              expected.get(step),
              actual.get(step),
              "seed " + seed + ", after\n" + String.join("\n", before) + "\n");
        }
      }
    }
  }

  private static String checksums(UnaryOperator<String> coordinator) {
    return IntStream.range(0, RECORDED_SEEDS)
        .mapToObj(
            seed -> "seed %d %08x\n".formatted(seed, TxnHistory.play(seed, coordinator).hashCode()))
        .collect(Collectors.joining());
  }

  /** The process that runs Apache Kafka's coordinator. */
  private static final class ApacheCoordinator implements UnaryOperator<String>, AutoCloseable {
    private final Process process;
    private final PrintStream commands;
    private final BufferedReader events;

    ApacheCoordinator() throws IOException {
      URL resource = Objects.requireNonNull(getClass().getResource("ApacheTxnCoordinator.java"));
      String source = Path.of(URI.create(resource.toString())).toString();
      process =
          new ProcessBuilder(
                  JavaCommandBuilder.command(
                      APACHE.jvmFlags("ERROR"), APACHE.classPath(), source, List.of()))
              .redirectError(ProcessBuilder.Redirect.INHERIT)
              .start();
      commands = new PrintStream(process.getOutputStream(), true, UTF_8);
      events = process.inputReader(UTF_8);
    }

    @Override
    public String apply(String command) {
      commands.println(command);
      try {
        return Objects.requireNonNull(events.readLine(), "Apache Kafka's coordinator has exited");
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }

    @Override
    public void close() {
      process.destroyForcibly().onExit().join();
    }
  }
}
