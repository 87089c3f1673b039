package io.castellan.compat.kafka;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import io.castellan.compat.harness.CastellanProcess;
import io.castellan.compat.harness.LeakCheck;
import io.castellan.compat.harness.Matrix;
import io.castellan.compat.harness.Ports;
import io.castellan.compat.harness.ServerProcess;
import io.castellan.compat.harness.StockRelease;
import io.castellan.compat.harness.Waiting;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.condition.EnabledIf;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Tests that Kafka Connect copies a file through a topic to another file while its workers and the
 * broker are killed. It takes minutes, so it runs only in the full matrix.
 */
@ExtendWith(LeakCheck.class)
@EnabledIf("isFullMatrix")
class ConnectTest {
  private static final Duration LIMIT = Duration.ofMinutes(2);
  private static final String TOPIC = "lines";
  private static final int LINES = 2_000;

  private final int zooKeeperPort = Ports.free();
  private final int port = Ports.free();
  private final String bootstrap = "127.0.0.1:" + port;
  private Path directory = Path.of("");
  private Path in = Path.of("");
  private Path out = Path.of("");
  private int written;

  static boolean isAsked() {
    return Matrix.isFull();
  }

  @BeforeEach
  void makeDirectories(@TempDir Path temporary) throws IOException {
    directory = temporary;
    in = directory.resolve("in");
    out = directory.resolve("out");
    for (String name : List.of("kafka", "zookeeper", "worker")) {
      Files.createDirectory(directory.resolve(name));
    }
  }

  @ParameterizedTest
  @MethodSource("io.castellan.compat.harness.StockRelease#connect")
  void distributedWorkersSurviveWorkerAndBrokerFailures(StockRelease release) throws IOException {
    try (ServerProcess zooKeeper =
        CastellanProcess.zooKeeper(directory.resolve("zookeeper"), zooKeeperPort)) {
      ServerProcess broker = startBroker();
      try (ConnectWorkers workers = new ConnectWorkers(release, bootstrap, directory);
          Clerk clerk = new Clerk()) {
        workers.start();
        workers.start();
        write();
        workers.create(ConnectWorkers.source(in, TOPIC));
        workers.create(ConnectWorkers.sink(out, TOPIC));
        awaitArrival(workers);

        int first = workers.workerOf("source");
        write();
        workers.worker(first).kill();
        write();
        awaitArrival(workers);
        assertNotEquals(first, workers.workerOf("source"), "the worker that runs the source task");

        workers.start(first);
        write();
        broker.kill();
        broker = startBroker();
        write();
        awaitArrival(workers);
        Map<Integer, List<String>> values = clerk.values(bootstrap, TOPIC);
        if (release.isAtLeast(3, 4)) { // KIP-618
          assertEquals(Map.of(0, lines()), values, "each line is in the topic exactly once");
        }
      } finally {
        broker.close();
      }
      zooKeeper.stop();
    }
  }

  @ParameterizedTest
  @MethodSource("io.castellan.compat.harness.StockRelease#connect")
  void standaloneWorkerResumesAfterRestart(StockRelease release) throws IOException {
    Path own = directory.resolve("worker");
    List<Map<String, String>> connectors =
        List.of(ConnectWorkers.source(in, TOPIC), ConnectWorkers.sink(out, TOPIC));
    write();
    try (ServerProcess zooKeeper =
            CastellanProcess.zooKeeper(directory.resolve("zookeeper"), zooKeeperPort);
        ServerProcess broker = startBroker()) {
      for (int turn = 0; turn < 2; turn++) {
        try (ServerProcess worker = ConnectWorkers.alone(release, bootstrap, own, connectors)) {
          write();
          awaitArrival(worker);
          worker.stop();
        }
      }
      assertEquals(lines(), Files.readAllLines(out));
      broker.stop();
      zooKeeper.stop();
    }
  }

  private ServerProcess startBroker() {
    return CastellanProcess.kafka(
        directory.resolve("kafka"),
        port,
        "127.0.0.1:" + zooKeeperPort,
        "offsets.topic.num.partitions=3",
        "transaction.state.log.num.partitions=3",
        "transaction.abort.timed.out.transaction.cleanup.interval.ms=1000");
  }

  /** Appends lines to the source file. */
  private void write() throws IOException {
    List<String> more =
        IntStream.range(written, written + LINES).mapToObj(i -> "line " + i).toList();
    Files.write(in, more, StandardOpenOption.CREATE, StandardOpenOption.APPEND);
    written += LINES;
  }

  private List<String> lines() {
    return IntStream.range(0, written).mapToObj(i -> "line " + i).toList();
  }

  private void awaitArrival(ConnectWorkers workers) {
    try {
      awaitArrival();
    } catch (IllegalStateException e) {
      throw new AssertionError(e.getMessage() + "\n" + workers.output(), e);
    }
  }

  private void awaitArrival(ServerProcess worker) {
    try {
      awaitArrival();
    } catch (IllegalStateException e) {
      throw new AssertionError(e.getMessage() + "\n" + worker.output(), e);
    }
  }

  /**
   * Waits until all lines are in the sink file in order. A sink that was killed may have repeated
   * some.
   */
  private void awaitArrival() {
    List<String> expected = lines();
    Waiting.until(
        expected.size() + " lines in " + out,
        LIMIT,
        () -> Files.readAllLines(out).stream().distinct().toList().equals(expected));
  }
}
