package io.castellan.compat.kafka;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.compat.harness.LeakCheck;
import io.castellan.compat.harness.Matrix;
import io.castellan.compat.harness.Pair;
import io.castellan.compat.harness.ServerProcess;
import io.castellan.compat.harness.StockRelease;
import io.castellan.compat.harness.StockServers;
import io.castellan.compat.harness.StockTool;
import io.castellan.compat.harness.Waiting;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIf;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Tests MirrorMaker 1 and 2 in both directions between an Apache Kafka cluster and a Castellan
 * cluster. It takes minutes, so it runs only in the full matrix.
 */
@ExtendWith(LeakCheck.class)
@EnabledIf("isFullMatrix")
class MirrorMakerTest {
  private static final Duration LIMIT = Duration.ofMinutes(2);
  private static final int PARTITIONS = 3;
  private static final int RECORDS = 3_000;

  static boolean isAsked() {
    return Matrix.isFull();
  }

  /**
   * Each topic must appear in the other cluster with the source cluster's name as prefix, along
   * with its groups' offsets.
   */
  @ParameterizedTest
  @MethodSource("io.castellan.compat.harness.StockRelease#connect")
  void mirrorMaker2ReplicatesInBothDirections(StockRelease release, @TempDir Path directory)
      throws IOException {
    Path own = Files.createDirectory(directory.resolve("mirror"));
    try (Pair stock = Pair.stock(Files.createDirectory(directory.resolve("stock")), List.of());
        Pair ours = Pair.castellan(Files.createDirectory(directory.resolve("ours")), List.of());
        Clerk clerk = new Clerk()) {
      Map<String, Pair> sides = new TreeMap<>(Map.of("stock", stock, "ours", ours));
      for (Pair side : sides.values()) {
        clerk.createTopic(
            side.bootstrap(), "t", PARTITIONS, "--config", "max.message.bytes=2000000");
        clerk.write(side.bootstrap(), "t", RECORDS);
        clerk.run(
            StockTool.CONSOLE_CONSUMER,
            side.bootstrap(),
            "--topic t --group g --from-beginning --max-messages " + RECORDS);
      }
      ServerProcess mirror = mirror(release, own, stock, ours);
      try {
        awaitCopies(clerk, stock, ours, 1);
        // Newer releases do not translate offsets from before their start.
        awaitGroup(clerk, ours, "stock.t");
        awaitGroup(clerk, stock, "ours.t");
        mirror.kill();
        write(clerk, sides);
        mirror = mirror(release, own, stock, ours);
        awaitCopies(clerk, stock, ours, 3);
        assertEquals(
            List.of("max.message.bytes=2000000", "max.message.bytes=2000000"),
            Stream.of(config(clerk, ours, "stock.t"), config(clerk, stock, "ours.t")).toList());
      } catch (AssertionError | RuntimeException e) {
        throw new AssertionError(e.getMessage() + "\n" + mirror.output(), e);
      } finally {
        mirror.kill();
      }
    }
  }

  /**
   * Writes twice as many records as before. Half of the values are new, so they cannot be mistaken
   * for duplicates.
   */
  private static void write(Clerk clerk, Map<String, Pair> sides) {
    sides.values().forEach(side -> clerk.write(side.bootstrap(), "t", 2 * RECORDS));
  }

  private static ServerProcess mirror(StockRelease release, Path directory, Pair stock, Pair ours) {
    List<String> lines =
        new ArrayList<>(
            List.of(
                "clusters=stock,ours",
                "stock.bootstrap.servers=" + stock.bootstrap(),
                "ours.bootstrap.servers=" + ours.bootstrap(),
                "stock->ours.enabled=true",
                "ours->stock.enabled=true",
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
    for (String work :
        List.of(
            "refresh.topics",
            "refresh.groups",
            "sync.group.offsets",
            "sync.topic.configs",
            "emit.checkpoints",
            "emit.heartbeats")) {
      lines.add(work + ".interval.seconds=1");
    }
    return StockServers.program(
        release,
        "org.apache.kafka.connect.mirror.MirrorMaker",
        List.of(StockServers.write(directory.resolve("mm2.properties"), lines).toString()),
        directory,
        () -> true);
  }

  private static void awaitCopies(Clerk clerk, Pair stock, Pair ours, int times) {
    awaitCopy(clerk, stock, "t", ours, "stock.t", times);
    awaitCopy(clerk, ours, "t", stock, "ours.t", times);
  }

  /**
   * Waits until each partition of the copy has the source's records. A MirrorMaker that was killed
   * may have duplicated some.
   */
  private static void awaitCopy(
      Clerk clerk, Pair from, String topic, Pair to, String copy, int times) {
    Map<Integer, List<String>> expected = clerk.values(from.bootstrap(), topic);
    assertEquals(times * RECORDS, expected.values().stream().mapToInt(List::size).sum());
    Waiting.until(
        copy + " to match " + topic,
        LIMIT,
        () -> {
          if (!clerk
              .run(StockTool.TOPICS, to.bootstrap(), "--list")
              .lines()
              .toList()
              .contains(copy)) {
            return false;
          }
          Map<Integer, List<String>> values = clerk.values(to.bootstrap(), copy);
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

  /** Waits until the group has an offset for each partition of the copy. */
  private static void awaitGroup(Clerk clerk, Pair side, String copy) {
    Waiting.until(
        "offsets in " + copy,
        LIMIT,
        () ->
            clerk
                    .run(StockTool.CONSUMER_GROUPS, side.bootstrap(), "--describe --group g")
                    .lines()
                    .filter(line -> line.matches("g +" + copy + " +\\d +\\d+ .*"))
                    .count()
                == PARTITIONS);
  }

  private static String config(Clerk clerk, Pair side, String topic) {
    String described = clerk.run(StockTool.TOPICS, side.bootstrap(), "--describe --topic " + topic);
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
    try (Pair stock = Pair.stock(Files.createDirectory(directory.resolve("stock")), List.of());
        Pair ours = Pair.castellan(Files.createDirectory(directory.resolve("ours")), List.of());
        Clerk clerk = new Clerk()) {
      copy(clerk, stock, ours, "there", Files.createDirectory(directory.resolve("there")));
      copy(clerk, ours, stock, "back", Files.createDirectory(directory.resolve("back")));
    }
  }

  private static void copy(Clerk clerk, Pair from, Pair to, String topic, Path directory) {
    clerk.createTopic(from.bootstrap(), topic, PARTITIONS);
    clerk.createTopic(to.bootstrap(), topic, 1);
    clerk.write(from.bootstrap(), topic, RECORDS);
    Path consumer =
        StockServers.write(
            directory.resolve("consumer.properties"),
            List.of(
                "bootstrap.servers=" + from.bootstrap(),
                "group.id=mirror",
                "auto.offset.reset=earliest"));
    Path producer =
        StockServers.write(
            directory.resolve("producer.properties"),
            List.of("bootstrap.servers=" + to.bootstrap()));
    try (ServerProcess mirror =
        StockServers.program(
            StockRelease.KAFKA_2_7_2,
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
      List<String> expected = sorted(clerk.values(from.bootstrap(), topic));
      assertEquals(RECORDS, expected.size());
      Waiting.until(
          "all records of " + topic,
          LIMIT,
          () -> sorted(clerk.values(to.bootstrap(), topic)).equals(expected));
      mirror.stop();
    }
  }

  private static List<String> sorted(Map<Integer, List<String>> values) {
    return values.values().stream().flatMap(List::stream).sorted().toList();
  }
}
