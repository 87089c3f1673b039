package io.castellan.compat.distribution;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.castellan.compat.harness.ReadinessProbe;
import io.castellan.compat.harness.TestServer;
import io.castellan.testing.Await;
import io.castellan.testing.FreePorts;
import io.castellan.testing.FullMatrix;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Types the commands of Apache Kafka's quick starts into the release archive. Only the ports and
 * {@code /tmp} are moved.
 */
@EnabledOnOs(OS.LINUX)
class KafkaQuickStartTest {
  private final int brokerPort = FreePorts.free();
  private final int zooKeeperPort = FreePorts.free();
  private final String bootstrap = " --bootstrap-server 127.0.0.1:" + brokerPort;

  @TempDir Path directory;

  @Test
  void kafka4FormatsServerPropertiesAndRunsConnect() throws Exception {
    try (UnpackedReleaseArchive archive = unpack()) {
      format(archive, "--standalone -c config/server.properties");
      try (TestServer broker = startBroker(archive, "config/server.properties")) {
        append(
            archive,
            "config/connect-standalone.properties",
            "plugin.path=libs/connect-file-4.3.0.jar");
        append(archive, "test.txt", "foo\nbar");
        Path sink = archive.home().resolve("test.sink.txt");
        try (TestServer worker =
            archive.start(
                () -> sink.toFile().length() == "foo\nbar\n".length(),
                "bin/connect-standalone.sh",
                "config/connect-standalone.properties",
                "config/connect-file-source.properties",
                "config/connect-file-sink.properties")) {
          assertEquals("foo\nbar\n", Files.readString(sink), worker::output);
          assertFalse(worker.output().contains("FileNotFoundException"), worker::output);
        }
        broker.stop();
      }
      String log = "data/kafka/__cluster_metadata-0/00000000000000000000.log";
      String list = "kafka-metadata-shell.sh --snapshot " + log + " ls /image/topics/byName";
      // Apache's shell sometimes runs the command before it has published what it has read.
      Await.until(
          "the shell to list the topic",
          Duration.ofMinutes(2),
          () -> type(archive, "", list).contains("connect-test\n"));
    }
  }

  @FullMatrix
  @ParameterizedTest
  @CsvSource({"'', server", "'--standalone ', reconfig-server"})
  void kafka3FormatsAFileInConfigKraft(String option, String name) throws Exception {
    String file = "config/kraft/" + name + ".properties";
    try (UnpackedReleaseArchive archive = unpack()) {
      format(archive, option + "-c " + file);
      try (TestServer broker = startBroker(archive, file)) {
        writeAndReadEvents(archive);
        broker.stop();
      }
    }
  }

  @FullMatrix
  @Test
  void kafka2StartsZooKeeperFirstAndCountsWordsWithStreams() throws Exception {
    try (UnpackedReleaseArchive archive = unpack();
        TestServer zooKeeper =
            archive.start(
                ReadinessProbe.zooKeeper(zooKeeperPort),
                "bin/zookeeper-server-start.sh",
                "config/zookeeper.properties");
        TestServer broker = startBroker(archive, "config/server.properties")) {
      writeAndReadEvents(archive);

      type(
          archive,
          "all streams all\n",
          "kafka-console-producer.sh --topic streams-plaintext-input" + bootstrap);
      append(
          archive,
          "streams.properties",
          "bootstrap.servers=127.0.0.1:" + brokerPort + "\nstate.dir=streams");
      try (TestServer demo =
          archive.start(
              () -> true,
              "bin/kafka-run-class.sh",
              "org.apache.kafka.streams.examples.wordcount.WordCountDemo",
              "streams.properties")) {
        assertEquals(
            "all\t1\nstreams\t1\nall\t2\n",
            type(
                archive,
                "",
                "kafka-console-consumer.sh --topic streams-wordcount-output --from-beginning --max-messages 3"
                    + " --formatter kafka.tools.DefaultMessageFormatter --property print.key=true"
                    + " --property value.deserializer=org.apache.kafka.common.serialization.LongDeserializer"
                    + bootstrap),
            demo::output);
      }
      broker.stop();
      zooKeeper.stop();
    }
  }

  private void writeAndReadEvents(UnpackedReleaseArchive archive) throws Exception {
    String topic = " --topic quickstart-events" + bootstrap;
    type(archive, "", "kafka-topics.sh --create" + topic);
    type(archive, "first\nsecond\n", "kafka-console-producer.sh" + topic);
    assertEquals(
        "first\nsecond\n",
        type(archive, "", "kafka-console-consumer.sh --from-beginning --max-messages 2" + topic));
  }

  private static void format(UnpackedReleaseArchive archive, String options) throws Exception {
    String id = archive.run("kafka-storage.sh", "random-uuid").strip();
    type(archive, "", "kafka-storage.sh format -t " + id + " " + options);
  }

  private TestServer startBroker(UnpackedReleaseArchive archive, String file) throws Exception {
    return archive.start(ReadinessProbe.kafka(brokerPort), "bin/kafka-server-start.sh", file);
  }

  private static String type(UnpackedReleaseArchive archive, String input, String commandLine)
      throws Exception {
    String[] words = commandLine.split(" ", 2);
    return archive.runWithInput(input, words[0], words[1].split(" "));
  }

  private static void append(UnpackedReleaseArchive archive, String file, String line)
      throws Exception {
    Files.write(
        archive.home().resolve(file),
        List.of(line),
        StandardOpenOption.CREATE,
        StandardOpenOption.APPEND);
  }

  private UnpackedReleaseArchive unpack() throws Exception {
    UnpackedReleaseArchive archive = new UnpackedReleaseArchive(directory);
    archive.skipClassArchives();
    int controllerPort = FreePorts.free();
    try (Stream<Path> files = Files.walk(archive.home().resolve("config"))) {
      for (Path file : files.filter(file -> file.toString().endsWith(".properties")).toList()) {
        Files.writeString(
            file,
            Files.readString(file)
                .replace("=/tmp/", "=" + directory + "/")
                .replaceAll("(localhost)?:9092\\b", "127.0.0.1:" + brokerPort)
                .replaceAll("(localhost)?:9093\\b", "127.0.0.1:" + controllerPort)
                .replace("localhost:2181", "127.0.0.1:" + zooKeeperPort)
                .replace(
                    "clientPort=2181", "clientPortAddress=127.0.0.1\nclientPort=" + zooKeeperPort)
                .replace("#listeners=HTTP://localhost:8083", "listeners=HTTP://127.0.0.1:0"));
      }
    }
    return archive;
  }
}
