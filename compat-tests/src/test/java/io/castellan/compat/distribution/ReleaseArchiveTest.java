package io.castellan.compat.distribution;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.castellan.compat.deployment.ExternalCommand;
import io.castellan.compat.harness.CastellanLauncher;
import io.castellan.compat.harness.ReadinessProbe;
import io.castellan.compat.harness.TestServer;
import io.castellan.testing.Await;
import io.castellan.testing.CompatibilityMatrix;
import io.castellan.testing.FreePorts;
import io.castellan.testing.FullMatrix;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.jar.JarFile;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@EnabledOnOs(OS.LINUX)
class ReleaseArchiveTest {
  private static final Pattern COORDINATES =
      Pattern.compile("^[\\w.-]+:([\\w.-]+):([\\w.-]+)$", Pattern.MULTILINE);
  private static final Pattern RELATIVE_LINK = Pattern.compile("]\\(([\\w./-]+)[#)]");

  /** A copy for the tests that only read. */
  private static Path home;

  @TempDir Path directory;

  @BeforeAll
  static void unpack(@TempDir Path shared) throws Exception {
    home = new UnpackedReleaseArchive(shared).home();
  }

  @Test
  void noticesAndBillOfMaterialsListExactlyTheShippedLibraries() throws Exception {
    Set<String> shipped = new TreeSet<>();
    for (String lib : List.of("lib", "lib/resolver", "lib/agents")) {
      for (Path jar : UnpackedReleaseArchive.list(home.resolve(lib), "*.jar")) {
        shipped.add(
            String.valueOf(jar.getFileName()).replaceAll("(-(linux|osx)-\\w+)?\\.jar$", ""));
      }
    }
    assertTrue(shipped.remove("castellan-entry-points"));
    assertTrue(shipped.remove("castellan-agent"));
    Set<String> listed = new TreeSet<>(Set.of("castellan-server"));
    COORDINATES
        .matcher(Files.readString(home.resolve("THIRD-PARTY-NOTICES")))
        .results()
        .forEach(library -> listed.add(library.group(1) + "-" + library.group(2)));

    assertEquals(shipped, listed);

    Set<String> inBom = new TreeSet<>(Set.of("castellan-server"));
    for (JsonNode library :
        new ObjectMapper()
            .readTree(home.resolve("castellan.cdx.json").toFile())
            .get("components")) {
      if (!library.get("group").asText().equals("io.castellan")) {
        inBom.add(library.get("name").asText() + "-" + library.get("version").asText());
      }
    }
    assertEquals(shipped, inBom);
  }

  @Test
  void readmeAndManualLinkOnlyToShippedFiles() throws Exception {
    Path readme = home.resolve("README.md");
    List<Path> pages =
        new ArrayList<>(List.of(readme, home.resolve("CHANGELOG.md"), home.resolve("SECURITY.md")));
    try (Stream<Path> files = Files.walk(home.resolve("docs"))) {
      files.filter(file -> file.toString().endsWith(".md")).forEach(pages::add);
    }
    for (Path page : pages) {
      RELATIVE_LINK
          .matcher(Files.readString(page))
          .results()
          .map(link -> page.resolveSibling(link.group(1)))
          .forEach(file -> assertTrue(Files.exists(file), page + " links to " + file));
    }
    for (String missing : List.of("mvn", "config/docker", "config/helm", "castellan bench")) {
      assertFalse(Files.readString(readme).contains(missing), missing);
    }
  }

  @Test
  void everyListedLibraryHasALicenseText() throws Exception {
    String listed = Files.readString(home.resolve("THIRD-PARTY-NOTICES"));
    for (String library : COORDINATES.matcher(listed).results().map(MatchResult::group).toList()) {
      Path file = home.resolve("licenses/" + library.substring(0, library.indexOf(':')) + ".txt");
      assertTrue(Files.readString(file).contains(library + ", "), library);
    }
  }

  @ParameterizedTest
  @CsvSource({
    "NOTICE, Copyright 2014 The Netty Project, Apache Avro",
    "licenses/ch.qos.logback.txt, QOS.ch, THE ACCOMPANYING PROGRAM IS PROVIDED",
    "licenses/com.github.luben.txt, Luben Karavelov, Meta Platforms",
    "licenses/io.netty.txt, LICENSE.boringssl.txt, LICENSE.jctools.txt",
    "licenses/org.ow2.asm.txt, INRIA, Redistributions in binary form",
    "licenses/org.webjars.npm.txt, Leon Sorokin, Permission is hereby granted",
    "licenses/tools/net.sf.jopt-simple.txt, Holser, Permission is hereby granted"
  })
  void textsAreReproduced(String file, String phrase, String otherPhrase) throws Exception {
    String text = Files.readString(home.resolve(file));

    assertTrue(text.contains(phrase), phrase);
    assertTrue(text.contains(otherPhrase), otherPhrase);
    assertFalse(text.contains("<year>"));
  }

  @Test
  void buildFailsWithoutALicenseText() throws Exception {
    Path project = CastellanLauncher.home();
    Path table =
        Files.writeString(
            directory.resolve("libraries.txt"),
            """
            com.google.re2j | BSD-3-Clause
            dev.cel | Misspelled
            gg.jte | in-jar
            org.example | Apache-2.0
            org.ow2.asm | Apache-2.0 | | only a part
            """);
    Files.writeString(directory.resolve("tool.lock"), "jar 0 0 com.example:tool:1\n");

    ExternalCommand.Result result =
        ExternalCommand.of(
                java(project + "/server/target/build-classes", "io.castellan.dist.GatherLicenses"))
            .with(table.toString(), ".", project + "/server/target", ".")
            .run();

    assertEquals(1, result.exitCode());
    for (String error :
        List.of(
            "No copyright holder: com.google.re2j",
            "No such text: dev.cel",
            "No library needs: org.example",
            "No license text for gg.jte:",
            "No license text for org.ow2.asm:",
            "No license text for com.example:tool:1")) {
      assertTrue(result.err().contains(error), error + " is not in " + result.err());
    }
  }

  @Test
  void startsAndStopsAllServersWithSampleConfigFiles() throws Exception {
    try (UnpackedReleaseArchive archive = new UnpackedReleaseArchive(directory)) {
      for (String file : List.of("LICENSE", "conf/zoo_sample.cfg", "docs/guide/install.md")) {
        assertTrue(Files.isRegularFile(archive.home().resolve(file)), file);
      }
      assertFalse(Files.exists(archive.home().resolve("libexec/castellan-checkout.sh")));
      assertTrue(archive.run("castellan", "tools", "list").contains("kafka-topics.sh"));
      assertTrue(Files.isExecutable(archive.home().resolve("bin/rabbitmq-server")));
      int zooKeeperPort = FreePorts.free();
      int brokerPort = FreePorts.free();
      String zooCfg =
          copy(
              archive,
              "config/zookeeper.properties",
              "config/my-zookeeper.properties",
              List.of("clientPort=" + zooKeeperPort, "clientPortAddress=127.0.0.1"));
      String properties = brokerFile(archive, 0, brokerPort, "127.0.0.1:" + zooKeeperPort);

      String rabbitmqConf =
          copy(
              archive,
              "config/rabbitmq.conf",
              "config/my-rabbitmq.conf",
              List.of(
                  "castellan.default_ip=127.0.0.1",
                  "listeners.tcp.default=0",
                  "management.tcp.port=0"));

      archive.run(
          "castellan",
          "start",
          "--zoo-cfg",
          zooCfg,
          "--server-properties",
          properties,
          "--rabbitmq-conf",
          rabbitmqConf);
      assertTrue(archive.run("rabbitmqctl", "list_users").contains("guest"));
      assertTrue(ReadinessProbe.kafka(brokerPort).isReady());
      assertTrue(archive.run("castellan", "status").contains(properties));
      // The archiver has the lowest priority, so on a busy machine only its start is certain.
      Path cache = archive.home().resolve("lib/cds");
      Await.until(
          "the server's archiver",
          Duration.ofSeconds(60),
          () -> Files.exists(cache.resolve("archive.lock")));
      archive.run("castellan", "stop");

      String log = Files.readString(archive.home().resolve("logs/castellan.log"));
      assertTrue(log.contains("Castellan has shut down"), log);
      // BinScriptsFixture creates the other kind of archive in every run.
      if (CompatibilityMatrix.isFull()) {
        archive.run("castellan", "version");
        assertEquals(1, UnpackedReleaseArchive.list(cache, "*.jsa").size());
      } else {
        archive.createAotCache();
      }
      assertEquals(1, UnpackedReleaseArchive.list(cache, "*.aot").size());

      // The JVM would reject that cache silently, and then share no classes at all.
      archive
          .start(
              ReadinessProbe.zooKeeper(zooKeeperPort),
              "CASTELLAN_OPTS=-Xlog:class+load:file=classes.log",
              "bin/castellan",
              "run",
              "--zoo-cfg",
              zooCfg)
          .close();
      assertTrue(
          Files.readString(archive.home().resolve("classes.log"))
              .contains("io.castellan.server.Node source: shared objects file"));
    }
  }

  @Test
  void unitsThatNameApachesMainClassesStartCastellan() throws Exception {
    try (UnpackedReleaseArchive archive = new UnpackedReleaseArchive(directory)) {
      int zooKeeperPort = FreePorts.free();
      int brokerPort = FreePorts.free();
      String data = directory.resolve("zookeeper").toString();
      String lib = archive.home() + "/lib/*";
      String libs = archive.home() + "/libs/*";
      Path file =
          archive.home().resolve(brokerFile(archive, 0, brokerPort, "127.0.0.1:" + zooKeeperPort));
      String server = "org.apache.zookeeper.server.";

      try (TestServer zooKeeper =
              archive.start(
                  ReadinessProbe.zooKeeper(zooKeeperPort),
                  java(
                      lib, server + "ZooKeeperServerMain", Integer.toString(zooKeeperPort), data));
          TestServer broker =
              archive.start(
                  ReadinessProbe.kafka(brokerPort), java(libs, "kafka.Kafka", file.toString()))) {
        broker.stop();
        zooKeeper.stop();
      }
      assertTrue(Files.exists(archive.home().resolve("data/kafka-0/meta.properties")));

      ExternalCommand.of(java(lib, server + "PurgeTxnLog", data, data, "-n", "3")).output();
      String transactions =
          ExternalCommand.of(java(libs, server + "LogFormatter", data + "/version-2/log.1"))
              .output();
      assertTrue(transactions.contains("/brokers/ids/0"), transactions);

      List<String> keys =
          List.of("dataDir=" + data, "clientPort=" + zooKeeperPort, "clientPortAddress=127.0.0.1");
      Path zooCfg =
          archive.home().resolve(copy(archive, "conf/zoo_sample.cfg", "conf/zoo.cfg", keys));
      archive
          .start(
              ReadinessProbe.zooKeeper(zooKeeperPort),
              java(lib, server + "quorum.QuorumPeerMain", zooCfg.toString()))
          .close();

      // The test kit holds this jar, and Apache's tools and clients run beside it.
      try (JarFile jar = new JarFile(archive.home().resolve("lib/castellan-server.jar").toFile())) {
        assertFalse(
            jar.stream().anyMatch(entry -> entry.getName().matches("(kafka|org/apache)/.*")));
      }
    }
  }

  /** Returns the command of a unit whose working directory is outside the installation. */
  private String[] java(String classPath, String... arguments) {
    List<String> words = new ArrayList<>(List.of("env", "-C", directory.toString()));
    words.addAll(
        List.of(
            System.getProperty("java.home") + "/bin/java",
            "-XX:TieredStopAtLevel=1",
            "-cp",
            classPath));
    words.addAll(List.of(arguments));
    return words.toArray(String[]::new);
  }

  /** The start script learns of a missing quorum from the server, so this needs a real one. */
  @Test
  @FullMatrix
  void startCommandDoesNotWaitForZooKeeperQuorum() throws Exception {
    try (UnpackedReleaseArchive archive = new UnpackedReleaseArchive(directory)) {
      String zooKeeper = configureEnsemble(archive);
      String file = brokerFile(archive, 0, FreePorts.free(), zooKeeper);

      archive.run("castellan", "start", "--zoo-cfg", "conf/zoo1.cfg", "--server-properties", file);

      String err = archive.lastStandardError();
      assertTrue(err.contains("waiting for a ZooKeeper quorum"), err);
    }
  }

  /**
   * Runs three ZooKeeper servers and three brokers. Apache's client tools are downloaded on first
   * use.
   */
  @Test
  @FullMatrix
  void threeBrokerQuickstartClusterSurvivesKilledBroker() throws Exception {
    try (UnpackedReleaseArchive archive = new UnpackedReleaseArchive(directory)) {
      String zooKeeper = configureEnsemble(archive);
      for (int id = 1; id <= 3; id++) {
        archive.run("zkServer.sh", "start", "zoo" + id + ".cfg");
      }
      List<String> files = new ArrayList<>();
      List<String> brokers = new ArrayList<>();
      for (int id = 0; id < 3; id++) {
        int port = FreePorts.free();
        files.add(brokerFile(archive, id, port, zooKeeper, "offsets.topic.replication.factor=3"));
        brokers.add("127.0.0.1:" + port);
        archive.run("kafka-server-start.sh", "-daemon", files.get(id));
        Await.until("broker " + id, Duration.ofSeconds(60), ReadinessProbe.kafka(port)::isReady);
      }
      String bootstrap = String.join(",", brokers);
      String ids = archive.run("zkCli.sh", "-server", zooKeeper, "ls", "/brokers/ids");
      assertTrue(ids.contains("[0, 1, 2]"), ids);

      String create = "--create --topic t --replica-assignment 0:1:2 --zookeeper " + zooKeeper;
      archive.run("kafka-topics.sh", create.split(" "));
      String[] produce = {"--topic=t", "--broker-list", bootstrap, "--request-required-acks=all"};
      archive.runWithInput("before\n", "kafka-console-producer.sh", produce);
      // This creates __consumer_offsets while all three brokers can take a replica.
      assertEquals("before\n", consume(archive, bootstrap, 1));
      archive.kill(files.get(0));
      archive.runWithInput("after\n", "kafka-console-producer.sh", produce);

      assertEquals("before\nafter\n", consume(archive, bootstrap, 2));
      archive.run("castellan", "stop", "--all");
    }
  }

  private static String consume(UnpackedReleaseArchive archive, String bootstrap, int messages)
      throws Exception {
    String options = "--topic t --from-beginning --max-messages %d --bootstrap-server %s";
    return archive.run(
        "kafka-console-consumer.sh", options.formatted(messages, bootstrap).split(" "));
  }

  /** Copies zoo_sample.cfg to zoo1.cfg, zoo2.cfg and zoo3.cfg, and returns the connect string. */
  private String configureEnsemble(UnpackedReleaseArchive archive) throws IOException {
    List<String> servers = new ArrayList<>();
    for (int id = 1; id <= 3; id++) {
      servers.add("server.%d=127.0.0.1:%d:%d".formatted(id, FreePorts.free(), FreePorts.free()));
    }
    List<String> addresses = new ArrayList<>();
    for (int id = 1; id <= 3; id++) {
      int port = FreePorts.free();
      Path data = Files.createDirectory(directory.resolve("zookeeper" + id));
      Files.writeString(data.resolve("myid"), id + "\n");
      List<String> lines = new ArrayList<>(servers);
      lines.addAll(List.of("dataDir=" + data, "clientPort=" + port, "clientPortAddress=127.0.0.1"));
      copy(archive, "conf/zoo_sample.cfg", "conf/zoo" + id + ".cfg", lines);
      addresses.add("127.0.0.1:" + port);
    }
    return String.join(",", addresses);
  }

  private static String brokerFile(
      UnpackedReleaseArchive archive, int id, int port, String zooKeeper, String... moreChanges)
      throws IOException {
    List<String> changes = new ArrayList<>(List.of(moreChanges));
    changes.add("broker.id=" + id);
    changes.add("listeners=PLAINTEXT://127.0.0.1:" + port);
    changes.add("log.dirs=data/kafka-" + id);
    changes.add("zookeeper.connect=" + zooKeeper);
    return copy(
        archive, "config/server.properties", "config/server-" + id + ".properties", changes);
  }

  /**
   * Copies a sample config file, overrides the given {@code key=value} lines in the copy, and
   * returns the copy's name.
   */
  private static String copy(
      UnpackedReleaseArchive archive, String from, String to, List<String> changes)
      throws IOException {
    List<String> lines = new ArrayList<>(Files.readAllLines(archive.home().resolve(from)));
    for (String change : changes) {
      lines.removeIf(line -> line.startsWith(change.substring(0, change.indexOf('=') + 1)));
      lines.add(change);
    }
    Files.write(archive.home().resolve(to), lines);
    return to;
  }
}
