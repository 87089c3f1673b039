package io.castellan.compat.kafka;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.compat.client.RecordPrintingConsumer;
import io.castellan.compat.client.SampleRecordProducer;
import io.castellan.compat.harness.ApacheCliToolRunner;
import io.castellan.compat.harness.ApacheRelease;
import io.castellan.compat.harness.CliToolResult;
import io.castellan.compat.harness.ProcessLeakCheck;
import io.castellan.compat.harness.SingleBroker;
import io.castellan.compat.harness.TempServerDirectories;
import io.castellan.compat.harness.ZooKeeperOnly;
import io.castellan.testing.CompatibilityMatrix;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Tests clients of all supported releases on one broker. Each release's consumer must read what
 * each release's producer wrote, in every codec and with every record field that both support.
 */
@ExtendWith(ProcessLeakCheck.class)
class KafkaClientVersionMatrixTest {
  private static final int COUNT = 7;
  private static final List<String> OLD_CODECS = List.of("none", "gzip", "snappy", "lz4");

  /** A recent timestamp, so that retention does not delete the records. */
  private static final long FIRST_TIMESTAMP = System.currentTimeMillis() - 3_600_000;

  private static final String CONSOLE = "console";
  private static final TempServerDirectories WORKSPACE = new TempServerDirectories("client-matrix");
  private static final Map<ApacheRelease, ApacheCliToolRunner> TOOLS =
      new EnumMap<>(ApacheRelease.class);
  private static SingleBroker servers;

  @BeforeAll
  static void startAndWrite() {
    servers = SingleBroker.castellan(WORKSPACE.directory("castellan"), List.of());
    for (ApacheRelease release : ApacheRelease.kafkaClients()) {
      ApacheCliToolRunner tools = tools(release);
      new VersionAwareKafkaCliRunner(tools, servers).createTopicsOnZooKeeper(CONSOLE, "measured");
      write(tools);
    }
  }

  private static ApacheCliToolRunner tools(ApacheRelease release) {
    return TOOLS.computeIfAbsent(release, ApacheCliToolRunner::withTestClients);
  }

  /** The tools of 0.8 leave their clients open, so the next test gets a new JVM. */
  @AfterEach
  void stopOldestTools() {
    tools(ApacheRelease.KAFKA_0_8_2_2).close();
  }

  @AfterAll
  static void stop() {
    TOOLS.values().forEach(ApacheCliToolRunner::close);
    servers.close();
    WORKSPACE.close();
  }

  private static void write(ApacheCliToolRunner tools) {
    List<String> arguments = new ArrayList<>();
    arguments.addAll(
        List.of(
            servers.bootstrap(),
            tools.release().version(),
            String.valueOf(COUNT),
            String.valueOf(FIRST_TIMESTAMP)));
    codecs(tools.release()).forEach(codec -> arguments.add("matrix-" + codec + "=" + codec));
    CliToolResult run =
        tools.run(SampleRecordProducer.class.getName(), arguments, List.of(), false);
    assertEquals(0, run.exitCode(), run::err);
    List<String> consoleLines =
        IntStream.range(0, COUNT).mapToObj(i -> consoleLine(tools.release(), i, ":")).toList();
    // Do not use zstd for this topic, because old consumers must be able to read it.
    List<String> codecs = CompatibilityMatrix.isFull() ? OLD_CODECS : List.of("gzip");
    for (int i = 0; i < codecs.size(); i++) {
      List<String> part =
          consoleLines.subList(i * COUNT / codecs.size(), (i + 1) * COUNT / codecs.size());
      new VersionAwareKafkaCliRunner(tools, servers).produce(CONSOLE, codecs.get(i), part);
    }
  }

  private static String consoleLine(ApacheRelease release, int i, String separator) {
    return release.version() + " " + i + separator + "typed " + i;
  }

  private static List<String> codecs(ApacheRelease release) {
    List<String> codecs = new ArrayList<>(OLD_CODECS);
    if (release.isAtLeast(2, 1)) {
      codecs.add("zstd");
    }
    return codecs;
  }

  @ParameterizedTest
  @MethodSource("io.castellan.compat.harness.ApacheRelease#kafkaClients")
  void everyConsumerReadsWhatEveryProducerWrote(ApacheRelease reader) {
    ApacheCliToolRunner tools = tools(reader);
    List<String> expected = new ArrayList<>();
    for (String codec : codecs(reader)) {
      expected.addAll(expected(codec, reader));
    }
    assertEquals(expected, reader.isAtLeast(0, 9) ? read(tools) : readByConsole(tools));
  }

  private static List<String> read(ApacheCliToolRunner tools) {
    List<String> lines = new ArrayList<>();
    for (String codec : codecs(tools.release())) {
      CliToolResult run =
          tools.run(
              RecordPrintingConsumer.class.getName(),
              List.of(servers.bootstrap(), String.valueOf(countOf(codec)), "matrix-" + codec),
              List.of(),
              false);
      assertEquals(0, run.exitCode(), run::err);
      lines.addAll(run.lines());
    }
    return lines;
  }

  /**
   * Reads the test topics with the console consumer, because the Kafka 0.8 consumer has no Java API
   * in common with later releases.
   */
  private static List<String> readByConsole(ApacheCliToolRunner tools) {
    List<String> lines = new ArrayList<>();
    for (String codec : codecs(tools.release())) {
      new VersionAwareKafkaCliRunner(tools, servers)
          .consume("matrix-" + codec, countOf(codec), "old-" + codec)
          .forEach(line -> lines.add("matrix-" + codec + "|" + line.replace('\t', '|') + "|-|-"));
    }
    return lines;
  }

  private static List<ApacheRelease> writers(String codec) {
    return ApacheRelease.kafkaClients().stream()
        .filter(writer -> codecs(writer).contains(codec))
        .toList();
  }

  private static int countOf(String codec) {
    return writers(codec).size() * COUNT;
  }

  private static List<String> expected(String codec, ApacheRelease reader) {
    List<String> lines = new ArrayList<>();
    for (ApacheRelease writer : writers(codec)) {
      String version = writer.version();
      for (int i = 0; i < COUNT; i++) {
        String timestamp = writer.isAtLeast(0, 10) ? String.valueOf(FIRST_TIMESTAMP + i) : "-1";
        lines.add(
            String.join(
                "|",
                "matrix-" + codec,
                version + " key " + i,
                version + " value " + "x".repeat(50) + i,
                reader.isAtLeast(0, 10) ? timestamp : "-",
                !reader.isAtLeast(0, 11) ? "-" : writer.isAtLeast(0, 11) ? "from=" + version : ""));
      }
    }
    return lines;
  }

  @ParameterizedTest
  @MethodSource("io.castellan.compat.harness.ApacheRelease#kafkaClients")
  void toolsOfEveryReleaseWork(ApacheRelease release) {
    ApacheCliToolRunner runner = tools(release);
    VersionAwareKafkaCliRunner tools = new VersionAwareKafkaCliRunner(runner, servers);
    List<ApacheRelease> writers = ApacheRelease.kafkaClients();
    List<String> consoleLines = new ArrayList<>();
    for (ApacheRelease writer : writers) {
      IntStream.range(0, COUNT).forEach(i -> consoleLines.add(consoleLine(writer, i, "\t")));
    }
    String group = "group-" + release.version();
    assertEquals(consoleLines, tools.consume(CONSOLE, consoleLines.size(), group));
    assertEquals(CONSOLE + ":0:" + consoleLines.size(), tools.endOffset(CONSOLE));
    String listed = tools.groups(group, CONSOLE);
    assertTrue(listed.contains(group), listed);
    if (release.isAtLeast(0, 10) && release != ApacheRelease.KAFKA_0_10_0_1) {
      String offsets = tools.offsets(group).replaceAll(" +", " ");
      assertTrue(
          offsets.contains("%s 0 %d %2$d 0 ".formatted(CONSOLE, consoleLines.size())), offsets);
    }
    tools.runPerfTools("measured", 500);
  }

  @Test
  @ZooKeeperOnly
  void kafka08ConsumerResumesFromOffsetsStoredInKafka() {
    ApacheCliToolRunner runner = tools(ApacheRelease.KAFKA_0_8_2_2);
    VersionAwareKafkaCliRunner tools = new VersionAwareKafkaCliRunner(runner, servers);
    List<String> read =
        new ArrayList<>(tools.consumeWithKafkaOffsetStorage(CONSOLE, 3, "kept-in-kafka", true));
    read.addAll(tools.consumeWithKafkaOffsetStorage(CONSOLE, 4, "kept-in-kafka", false));
    ApacheRelease first = ApacheRelease.kafkaClients().get(0);
    assertEquals(
        IntStream.range(0, COUNT).mapToObj(i -> consoleLine(first, i, "\t")).toList(), read);
  }
}
