package io.castellan.compat.libraries;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.compat.client.RecordPrintingConsumer;
import io.castellan.compat.harness.CastellanLauncher;
import io.castellan.compat.harness.CliToolResult;
import io.castellan.compat.harness.KafkaCluster;
import io.castellan.compat.harness.KafkaServer;
import io.castellan.compat.harness.ProcessLeakCheck;
import io.castellan.compat.harness.SingleBroker;
import io.castellan.compat.harness.TempServerDirectories;
import io.castellan.testing.CompatibilityMatrix;
import io.castellan.testing.ThirdParty;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Tests non-Java Kafka client libraries, where they are installed. Each library produces with every
 * codec that it supports and consumes the records in a group, and Apache Kafka's Java client reads
 * them too.
 */
@ExtendWith(ProcessLeakCheck.class)
class NonJavaKafkaClientsTest {
  private static final int COUNT = 5;
  private static final TempServerDirectories WORKSPACE =
      new TempServerDirectories("kafka-libraries");
  private static SingleBroker servers;
  private static String goProgram = "";

  @BeforeAll
  static void start() {
    servers =
        SingleBroker.castellan(
            WORKSPACE.directory("castellan"), List.of("transaction.state.log.num.partitions=1"));
  }

  @AfterAll
  static void stop() {

    servers.close();
    WORKSPACE.close();
  }

  @Test
  void confluentKafkaPythonProducesAndConsumes() throws Exception {
    String python =
        ExternalProgramRunner.firstThatRuns(
                "python3", "/usr/bin/python3", "-c", "import confluent_kafka")
            .orElse("");
    ThirdParty.require(
        !python.isEmpty(),
        "librdkafka for Python is not installed (Debian: python3-confluent-kafka)");
    assertRoundTrip(
        "librdkafka",
        List.of(python, ExternalProgramRunner.script("confluent.py")),
        "none",
        "gzip",
        "snappy",
        "lz4",
        "zstd");
  }

  @Test
  void kafkaPythonProducesAndConsumes() throws Exception {
    String python =
        ExternalProgramRunner.firstThatRuns("python3", "/usr/bin/python3", "-c", "import kafka")
            .orElse("");
    ThirdParty.require(!python.isEmpty(), "kafka-python is not installed (Debian: python3-kafka)");
    List<String> codecs = new ArrayList<>(List.of("none", "gzip"));
    for (String[] codec :
        new String[][] {{"snappy", "snappy"}, {"lz4", "lz4"}, {"zstd", "zstandard"}}) {
      boolean installed =
          ExternalProgramRunner.run(List.of(python, "-c", "import " + codec[1])).status() == 0;
      if (ThirdParty.check(
          installed,
          "Module " + codec[1] + " for Python is not installed (Debian: python3-" + codec[1])) {
        codecs.add(codec[0]);
      }
    }
    assertRoundTrip(
        "kafka-python",
        List.of(python, ExternalProgramRunner.script("kafka_python.py")),
        codecs.toArray(new String[0]));
  }

  @Test
  void kafkaJsProducesAndConsumes() throws Exception {
    String library = ExternalProgramRunner.nodeLibrary("kafkajs");
    ThirdParty.require(!library.isEmpty(), "kafkajs for Node.js is not installed (npm -g)");
    List<String> codecs = new ArrayList<>(List.of("none", "gzip"));
    // The LZ4 plug-in needs a native build, and CI runs no install scripts of npm packages.
    for (String codec :
        CompatibilityMatrix.isFull() ? List.of("snappy", "lz4") : List.of("snappy")) {
      String plugin = "kafkajs-" + codec;
      if (ThirdParty.check(
          !ExternalProgramRunner.nodeLibrary(plugin).isEmpty(),
          "Plugin " + plugin + " is not installed (npm -g)")) {
        codecs.add(codec);
      }
    }
    assertRoundTrip(
        "kafkajs",
        List.of("node", ExternalProgramRunner.script("kafkajs.js"), library),
        codecs.toArray(new String[0]));
  }

  @Test
  void kafkaJsAndKcatReadACopyOfTransactions() throws Exception {
    String library = ExternalProgramRunner.nodeLibrary("kafkajs");
    ThirdParty.require(
        !library.isEmpty()
            && ExternalProgramRunner.firstThatRuns("kcat", "/usr/bin/kcat", "-V").isPresent(),
        "kafkajs (npm -g) or kcat is not installed");
    try (var producer =
        new KafkaProducer<>(
            Map.<String, Object>of(
                "bootstrap.servers", servers.bootstrap(), "transactional.id", "copied"),
            new StringSerializer(),
            new StringSerializer())) {
      producer.initTransactions();
      for (int i = 0; i < 4; i++) {
        producer.beginTransaction();
        producer.send(new ProducerRecord<>("copied", "value")).get();
        if (i % 2 == 0) {
          producer.commitTransaction();
        } else {
          producer.abortTransaction();
        }
      }
    }
    String store = WORKSPACE.directory("backups") + " --bootstrap-server " + servers.bootstrap();
    for (String command : List.of("backup --topic copied --to ", "restore --as copy --from ")) {
      CliToolResult result = CastellanLauncher.tool((command + store).split(" "));
      assertEquals(0, result.exitCode(), result::toString);
    }
    String output =
        ExternalProgramRunner.run(
                List.of(
                    "node",
                    ExternalProgramRunner.script("kafkajs_offsets.js"),
                    library,
                    servers.bootstrap(),
                    "copy",
                    "2"))
            .output();
    assertTrue(output.contains("offsets 0 4"), output);
    assertEquals(
        "0 4",
        ExternalProgramRunner.run(
                List.of("kcat", "-Ceq", "-b", servers.bootstrap(), "-t", "copy", "-f", "%o "))
            .output()
            .strip());
  }

  /**
   * The Sarama client for Go chooses request versions from its configured Kafka version, regardless
   * of what the broker supports, so each configured version is tested.
   */
  @Test
  void saramaProducesAndConsumesAtEachConfiguredVersion() throws Exception {

    for (String version : List.of("0.8.2.0", "0.9.0.0", "0.10.0.0", "0.10.2.0")) {
      String[] codecs =
          version.startsWith("0.10")
              ? new String[] {"none", "gzip", "snappy", "lz4"}
              : new String[] {"none", "gzip", "snappy"};
      assertRoundTrip("sarama-" + version, "", go("sarama", version), codecs);
    }
    // Skip zstd: Sarama uses it with request versions that do not support it, which brokers reject.
    for (String version : List.of("0.11.0.0", "1.0.0", "2.1.0")) {
      assertRoundTrip("sarama-" + version, go("sarama", version), "none", "gzip", "snappy", "lz4");
    }
  }

  @Test
  void kafkaGoProducesAndResumesAtItsCommit() throws Exception {
    assertRoundTrip("kafka-go", "", go("kafka-go"), "none", "gzip", "snappy", "lz4");
  }

  @Test
  void saramaAndKafkaGoRebalanceInOneGroup() throws Exception {
    assertSucceeds(go("rebalance", servers.bootstrap()));
  }

  @Test
  void saramaAdministersAKraftNodeWithScramAndAcls() throws Exception {
    try (KafkaCluster cluster =
        KafkaCluster.kraft(
            WORKSPACE.directory("secured"),
            KafkaCluster.Voters.STATIC,
            KafkaCluster.LIGHTWEIGHT_CONFIG)) {
      cluster.add(KafkaCluster.Roles.COMBINED, 1);
      List<String> command = go("sarama-admin", "127.0.0.1:" + cluster.addScramListener(1));
      cluster.configure(
          1,
          "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
          "super.users=User:ANONYMOUS;User:admin");
      cluster.format(
          KafkaServer.CASTELLAN,
          "--add-scram=SCRAM-SHA-256=[name=admin,password=secret]",
          "--add-scram=SCRAM-SHA-256=[name=app,password=secret]");
      cluster.startAll(KafkaServer.CASTELLAN);
      assertSucceeds(command);
    }
  }

  private static List<String> go(String... arguments) throws Exception {
    if (goProgram.isEmpty()) {
      goProgram = ExternalProgramRunner.buildGo(WORKSPACE.directory("go"));
    }
    return Stream.concat(Stream.of(goProgram), Stream.of(arguments)).toList();
  }

  private static void assertSucceeds(List<String> command) throws Exception {
    ExternalProgramRunner.ProgramResult run = ExternalProgramRunner.run(command);
    assertEquals(0, run.status(), run::output);
  }

  @Test
  void kcatProducesConsumesAndQueriesOffsets() throws Exception {
    ThirdParty.require(
        ExternalProgramRunner.run(List.of("kcat", "-V")).status() == 0,
        "kcat is not installed (Debian: kcat)");
    String broker = servers.bootstrap();
    List<String> expected = new ArrayList<>();
    for (String codec : List.of("none", "gzip", "snappy", "lz4", "zstd")) {
      String line = codec + " key:" + codec + " value";
      ExternalProgramRunner.ProgramResult sent =
          ExternalProgramRunner.run(
              List.of(
                  "sh",
                  "-c",
                  "echo '"
                      + line
                      + "' | kcat -P -K: -H from=kcat -t kcat -z "
                      + codec
                      + " -b "
                      + broker));
      assertEquals(0, sent.status(), sent::output);
      expected.add(codec + " key|" + codec + " value|from=kcat");
    }
    ExternalProgramRunner.ProgramResult read =
        ExternalProgramRunner.run(
            List.of(
                "kcat",
                "-C",
                "-q",
                "-e",
                "-b",
                broker,
                "-t",
                "kcat",
                "-o",
                "beginning",
                "-f",
                "%k|%s|%h\\n"));
    assertEquals(expected, read.output().lines().toList());
    ExternalProgramRunner.ProgramResult times =
        ExternalProgramRunner.run(
            List.of("kcat", "-Q", "-b", broker, "-t", "kcat:0:-1", "-t", "kcat:0:1"));
    assertEquals(0, times.status(), times::output);
  }

  private static void assertRoundTrip(String name, List<String> program, String... codecs)
      throws Exception {
    assertRoundTrip(name, "from=" + name, program, codecs);
  }

  /**
   * Runs a non-Java client program that produces records and consumes them again. Checks the
   * records that the program reads back, and those that Apache Kafka's Java client reads.
   *
   * @param headers the expected headers of every record, as printed
   */
  private static void assertRoundTrip(
      String name, String headers, List<String> program, String... codecs) throws Exception {
    List<String> command = new ArrayList<>(program);
    command.addAll(List.of(servers.bootstrap(), name, name + "-group", String.valueOf(COUNT)));
    command.addAll(List.of(codecs));
    List<String> expected =
        Arrays.stream(codecs)
            .flatMap(codec ->
                IntStream.range(0, COUNT)
                    .mapToObj(i ->
                        codec
                            + " key "
                            + i
                            + "|"
                            + codec
                            + " value "
                            + "x".repeat(50)
                            + i
                            + "|"
                            + headers))
            .toList();
    ExternalProgramRunner.ProgramResult run = ExternalProgramRunner.run(command);
    assertEquals(0, run.status(), run::output);
    assertEquals(expected, run.output().lines().filter(line -> line.contains("|")).toList());
    assertEquals(expected, readWithJavaClient(name, expected.size()));
  }

  private static List<String> readWithJavaClient(String topic, int count) throws Exception {
    StringBuilder lines = new StringBuilder();
    RecordPrintingConsumer.read(servers.bootstrap(), topic, count, lines);
    return lines
        .toString()
        .lines()
        .map(line -> line.split("\\|", -1))
        .map(parts -> parts[1] + "|" + parts[2] + "|" + parts[4])
        .toList();
  }
}
