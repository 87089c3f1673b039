package io.castellan.compat.kafka;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.compat.harness.ApacheCliTool;
import io.castellan.compat.harness.ApacheRelease;
import io.castellan.compat.harness.ApacheServerLauncher;
import io.castellan.compat.harness.ProcessLeakCheck;
import io.castellan.compat.harness.SingleBroker;
import io.castellan.compat.harness.TestServer;
import io.castellan.testing.Await;
import io.castellan.testing.FullMatrix;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.NewTopic;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Tests MirrorMaker 1 and 2 in both directions between an Apache Kafka cluster and a Castellan
 * cluster. It takes minutes, so it runs only with {@code castellan.matrix=full}.
 */
@ExtendWith(ProcessLeakCheck.class)
@FullMatrix
class MirrorMakerTest {
  private static final Duration TIMEOUT = Duration.ofMinutes(2);
  private static final int PARTITIONS = 3;
  private static final int RECORDS = 3_000;

  /**
   * MirrorMaker 2 must copy each topic and its consumer group offsets to the other cluster. The
   * copied topic's name is prefixed with the source cluster's name.
   */
  @ParameterizedTest
  @MethodSource("io.castellan.compat.harness.ApacheRelease#connect")
  void mirrorMaker2ReplicatesInBothDirections(ApacheRelease release, @TempDir Path directory)
      throws IOException {
    Path mirrorDirectory = Files.createDirectory(directory.resolve("mirror"));
    try (SingleBroker apache =
            SingleBroker.apache(Files.createDirectory(directory.resolve("apache")), List.of());
        SingleBroker castellan =
            SingleBroker.castellan(
                Files.createDirectory(directory.resolve("castellan")), List.of());
        KafkaTestSetupClient testClient = new KafkaTestSetupClient()) {
      Map<String, SingleBroker> clusters =
          new TreeMap<>(Map.of("apache", apache, "castellan", castellan));
      for (SingleBroker cluster : clusters.values()) {
        KafkaTestSetupClient.createTopic(
            cluster.bootstrap(),
            new NewTopic("t", PARTITIONS, (short) 1)
                .configs(Map.of("max.message.bytes", "2000000")));
        testClient.write(cluster.bootstrap(), "t", RECORDS);
        testClient.run(
            ApacheCliTool.CONSOLE_CONSUMER,
            cluster.bootstrap(),
            "--topic t --group g --from-beginning --max-messages " + RECORDS);
      }
      TestServer mirror = startMirrorMaker2(release, mirrorDirectory, apache, castellan);
      try {
        awaitCopies(testClient, apache, castellan, 1);
        // Wait for the mirrored group offsets before restarting MirrorMaker. Newer releases do not
        // translate the offsets of records that were copied before the MirrorMaker process started.
        awaitGroup(testClient, castellan, "apache.t");
        awaitGroup(testClient, apache, "castellan.t");
        mirror.kill();
        write(testClient, clusters);
        mirror = startMirrorMaker2(release, mirrorDirectory, apache, castellan);
        awaitCopies(testClient, apache, castellan, 3);
        assertEquals(
            List.of("max.message.bytes=2000000", "max.message.bytes=2000000"),
            Stream.of(
                    config(testClient, castellan, "apache.t"),
                    config(testClient, apache, "castellan.t"))
                .toList());
      } catch (AssertionError | RuntimeException e) {
        throw new AssertionError(e.getMessage() + "\n" + mirror.output(), e);
      } finally {
        mirror.kill();
      }
    }
  }

  /**
   * Writes a second set of records to each cluster, twice as large as the first set. Half of its
   * values are new, so they cannot be mistaken for mirrored duplicates of the first set.
   */
  private static void write(KafkaTestSetupClient testClient, Map<String, SingleBroker> clusters) {
    clusters.values().forEach(cluster -> testClient.write(cluster.bootstrap(), "t", 2 * RECORDS));
  }

  private static TestServer startMirrorMaker2(
      ApacheRelease release, Path directory, SingleBroker apache, SingleBroker castellan) {
    List<String> lines =
        new ArrayList<>(
            List.of(
                "clusters=apache,castellan",
                "apache.bootstrap.servers=" + apache.bootstrap(),
                "castellan.bootstrap.servers=" + castellan.bootstrap(),
                "apache->castellan.enabled=true",
                "castellan->apache.enabled=true",
                "topics=t",
                "groups=g",
                "tasks.max=2",
                "offset.lag.max=0",
                "sync.group.offsets.enabled=true"));
    for (String topic : List.of("offset.storage", "config.storage", "status.storage")) {
      lines.add(topic + ".replication.factor=1");
    }
    for (String topic :
        List.of("", "checkpoints.topic.", "heartbeats.topic.", "offset-syncs.topic.")) {
      lines.add(topic + "replication.factor=1");
    }
    for (String task :
        List.of(
            "refresh.topics",
            "refresh.groups",
            "sync.group.offsets",
            "sync.topic.configs",
            "emit.checkpoints",
            "emit.heartbeats")) {
      lines.add(task + ".interval.seconds=1");
    }
    return ApacheServerLauncher.startProgram(
        release,
        "org.apache.kafka.connect.mirror.MirrorMaker",
        List.of(ApacheServerLauncher.write(directory.resolve("mm2.properties"), lines).toString()),
        directory,
        () -> true);
  }

  private static void awaitCopies(
      KafkaTestSetupClient testClient, SingleBroker apache, SingleBroker castellan, int times) {
    awaitCopy(testClient, apache, "t", castellan, "apache.t", times);
    awaitCopy(testClient, castellan, "t", apache, "castellan.t", times);
  }

  /**
   * Waits until each partition of the mirrored topic has all records of the source partition.
   * Duplicates are allowed, because a MirrorMaker that was killed may copy records again.
   */
  private static void awaitCopy(
      KafkaTestSetupClient testClient,
      SingleBroker from,
      String topic,
      SingleBroker to,
      String copy,
      int times) {
    Map<Integer, List<String>> expected = testClient.values(from.bootstrap(), topic);
    assertEquals(times * RECORDS, expected.values().stream().mapToInt(List::size).sum());
    Await.until(
        copy + " to match " + topic,
        TIMEOUT,
        () -> {
          if (!testClient
              .run(ApacheCliTool.TOPICS, to.bootstrap(), "--list")
              .lines()
              .toList()
              .contains(copy)) {
            return false;
          }
          Map<Integer, List<String>> values = testClient.values(to.bootstrap(), copy);
          return times == 1
              ? values.equals(expected)
              : distinct(values).equals(distinct(expected))
                  && values.values().stream().mapToInt(List::size).sum() >= times * RECORDS;
        });
  }

  private static Map<Integer, List<String>> distinct(Map<Integer, List<String>> values) {
    Map<Integer, List<String>> distinct = new TreeMap<>();
    values.forEach((partition, all) -> distinct.put(partition, all.stream().distinct().toList()));
    return distinct;
  }

  /**
   * Waits until the consumer group has a committed offset for each partition of the mirrored topic.
   */
  private static void awaitGroup(
      KafkaTestSetupClient testClient, SingleBroker cluster, String copy) {
    Await.until(
        "offsets in " + copy,
        TIMEOUT,
        () ->
            testClient
                    .run(ApacheCliTool.CONSUMER_GROUPS, cluster.bootstrap(), "--describe --group g")
                    .lines()
                    .filter(line -> line.matches("g +" + copy + " +\\d +\\d+ .*"))
                    .count()
                == PARTITIONS);
  }

  private static String config(
      KafkaTestSetupClient testClient, SingleBroker cluster, String topic) {
    String described =
        testClient.run(ApacheCliTool.TOPICS, cluster.bootstrap(), "--describe --topic " + topic);
    return Stream.of(described.split("[\\s,]+"))
        .filter(word -> word.startsWith("max.message.bytes"))
        .findFirst()
        .orElse(described);
  }

  /**
   * MirrorMaker 1, shipped up to Kafka 3.x, is a consumer and a producer and keeps the topic names.
   */
  @Test
  void mirrorMaker1ReplicatesInBothDirections(@TempDir Path directory) throws IOException {
    try (SingleBroker apache =
            SingleBroker.apache(Files.createDirectory(directory.resolve("apache")), List.of());
        SingleBroker castellan =
            SingleBroker.castellan(
                Files.createDirectory(directory.resolve("castellan")), List.of());
        KafkaTestSetupClient testClient = new KafkaTestSetupClient()) {
      mirrorWithMirrorMaker1(
          testClient,
          apache,
          castellan,
          "there",
          Files.createDirectory(directory.resolve("there")));
      mirrorWithMirrorMaker1(
          testClient, castellan, apache, "back", Files.createDirectory(directory.resolve("back")));
    }
  }

  private static void mirrorWithMirrorMaker1(
      KafkaTestSetupClient testClient,
      SingleBroker from,
      SingleBroker to,
      String topic,
      Path directory) {
    testClient.createTopic(from.bootstrap(), topic, PARTITIONS);
    testClient.createTopic(to.bootstrap(), topic, 1);
    testClient.write(from.bootstrap(), topic, RECORDS);
    Path consumer =
        ApacheServerLauncher.write(
            directory.resolve("consumer.properties"),
            List.of(
                "bootstrap.servers=" + from.bootstrap(),
                "group.id=mirror",
                "auto.offset.reset=earliest"));
    Path producer =
        ApacheServerLauncher.write(
            directory.resolve("producer.properties"),
            List.of("bootstrap.servers=" + to.bootstrap()));
    try (TestServer mirror =
        ApacheServerLauncher.startProgram(
            ApacheRelease.KAFKA_2_7_2,
            "kafka.tools.MirrorMaker",
            List.of(
                "--consumer.config",
                consumer.toString(),
                "--producer.config",
                producer.toString(),
                "--whitelist",
                topic),
            directory,
            () -> true)) {
      List<String> expected = sorted(testClient.values(from.bootstrap(), topic));
      assertEquals(RECORDS, expected.size());
      Await.until(
          "all records of " + topic,
          TIMEOUT,
          () -> sorted(testClient.values(to.bootstrap(), topic)).equals(expected));
      mirror.stop();
    }
  }

  private static List<String> sorted(Map<Integer, List<String>> values) {
    return values.values().stream().flatMap(List::stream).sorted().toList();
  }
}
