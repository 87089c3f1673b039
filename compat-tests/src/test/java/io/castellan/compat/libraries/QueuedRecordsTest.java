package io.castellan.compat.libraries;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.compat.harness.CastellanProcess;
import io.castellan.compat.harness.Jvm;
import io.castellan.compat.harness.LeakCheck;
import io.castellan.compat.harness.Ports;
import io.castellan.compat.harness.ServerProcess;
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
@ExtendWith(LeakCheck.class)
class QueuedRecordsTest {
  private final int zooKeeperPort = Ports.free();
  private final int kafkaPort = Ports.free();

  private ServerProcess start(Path directory) {
    return CastellanProcess.both(directory, zooKeeperPort, kafkaPort, List.of(), Jvm.LIGHT);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void queuedRecordsSurviveBrokerRestart(boolean killed, @TempDir Path directory) throws Exception {
    String python =
        Programs.firstThatRuns("python3", "/usr/bin/python3", "-c", "import confluent_kafka")
            .orElse("");
    Programs.need(
        !python.isEmpty(),
        "librdkafka for Python is not installed (Debian: python3-confluent-kafka)");
    ServerProcess server = start(directory);
    Process producer =
        new ProcessBuilder(
                python, Programs.script("queued_producer.py"), "127.0.0.1:" + kafkaPort, "queued")
            .redirectError(ProcessBuilder.Redirect.DISCARD) // librdkafka logs the restart there
            .start();
    try (BufferedReader said = producer.inputReader()) {
      Writer orders = producer.outputWriter();
      order(orders, 1_000);
      assertEquals("queued 1000", said.readLine());
      assertEquals("delivered 1000", said.readLine());
      if (killed) {
        server.kill();
      } else {
        server.close();
      }
      order(orders, 50_000);
      assertEquals("queued 51000", said.readLine());
      server = start(directory);
      order(orders, 4_000);
      assertEquals("queued 55000", said.readLine());
      orders.close();
      assertEquals("delivered 55000, failed 0 [], left 0", said.readLine());
      assertEquals("read 55000", said.readLine());
    } finally {
      producer.destroyForcibly().waitFor();
      server.close();
    }
  }

  private static void order(Writer orders, int count) throws IOException {
    orders.write(count + "\n");
    orders.flush();
  }
}
