package io.castellan.compat.kafka;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import io.castellan.compat.harness.ApacheRelease;
import io.castellan.compat.harness.CastellanLauncher;
import io.castellan.compat.harness.ProcessLeakCheck;
import io.castellan.compat.harness.TestServer;
import io.castellan.testing.Await;
import io.castellan.testing.FreePorts;
import io.castellan.testing.FullMatrix;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Tests that Kafka Connect copies a file through a topic to another file while its workers and the
 * broker are killed. It takes minutes, so it runs only with {@code castellan.matrix=full}.
 */
@ExtendWith(ProcessLeakCheck.class)
@FullMatrix
class KafkaConnectCompatTest {
  private static final Duration TIMEOUT = Duration.ofMinutes(2);
  private static final String TOPIC = "lines";
  private static final int LINES_PER_WRITE = 2_000;

  private final int zooKeeperPort = FreePorts.free();
  private final int port = FreePorts.free();
  private final String bootstrap = "127.0.0.1:" + port;
  private Path directory = Path.of("");
  private Path sourceFile = Path.of("");
  private Path sinkFile = Path.of("");
  private int written;

  @BeforeEach
  void makeDirectories(@TempDir Path temporary) throws IOException {
    directory = temporary;
    sourceFile = directory.resolve("in");
    sinkFile = directory.resolve("out");
    for (String name : List.of("kafka", "zookeeper", "worker")) {
      Files.createDirectory(directory.resolve(name));
    }
  }

  @ParameterizedTest
  @MethodSource("io.castellan.compat.harness.ApacheRelease#connect")
  void distributedWorkersSurviveWorkerAndBrokerFailures(ApacheRelease release) throws IOException {
    try (TestServer zooKeeper =
        CastellanLauncher.zooKeeper(directory.resolve("zookeeper"), zooKeeperPort)) {
      TestServer broker = startBroker();
      try (KafkaConnectTestCluster workers =
              new KafkaConnectTestCluster(release, bootstrap, directory);
          KafkaTestSetupClient testClient = new KafkaTestSetupClient()) {
        workers.start();
        workers.start();
        appendLines();
        workers.create(KafkaConnectTestCluster.source(sourceFile, TOPIC));
        workers.create(KafkaConnectTestCluster.sink(sinkFile, TOPIC));
        awaitSinkOutput(workers);

        int first = workers.workerOf("source");
        appendLines();
        workers.worker(first).kill();
        appendLines();
        awaitSinkOutput(workers);
        assertNotEquals(first, workers.workerOf("source"), "the worker that runs the source task");

        workers.start(first);
        appendLines();
        broker.kill();
        broker = startBroker();
        appendLines();
        awaitSinkOutput(workers);
        Map<Integer, List<String>> values = testClient.values(bootstrap, TOPIC);
        if (release.isAtLeast(3, 4)) {
          // check for duplicates only with releases that support exactly-once source connectors
          // (KIP-618)
          assertEquals(Map.of(0, lines()), values, "each line is in the topic exactly once");
        }
      } finally {
        broker.close();
      }
      zooKeeper.stop();
    }
  }

  @ParameterizedTest
  @MethodSource("io.castellan.compat.harness.ApacheRelease#connect")
  void standaloneWorkerResumesAfterRestart(ApacheRelease release) throws IOException {
    Path workerDirectory = directory.resolve("worker");
    List<Map<String, String>> connectors =
        List.of(
            KafkaConnectTestCluster.source(sourceFile, TOPIC),
            KafkaConnectTestCluster.sink(sinkFile, TOPIC));
    appendLines();
    try (TestServer zooKeeper =
            CastellanLauncher.zooKeeper(directory.resolve("zookeeper"), zooKeeperPort);
        TestServer broker = startBroker()) {
      for (int attempt = 0; attempt < 2; attempt++) {
        try (TestServer worker =
            KafkaConnectTestCluster.startStandalone(
                release, bootstrap, workerDirectory, connectors)) {
          appendLines();
          awaitSinkOutput(worker);
          worker.stop();
        }
      }
      assertEquals(lines(), Files.readAllLines(sinkFile));
      broker.stop();
      zooKeeper.stop();
    }
  }

  private TestServer startBroker() {
    return CastellanLauncher.kafka(
        directory.resolve("kafka"),
        port,
        "127.0.0.1:" + zooKeeperPort,
        "offsets.topic.num.partitions=3",
        "transaction.state.log.num.partitions=3",
        "transaction.abort.timed.out.transaction.cleanup.interval.ms=1000");
  }

  /** Appends lines to the source file. */
  private void appendLines() throws IOException {
    List<String> more =
        IntStream.range(written, written + LINES_PER_WRITE).mapToObj(i -> "line " + i).toList();
    Files.write(sourceFile, more, StandardOpenOption.CREATE, StandardOpenOption.APPEND);
    written += LINES_PER_WRITE;
  }

  private List<String> lines() {
    return IntStream.range(0, written).mapToObj(i -> "line " + i).toList();
  }

  private void awaitSinkOutput(KafkaConnectTestCluster workers) {
    try {
      awaitSinkOutput();
    } catch (IllegalStateException e) {
      throw new AssertionError(e.getMessage() + "\n" + workers.output(), e);
    }
  }

  private void awaitSinkOutput(TestServer worker) {
    try {
      awaitSinkOutput();
    } catch (IllegalStateException e) {
      throw new AssertionError(e.getMessage() + "\n" + worker.output(), e);
    }
  }

  /**
   * Waits until the sink file contains all source lines in order. Duplicates are ignored, because a
   * sink connector that was killed may write lines again.
   */
  private void awaitSinkOutput() {
    List<String> expected = lines();
    Await.until(
        expected.size() + " lines in " + sinkFile,
        TIMEOUT,
        () -> Files.readAllLines(sinkFile).stream().distinct().toList().equals(expected));
  }
}
