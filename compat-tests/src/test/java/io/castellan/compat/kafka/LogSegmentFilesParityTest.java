package io.castellan.compat.kafka;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.compat.client.LogAdminOperationsScenario;
import io.castellan.compat.harness.ApacheCliToolRunner;
import io.castellan.compat.harness.ApacheRelease;
import io.castellan.compat.harness.CliToolResult;
import io.castellan.compat.harness.CliTranscriptAssertions;
import io.castellan.compat.harness.JmxClient;
import io.castellan.compat.harness.MetadataMode;
import io.castellan.compat.harness.ProcessLeakCheck;
import io.castellan.compat.harness.RealProcesses;
import io.castellan.compat.harness.Recordings;
import io.castellan.compat.harness.SingleBroker;
import io.castellan.testing.Await;
import io.castellan.testing.CompatibilityMatrix;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Performs the same log operations on an Apache Kafka broker and a Castellan broker, each with two
 * log directories, and compares the responses, the log files' digests, and the MBeans.
 */
@ExtendWith(ProcessLeakCheck.class)
@RealProcesses("MBeans")
class LogSegmentFilesParityTest {
  private static final int ATTEMPTS = 3;
  private static final String MBEANS = "? MBeans\n";
  private static final Pattern COUNTER =
      Pattern.compile("(name=LogEndOffset|ReplicasCount).*/Value|MessagesInPerSec,type.*/Count");

  @ParameterizedTest(name = "retention {0}")
  @ValueSource(booleans = {false, true})
  void logOperationsYieldSameResponsesFilesAndMBeansAsApacheKafka(
      boolean retention, @TempDir Path root) throws Exception {
    CompatibilityMatrix.sample(!retention);
    // The client's codec libraries determine the bytes of the batches, so its release is fixed.
    // The JDK's gzip must be zlib's, as on Debian, and not zlib-ng's.
    try (ApacheCliToolRunner client = ApacheCliToolRunner.forLongRuns(ApacheRelease.KAFKA_3_9_2)) {
      String[] expected =
          Recordings.text(
                  retention ? "kafka/log-retention-3.4.1" : "kafka/log-operations-3.4.1",
                  () -> runOnApacheKafka(client, root.resolve("apache"), retention))
              .split(Pattern.quote(MBEANS), 2);
      Map<String, String> apacheBeans = parseMBeans(expected[1]);
      Outcome found =
          runScenario(
              client,
              SingleBroker::castellan,
              root.resolve("castellan"),
              retention,
              beans -> {
                requireNoExtraMBeans(apacheBeans, beans);
                requireEqualCounts(apacheBeans, beans);
              });
      CliTranscriptAssertions.assertEqual("? ", expected[0], found.transcript);
    }
  }

  private record Outcome(String transcript, Map<String, String> beans) {}

  /** Lists the counters with their values, and then each set of attributes with its MBeans. */
  private static String formatMBeans(Map<String, String> beans) {
    StringBuilder text = new StringBuilder(MBEANS);
    beans.forEach((name, value) -> {
      if (COUNTER.matcher(name).find()) {
        text.append(name + " is " + number(value) + "\n");
      }
    });
    Map<String, String> attributes = new TreeMap<>();
    for (String name : normalizedNames(beans)) {
      int slash = name.lastIndexOf('/');
      attributes.merge(name.substring(0, slash), " " + name.substring(slash + 1), String::concat);
    }
    Map<String, String> groups = new TreeMap<>();
    attributes.forEach(
        (bean, names) -> groups.merge(names.strip(), "  " + bean + "\n", String::concat));
    groups.forEach((names, members) -> text.append(names + "\n" + members));
    return text.toString();
  }

  /** Reverses {@link #formatMBeans}. An attribute that is not a counter has an empty value. */
  private static Map<String, String> parseMBeans(String text) {
    Map<String, String> beans = new TreeMap<>();
    List<String> attributes = List.of();
    for (String line : text.lines().toList()) {
      String[] counter = line.split(" is ", 2);
      if (counter.length == 2) {
        beans.put(counter[0], counter[1]);
      } else if (line.startsWith(" ")) {
        attributes.forEach(attribute -> beans.putIfAbsent(line.strip() + "/" + attribute, ""));
      } else {
        attributes = List.of(line.split(" "));
      }
    }
    return beans;
  }

  /**
   * Runs the test's log operations on Apache Kafka, and starts over if the broker misbehaves. An
   * Apache broker occasionally never finishes moving a log to another directory.
   */
  private static String runOnApacheKafka(
      ApacheCliToolRunner client, Path directory, boolean retention) throws Exception {
    for (int attempt = 1; ; attempt++) {
      try {
        Outcome outcome =
            runScenario(client, SingleBroker::apache, directory, retention, beanValues -> {});
        assertTrue(
            wasCleanlyShutDown(directory, "a") && wasCleanlyShutDown(directory, "b"),
            "Apache Kafka did not close the logs of both directories");
        // The MBeans of the finished move may or may not be gone yet.
        outcome
            .beans
            .keySet()
            .removeIf(name -> name.matches(".*(is-future|ReplicaAlterLogDirsThread).*"));
        return outcome.transcript + formatMBeans(outcome.beans);
      } catch (AssertionError e) {
        if (attempt == ATTEMPTS || !String.valueOf(e.getMessage()).contains("the move did not")) {
          throw e;
        }
        System.err.println("Apache Kafka starts over after attempt " + attempt + ": " + e);
      }
      Files.move(directory, directory.resolveSibling("apache-" + attempt));
    }
  }

  private static boolean wasCleanlyShutDown(Path directory, String logDir) {
    return Files.exists(directory.resolve(logDir).resolve(".kafka_cleanshutdown"));
  }

  /** Matches MBeans that are newer than the Apache Kafka release under test. */
  private static final String NEWER_MBEANS =
      ".*(AddPartitionsToTxnManager|Cordoned|RetentionSizeInPercent|ProducerIdCount"
          + "|BrokerRequestHandlerAvgIdlePercent|AvgIdleRatio,type=ControllerEventManager"
          + "|Share(Fetch|Acknowledgement|GroupMetrics|SessionCache)|share-coordinator-metrics"
          + "|DeprecatedRequestsPerSec"
          + "|EventQueueProcessingTimeMs|(protocol|state)=\\w+,type=group-coordinator-metrics"
          + "|type=group-coordinator-metrics/(event-|thread-idle|batch-flush|\\w+-group-rebalance)).*";

  /** Matches MBeans that Apache Kafka has only in ZooKeeper mode, and Castellan in both modes. */
  private static final String ZOOKEEPER_MODE_MBEANS =
      "kafka.controller:.*type=Controller(Stats|EventManager)/.*";

  /** Matches the Raft metrics that Kafka 4 added. */
  private static final String NEWER_RAFT_MBEANS =
      ".*raft-metrics/(number-of-(observers|voters)|uncommitted-voter-change)";

  /** Checks that every Castellan MBean and attribute also exists in Apache Kafka. */
  private static void requireNoExtraMBeans(
      Map<String, String> apache, Map<String, String> castellan) {
    Set<String> unknown = normalizedNames(castellan);
    unknown.removeAll(normalizedNames(apache));
    unknown.removeIf(name -> name.matches(NEWER_MBEANS));
    unknown.removeIf(name -> MetadataMode.isKraft() && name.matches(ZOOKEEPER_MODE_MBEANS));
    unknown.removeIf(name -> MetadataMode.isKraft() && name.matches(NEWER_RAFT_MBEANS));
    if (!unknown.isEmpty()) {
      throw new IllegalStateException("MBeans that Apache Kafka does not have: " + unknown);
    }
  }

  /**
   * Checks that the MBeans for log end offset, replica count and message count have the same values
   * on Apache Kafka and Castellan. The caller retries on failure, because a broker may register a
   * log's MBeans shortly after it creates the log.
   */
  private static void requireEqualCounts(
      Map<String, String> apache, Map<String, String> castellan) {
    int equal = 0;
    for (var entry : castellan.entrySet()) {
      String name = entry.getKey();
      if (apache.containsKey(name) && COUNTER.matcher(name).find()) {
        String expected = number(apache.get(name));
        if (!expected.equals(number(entry.getValue()))) {
          throw new IllegalStateException(
              name + ": " + entry.getValue() + " (expected: " + expected + ")");
        }
        equal++;
      }
    }
    if (equal <= 8) {
      throw new IllegalStateException("too few comparable MBeans: " + castellan);
    }
  }

  /**
   * Returns the MBean names with their request, version and topic tags replaced by wildcards, so
   * that Castellan's names can be compared with Apache Kafka's. The request and version tags can
   * differ because Castellan supports newer requests. The topic tags can differ because Apache
   * Kafka loses a log's MBeans when it moves the log to another directory.
   */
  private static Set<String> normalizedNames(Map<String, String> beans) {
    return beans.keySet().stream()
        .map(name -> name.replaceAll("(request|version|topic)=[^,/]+", "$1=*"))
        // Ignore the values of these MBean tags, because they vary between test runs.
        .map(name ->
            name.replaceAll(
                "(logDirectory|networkProcessor|clientSoftware\\w+|error)=[^,]+", "$1=*"))
        // Drop the topic tag from BrokerTopicMetrics names, because Apache Kafka creates a
        // per-topic meter only when it first records a value.
        .map(name -> name.replace("topic=*,type=BrokerTopicMetrics", "type=BrokerTopicMetrics"))
        .collect(Collectors.toCollection(TreeSet::new));
  }

  private static String number(@Nullable String value) {
    return String.valueOf(value).replaceFirst(".* ", "");
  }

  private static Outcome runScenario(
      ApacheCliToolRunner client,
      BiFunction<Path, List<String>, SingleBroker> start,
      Path directory,
      boolean retention,
      Consumer<Map<String, String>> verifier)
      throws Exception {
    Path a = Files.createDirectories(directory.resolve("a"));
    Path b = Files.createDirectories(directory.resolve("b"));
    List<String> brokerConfig =
        List.of("log.dirs=" + a + "," + b, "log.retention.check.interval.ms=500");
    StringBuilder transcript = new StringBuilder("? responses\n");
    Map<String, String> beanValues = new TreeMap<>();
    try (SingleBroker servers = start.apply(directory, brokerConfig)) {
      List<String> arguments =
          new ArrayList<>(List.of(servers.bootstrap(), a.toString(), b.toString()));
      if (retention) {
        arguments.add("retention");
      }
      CliToolResult run =
          client.run(LogAdminOperationsScenario.class.getName(), arguments, List.of(), false);
      assertEquals(0, run.exitCode(), run::toString);
      transcript.append(run.out());
      try (JmxClient beans = JmxClient.attach(servers.kafka().pid(), "kafka.*:*")) {

        Await.until(
            "the MBeans to match",
            Duration.ofSeconds(90),
            () -> {
              beanValues.clear();
              beanValues.putAll(beans.describe());
              verifier.accept(beanValues);
              return beanValues.size() > 100;
            });
      }
    }
    SortedMap<String, Path> files = files(directory);
    assertTrue(files.size() > 50, () -> "files: " + files.keySet());
    for (var file : files.entrySet()) {
      byte[] bytes = Files.readAllBytes(file.getValue());
      String digest =
          HexFormat.of().formatHex(MessageDigest.getInstance("SHA-256").digest(bytes), 0, 8);
      transcript.append("? " + file.getKey() + " " + bytes.length + " bytes " + digest + "\n");
    }
    return new Outcome(transcript.toString(), beanValues);
  }

  /**
   * Returns the files to compare from both log directories. Only partitions whose contents are
   * deterministic are included.
   */
  private static SortedMap<String, Path> files(Path directory) throws IOException {
    TreeMap<String, Path> found = new TreeMap<>();
    for (String dir : List.of("a", "b")) {
      try (Stream<Path> all = Files.walk(directory.resolve(dir))) {
        all.filter(Files::isRegularFile)
            .filter(file -> isCompared(file.getParent().getFileName().toString()))
            .filter(file -> !file.getFileName().toString().equals("partition.metadata"))
            .filter(file -> !file.toString().endsWith(".deleted"))
            .forEach(
                file -> found.put(file.getParent().getFileName() + "/" + file.getFileName(), file));
      }
    }
    return found;
  }

  /**
   * Returns whether a partition's log files are expected to be identical on Apache Kafka and
   * Castellan. A log that was moved to another directory is not, because the two brokers roll its
   * segments at different offsets while they copy it. Neither is a log trimmed by DeleteRecords,
   * because Apache Kafka deletes the old segments only at the next retention check.
   */
  private static boolean isCompared(String log) {
    return log.matches("(files-(gzip|snappy|lz4|zstd)|changed|kept)-0");
  }
}
