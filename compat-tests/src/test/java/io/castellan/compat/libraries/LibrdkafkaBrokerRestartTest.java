package io.castellan.compat.libraries;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.compat.harness.CastellanLauncher;
import io.castellan.compat.harness.JavaCommandBuilder;
import io.castellan.compat.harness.ProcessLeakCheck;
import io.castellan.compat.harness.TestServer;
import io.castellan.testing.FreePorts;
import io.castellan.testing.ThirdParty;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.Writer;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests that a librdkafka producer keeps its queued records while its only broker restarts.
 * librdkafka fails the queued records of a topic that a broker reports as unknown, so the broker
 * must not respond before it has loaded its topics.
 */
@ExtendWith(ProcessLeakCheck.class)
class LibrdkafkaBrokerRestartTest {
  private final int zooKeeperPort = FreePorts.free();
  private final int kafkaPort = FreePorts.free();

  private TestServer start(Path directory) {
    return CastellanLauncher.combined(
        directory, zooKeeperPort, kafkaPort, List.of(), JavaCommandBuilder.LIGHTWEIGHT_OPTIONS);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void queuedRecordsSurviveBrokerRestart(boolean killed, @TempDir Path directory) throws Exception {
    String python =
        ExternalProgramRunner.firstThatRuns(
                "python3", "/usr/bin/python3", "-c", "import confluent_kafka")
            .orElse("");
    ThirdParty.require(
        !python.isEmpty(),
        "librdkafka for Python is not installed (Debian: python3-confluent-kafka)");
    TestServer server = start(directory);
    Process producer =
        new ProcessBuilder(
                python,
                ExternalProgramRunner.script("queued_producer.py"),
                "127.0.0.1:" + kafkaPort,
                "queued")
            // Discard standard error, where librdkafka logs the broker restart.
            .redirectError(ProcessBuilder.Redirect.DISCARD)
            .start();
    try (BufferedReader producerOutput = producer.inputReader()) {
      Writer producerInput = producer.outputWriter();
      requestRecords(producerInput, 1_000);
      assertEquals("queued 1000", producerOutput.readLine());
      assertEquals("delivered 1000", producerOutput.readLine());
      if (killed) {
        server.kill();
      } else {
        server.close();
      }
      requestRecords(producerInput, 50_000);
      assertEquals("queued 51000", producerOutput.readLine());
      server = start(directory);
      requestRecords(producerInput, 4_000);
      assertEquals("queued 55000", producerOutput.readLine());
      producerInput.close();
      assertEquals("delivered 55000, failed 0 [], left 0", producerOutput.readLine());
      assertEquals("read 55000", producerOutput.readLine());
    } finally {
      producer.destroyForcibly().waitFor();
      server.close();
    }
  }

  private static void requestRecords(Writer producerInput, int count) throws IOException {
    producerInput.write(count + "\n");
    producerInput.flush();
  }
}
