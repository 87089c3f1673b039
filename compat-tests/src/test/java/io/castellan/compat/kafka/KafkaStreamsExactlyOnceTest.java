package io.castellan.compat.kafka;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.compat.client.WordCountStreamsApp;
import io.castellan.compat.client.WordCountTopicPrinter;
import io.castellan.compat.harness.ApacheRelease;
import io.castellan.compat.harness.ApacheServerLauncher;
import io.castellan.compat.harness.CastellanLauncher;
import io.castellan.compat.harness.ProcessLeakCheck;
import io.castellan.compat.harness.TestServer;
import io.castellan.testing.CompatibilityMatrix;
import io.castellan.testing.FreePorts;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Runs a Kafka Streams word count while the application and the broker are killed. For each word,
 * the emitted counts must be 1, 2, 3 and so on up to its number of occurrences, without gaps or
 * duplicates.
 */
@ExtendWith(ProcessLeakCheck.class)
class KafkaStreamsExactlyOnceTest {
  private static final String INPUT = "texts";
  private static final String OUTPUT = "counts";

  /**
   * The number of two-word input records per test round. It is large enough that the test kills a
   * process before all of them are processed.
   */
  private static final int RECORDS = CompatibilityMatrix.isFull() ? 20_000 : 5_000;

  private static final int ROUNDS = 3;

  /**
   * Short session timeouts, so that a killed member is detected quickly with either group protocol.
   */
  private static final String[] BROKER_CONFIG = {
    "offsets.topic.num.partitions=3",
    "transaction.state.log.num.partitions=3",
    "transaction.abort.timed.out.transaction.cleanup.interval.ms=1000",
    "group.initial.rebalance.delay.ms=0",
    "group.streams.min.session.timeout.ms=6000",
    "group.streams.session.timeout.ms=6000",
    "group.streams.min.heartbeat.interval.ms=500",
    "group.streams.heartbeat.interval.ms=500"
  };

  /** A Kafka Streams release and its config overrides. */
  record Application(ApacheRelease release, List<String> config) {
    static Application of(ApacheRelease release, String... config) {
      return new Application(release, List.of(config));
    }

    @Override
    public String toString() {
      return release.id() + " " + String.join(" ", config);
    }
  }

  static List<Application> applications() {
    String exactlyOnce = "processing.guarantee=exactly_once_v2";
    return CompatibilityMatrix.isFull()
        ? List.of(
            Application.of(ApacheRelease.STREAMS_2_7_2, "processing.guarantee=exactly_once"),
            Application.of(ApacheRelease.STREAMS_2_7_2, "processing.guarantee=exactly_once_beta"),
            Application.of(ApacheRelease.STREAMS_3_4_1, exactlyOnce),
            Application.of(ApacheRelease.STREAMS_3_9_2, exactlyOnce),
            Application.of(ApacheRelease.STREAMS_4_4_0, exactlyOnce),
            Application.of(ApacheRelease.STREAMS_4_4_0, exactlyOnce, "group.protocol=streams"))
        : List.of(Application.of(ApacheRelease.STREAMS_3_4_1, exactlyOnce));
  }

  private final int zooKeeperPort = FreePorts.free();
  private final int port = FreePorts.free();
  private final String bootstrap = "127.0.0.1:" + port;

  @ParameterizedTest
  @MethodSource("applications")
  void countsEveryWordExactlyOnceAcrossCrashes(Application application, @TempDir Path directory)
      throws Exception {
    Files.createDirectories(directory.resolve("kafka"));
    try (TestServer zooKeeper =
            CastellanLauncher.zooKeeper(
                Files.createDirectory(directory.resolve("zookeeper")), zooKeeperPort);
        KafkaTestSetupClient testClient = new KafkaTestSetupClient()) {
      TestServer broker = startBroker(directory);
      TestServer counter = null;
      try {
        testClient.createTopic(bootstrap, INPUT, 3);
        testClient.createTopic(bootstrap, OUTPUT, 3);
        counter = start(application, directory, "first");
        write(testClient);
        awaitCounts(testClient, 1);
        counter.kill();
        counter = start(application, directory, "second");
        write(testClient);
        awaitCounts(testClient, 2 * RECORDS + 1);
        broker.kill();
        broker = startBroker(directory);
        write(testClient);
        assertCountedOnce(awaitCounts(testClient, 2 * ROUNDS * RECORDS));
        counter.stop();
      } catch (AssertionError | RuntimeException e) {
        throw new AssertionError(
            e.getMessage() + "\n" + (counter == null ? "" : counter.output()), e);
      } finally {
        if (counter != null) {
          counter.kill();
        }
        broker.close();
      }
      zooKeeper.stop();
    }
  }

  private TestServer startBroker(Path directory) {
    return CastellanLauncher.kafka(
        directory.resolve("kafka"), port, "127.0.0.1:" + zooKeeperPort, BROKER_CONFIG);
  }

  /**
   * Starts the application with an empty state directory, so that it restores its state from the
   * broker.
   */
  private TestServer start(Application application, Path directory, String stateDirectory) {
    List<String> config =
        new ArrayList<>(
            List.of(
                "application.id=counter",
                "bootstrap.servers=" + bootstrap,
                "state.dir=" + directory.resolve(stateDirectory),
                "replication.factor=1",
                "producer.transaction.timeout.ms=10000"));
    config.addAll(application.config);
    if (!config.contains("group.protocol=streams")) {
      // Set the session timeout only for the classic protocol. With the streams group protocol, the
      // broker sets it.
      config.add("session.timeout.ms=6000");
    }
    Path file = ApacheServerLauncher.write(directory.resolve("application.properties"), config);
    return ApacheServerLauncher.startProgram(
        application.release,
        WordCountStreamsApp.class,
        List.of(INPUT, OUTPUT, file.toString()),
        directory);
  }

  /**
   * Writes records that each contain the word "value" and one of {@link #RECORDS} distinct numbers.
   */
  private void write(KafkaTestSetupClient testClient) {
    testClient.write(bootstrap, INPUT, RECORDS);
  }

  private String awaitCounts(KafkaTestSetupClient testClient, int count) {
    return testClient.run(WordCountTopicPrinter.class, bootstrap, OUTPUT, String.valueOf(count));
  }

  private static void assertCountedOnce(String lines) {
    Map<String, List<Long>> counts =
        lines
            .lines()
            .map(line -> line.split(" ", 2))
            .collect(
                Collectors.groupingBy(
                    parts -> parts[0],
                    TreeMap::new,
                    Collectors.mapping(parts -> Long.parseLong(parts[1]), Collectors.toList())));
    assertEquals(RECORDS + 1, counts.size(), "distinct words");
    counts
        .entrySet()
        .removeIf(word ->
            word.getValue()
                .equals(upTo(word.getKey().equals("value") ? ROUNDS * RECORDS : ROUNDS)));
    assertEquals(Map.of(), counts, "words that were not counted exactly once per occurrence");
  }

  private static List<Long> upTo(int last) {
    return LongStream.rangeClosed(1, last).boxed().toList();
  }
}
