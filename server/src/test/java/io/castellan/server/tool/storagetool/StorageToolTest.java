package io.castellan.server.tool.storagetool;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.metadata.FeatureLevelRecord;
import io.castellan.server.auth.ScramCredential;
import io.castellan.server.config.ConfigException;
import io.castellan.server.config.Settings;
import io.castellan.server.config.kraft.KraftMetaProperties;
import io.castellan.server.config.kraft.StandaloneController;
import io.castellan.server.kafka.format.BootstrapRecords;
import io.castellan.server.kafka.raft.SnapshotFile;
import io.castellan.server.kafka.raft.SnapshotReader;
import io.castellan.server.startup.ServerCommandLineOptions;
import io.castellan.server.startup.ServerConfig;
import io.castellan.server.storage.StorageException;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.security.scram.internals.ScramCredentialUtils;
import org.apache.kafka.common.security.scram.internals.ScramFormatter;
import org.apache.kafka.common.security.scram.internals.ScramMechanism;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class StorageToolTest {
  private static final String OWN_ID = "JEXY6aqzQY-32P5TStzaFg";
  private static final String CONTROLLERS =
      "1@a:9093:" + OWN_ID + ",0@b:9093:MvDxzVmcRsaTz33bUuRU6A";

  @TempDir Path directory;
  private Path config;
  private Path first;
  private Path second;

  private record Result(int exitCode, String out, String err) {}

  @BeforeEach
  void writeConfig() throws IOException {
    first = directory.resolve("a");
    second = directory.resolve("b");
    config =
        Files.writeString(
            directory.resolve("server.properties"),
            """
            process.roles=broker,controller
            node.id=1
            controller.quorum.bootstrap.servers=localhost:9093
            listeners=PLAINTEXT://:9092,CONTROLLER://:9093
            controller.listener.names=CONTROLLER
            log.dirs=%s,%s
            """
                .formatted(first, second));
  }

  @Test
  void randomUuidPrintsAnIdThatApacheKafkaParses() {
    String id = run(List.of("random-uuid")).out();
    assertEquals(id, Uuid.fromString(id.trim()) + "\n");
  }

  @Test
  void formatAndInfoPrintWhatApacheKafkaPrints() {
    assertEquals(
        new Result(
            1,
            "Found problems:\n  %s does not exist\n  %s does not exist\n\n"
                .formatted(first, second),
            ""),
        withConfig("info"));
    assertEquals(
        new Result(
            0,
            """
            Formatting dynamic metadata voter directory %s with metadata.version 4.4-IV2.
            Formatting data directory %s with metadata.version 4.4-IV2.
            """
                .formatted(first, second),
            ""),
        withConfig("format --cluster-id=abc --standalone"));
    Result info = withConfig("info");
    assertEquals(0, info.exitCode());
    assertTrue(
        info.out()
            .matches(
                "(?s).*Found metadata: \\{cluster.id=abc, directory.id=[\\w-]{22}, node.id=1, version=1}.*"),
        info.out());

    assertEquals(
        new Result(
            1,
            "",
            "Log directory %s is already formatted. Use --ignore-formatted to ignore this directory and format the others.\n"
                .formatted(first)),
        withConfig("format -t abc -s"));
    assertEquals(
        new Result(0, "All of the log directories are already formatted.\n", ""),
        withConfig("format -t abc -s -g"));
    assertTrue(withConfig("format -t xyz -s -g").err().contains("Expected xyz, but read abc"));
  }

  @Test
  void initialControllersBecomeTheVotersAndNameTheMetadataDirectory() throws IOException {
    withConfig("format -t abc -I " + CONTROLLERS);

    assertEquals(OWN_ID, String.valueOf(KraftMetaProperties.read(first).directoryId()));
    assertNotEquals(OWN_ID, String.valueOf(KraftMetaProperties.read(second).directoryId()));
    try (SnapshotReader snapshot = SnapshotReader.open(BootstrapRecords.snapshot(first))) {
      assertEquals(1, snapshot.header().kraftVersion());
      assertEquals(
          List.of(
              "0:MvDxzVmcRsaTz33bUuRU6A {CONTROLLER=b:9093}",
              "1:" + OWN_ID + " {CONTROLLER=a:9093}"),
          snapshot.header().voters().voters().stream()
              .map(voter -> voter.key() + " " + voter.endpoints())
              .toList());
    }
  }

  @Test
  void everyControllerDerivesTheSameIdsIfInitialControllersHaveNone() throws IOException {
    assertEquals(0, withConfig("format -t abc -I 1@a:9093,0@b:9093").exitCode());

    assertEquals(
        DerivedIds.voterDirectory("abc", 1), KraftMetaProperties.read(first).directoryId());
    try (SnapshotReader snapshot = SnapshotReader.open(BootstrapRecords.snapshot(first))) {
      assertEquals(
          List.of(DerivedIds.voterDirectory("abc", 0), DerivedIds.voterDirectory("abc", 1)),
          snapshot.header().voters().voters().stream()
              .map(voter -> voter.key().directoryId())
              .toList());
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          -s                                           | false | metadata.version=33 eligible.leader.replicas.version=1 group.version=1 share.version=2 streams.version=1 transaction.version=2
          -s -r 4.0 -f group.version=0                 | true  | metadata.version=25 transaction.version=2
          -N -f metadata.version=21 -f group.version=1 | true  | metadata.version=21 group.version=1
          """)
  void bootstrapRecordsAreInTheFileThatTheirReleaseReads(
      String options, boolean inCheckpoint, String levels) {
    assertEquals(
        0, withConfig("format -t abc -S SCRAM-SHA-512=[name=a,password=b] " + options).exitCode());

    BootstrapRecords bootstrap = BootstrapRecords.read(first);
    assertEquals(inCheckpoint, Files.exists(first.resolve("bootstrap.checkpoint")));
    assertEquals(
        levels,
        bootstrap.records().stream()
            .filter(FeatureLevelRecord.class::isInstance)
            .map(FeatureLevelRecord.class::cast)
            .map(feature -> feature.name() + "=" + feature.featureLevel())
            .collect(Collectors.joining(" ")));
    assertEquals(Set.of("SCRAM-SHA-512"), requireNonNull(bootstrap.scramUsers().get("a")).keySet());
  }

  @Test
  void damagedBootstrapSnapshotIsNamed() throws IOException {
    withConfig("format -t abc -s");
    Path snapshot = BootstrapRecords.snapshot(first);
    SnapshotFile.write(snapshot, 0, SnapshotFile.Header.STATIC, List.of(new byte[] {1, 99, 0}));

    String message =
        String.valueOf(
            assertThrows(StorageException.class, () -> BootstrapRecords.read(first)).getMessage());
    assertTrue(message.contains(snapshot.toString()) && message.contains("type: 99"), message);
  }

  @Test
  void addedDirectoryOfAnEnsembleNodeIsFormattedForTheEnsemble() throws IOException {
    Files.createDirectory(first);
    Files.writeString(
        first.resolve("meta.properties"), "version=castellan-1\nnode.id=1\ncluster.id=abc\n");

    withConfig("format -t abc -g -I " + CONTROLLERS);

    assertEquals(
        List.of(
            "cluster.id=abc",
            "node.id=1",
            "quorum.voters=0@b:9093,1@a:9093",
            "version=castellan-1"),
        Files.readAllLines(second.resolve("meta.properties")));
  }

  @Test
  void featureCommandsPrintWhatApacheKafkaPrints() {
    assertEquals(
        """
        metadata.version=25 (4.0)
        kraft.version=1
        transaction.version=2
        group.version=1
        eligible.leader.replicas.version=0
        share.version=0
        streams.version=0
        """,
        run(List.of("version-mapping", "-r", "4.0")).out());
    assertEquals(
        """
        eligible.leader.replicas.version=1 requires:
            metadata.version=23 (4.0-IV1)
        metadata.version=17 (3.7-IV2) has no dependencies.
        """,
        run(List.of(
                "feature-dependencies",
                "-f",
                "eligible.leader.replicas.version=1",
                "-f",
                "metadata.version=17"))
            .out());
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          format -s                                                       | --cluster-id/-t is required
          format -s -t                                                    | expected one argument
          format -t abc                                                   | you must specify one of
          format -t abc -s -f kraft.version=0                             | Cannot set kraft.version to 0
          format -t abc -s -f x=1                                         | Unsupported feature: x
          format -t abc -s -f group.version=7                             | is not supported for feature
          format -t abc -s -f metadata.version=99                         | Unknown metadata.version 99
          format -t abc -s -r 3.9 -f metadata.version=20                  | to avoid ambiguity
          format -t abc -s -r 3.9 -f eligible.leader.replicas.version=1   | depends on metadata.version level 23
          format -t abc -s -r 3.4 -S SCRAM-SHA-256=[name=a,password=secret] | SCRAM is only supported
          format -t abc -s -N                                             | use only one of
          format -t abc -s -r 9.9                                         | Unknown metadata.version '9.9'
          format -t abc -s -S PLAIN=[name=a,password=secret]              | the format is
          format -t abc -s -S SCRAM-SHA-256=[password=secret]             | name is missing
          format -t abc -s -S SCRAM-SHA-256=[name=a,password=x,secret]    | the fields are
          format -t abc -s SCRAM-SHA-256=[name=a,password=secret]         | unrecognized arguments
          erase                                                           | invalid choice
          """)
  void invalidArgumentsWriteNothingAndShowNoPassword(String arguments, String message) {
    Result result = withConfig(arguments);

    assertEquals(1, result.exitCode());
    assertTrue(result.err().contains(message), result.err());
    assertFalse(result.err().contains("secret"), result.err());
    assertTrue(Files.notExists(first));
  }

  @Test
  void scramCredentialEqualsTheOneThatApacheKafkaDerives() throws Exception {
    ScramFormatter apache = new ScramFormatter(ScramMechanism.SCRAM_SHA_512);
    byte[] salt = {0x37, 0x71};
    String expected =
        ScramCredentialUtils.credentialToString(
            apache.generateCredential(salt, apache.saltedPassword("a,b", salt, 8192), 8192));

    String actual =
        requireNonNull(
                ScramOptionParser.parse(
                        List.of(
                            "SCRAM-SHA-512=[name=alice,iterations=8192,salt=\"N3E=\",password=\"a,b\"]"))
                    .get("alice"))
            .get("SCRAM-SHA-512");

    assertEquals(ScramCredential.parse(expected).text(), actual);
  }

  @ParameterizedTest
  @CsvSource({"PLAINTEXT://:9092, 9193", "'PLAINTEXT://:9092,CONTROLLER://:9293', 9293"})
  void standaloneTurnsANewZooKeeperModeBrokerIntoAKraftNode(String listeners, int controllerPort)
      throws IOException {
    writeZooKeeperConfig("castellan.standalone.controller=localhost:9193\nlisteners=" + listeners);
    assertTrue(withConfig("format -t c").err().contains("format with --standalone"));

    assertEquals(0, withConfig("format -t c --standalone").exitCode());

    ServerConfig server = loadForStart();
    assertEquals(
        "0@localhost:" + controllerPort, requireNonNull(server.kraft()).node().self().toString());
    assertFalse(server.warnings().toString().contains("zookeeper.connect"));
    assertEquals(0, withConfig("format -t c --standalone --ignore-formatted").exitCode());
    assertTrue(withConfig("info").out().contains("cluster.id=c"));
    Path zooCfg =
        Files.writeString(directory.resolve("zoo.cfg"), "clientPort=2181\ndataDir=" + second);
    ConfigException both =
        assertThrows(ConfigException.class, () -> loadForStart("--zoo-cfg", zooCfg.toString()));
    assertTrue(String.valueOf(both.getMessage()).contains("Name only this file"));
  }

  @Test
  void standaloneNeverChangesTheModeOfExistingData() throws IOException {
    writeZooKeeperConfig("");
    assertTrue(withConfig("format -t c --standalone").err().contains("need no formatting"));

    writeZooKeeperConfig("castellan.standalone.controller=localhost:9093");
    assertNull(loadForStart().kraft());
    Path meta = Files.createDirectory(first).resolve("meta.properties");
    Files.writeString(meta, "version=0\nbroker.id=0\ncluster.id=c\n");
    assertTrue(
        withConfig("format -t c --standalone -g").err().contains("already holds a broker's data"));
    assertNull(loadForStart().kraft());

    // Another config has formatted this one, for a quorum of its own.
    Files.writeString(meta, "version=1\nnode.id=0\ncluster.id=c\n");
    ConfigException refused = assertThrows(ConfigException.class, this::loadForStart);
    assertTrue(String.valueOf(refused.getMessage()).contains("Set process.roles"));
  }

  @Test
  void standaloneNodeThatLosesItsMetaPropertiesDoesNotFallToZooKeeperMode() throws IOException {
    writeZooKeeperConfig("castellan.standalone.controller=localhost:9093");
    Settings settings = requireNonNull(loadForStart().broker()).settings();
    assertTrue(StandaloneController.hint(settings).contains("not mounted"));
    assertEquals(0, withConfig("format -t c --standalone").exitCode());
    assertEquals("", StandaloneController.hint(settings));
    Files.writeString(first.resolve("__cluster_metadata-0/00000000000000000000.log"), "records");
    Path meta = first.resolve("meta.properties");

    Files.writeString(meta, "version=\\u1");
    String damaged = assertThrows(ConfigException.class, this::loadForStart).toString();
    Files.delete(meta);
    String missing = assertThrows(ConfigException.class, this::loadForStart).toString();

    assertTrue(damaged.contains(meta + " cannot be read"), damaged);
    assertTrue(missing.contains("metadata log but no meta.properties"), missing);
  }

  private void writeZooKeeperConfig(String more) throws IOException {
    Files.writeString(
        config, "broker.id=0\nzookeeper.connect=localhost:2181\nlog.dirs=" + first + "\n" + more);
  }

  private ServerConfig loadForStart(String... options) {
    List<String> all = new ArrayList<>(List.of(options));
    all.addAll(List.of("--server-properties", config.toString()));
    return ServerConfig.load(ServerCommandLineOptions.parse(all), Map.of(), Map.of());
  }

  private Result withConfig(String arguments) {
    List<String> all = new ArrayList<>(List.of(arguments.split(" ", -1)));
    all.addAll(List.of("-c", config.toString()));
    return run(all);
  }

  private static Result run(List<String> arguments) {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    ByteArrayOutputStream err = new ByteArrayOutputStream();
    int exitCode =
        StorageTool.run(
            arguments,
            new PrintStream(out, true, StandardCharsets.UTF_8),
            new PrintStream(err, true, StandardCharsets.UTF_8));
    return new Result(
        exitCode, out.toString(StandardCharsets.UTF_8), err.toString(StandardCharsets.UTF_8));
  }
}
