package io.castellan.compat.kafka;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.compat.harness.Pair;
import io.castellan.compat.harness.StockRelease;
import io.castellan.compat.harness.StockTool;
import io.castellan.compat.harness.ToolRun;
import io.castellan.compat.harness.ToolRunner;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Runs one release's command-line tools with the options that this release expects. */
final class MatrixTools {
  private final ToolRunner tools;
  private final Pair servers;
  private final StockRelease release;

  MatrixTools(ToolRunner tools, Pair servers) {
    this.tools = tools;
    this.servers = servers;
    this.release = tools.release();
  }

  /** Creates topics through ZooKeeper with the 0.8 tool. Does nothing for later releases. */
  void createTopicsOnZooKeeper(String... topics) {
    if (release.isAtLeast(0, 9)) {
      return;
    }
    for (String topic : topics) {
      run(
          StockTool.TOPICS,
          words("--zookeeper", servers.connect())
              .and("--create", "--topic", topic, "--partitions", "1", "--replication-factor", "1"));
    }
  }

  /** Sends {@code key:value} lines through the console producer. */
  void produce(String topic, String codec, List<String> lines) {
    ToolRun run =
        tools.runWithInput(
            StockTool.CONSOLE_PRODUCER,
            lines,
            words(release.isAtLeast(3, 0) ? "--bootstrap-server" : "--broker-list", bootstrap())
                .and("--topic", topic)
                .and("--compression-codec", codec)
                .and("--property", "parse.key=true", "--property", "key.separator=:")
                .array());
    assertEquals(0, run.exitCode(), run::err);
  }

  /** Returns the records that the console consumer prints, as tab-separated key and value. */
  List<String> consume(String topic, int count, String group) {
    Words words = words("--topic", topic).and("--from-beginning");
    words.and("--max-messages", String.valueOf(count)).and("--property", "print.key=true");
    words.and("--timeout-ms", "20000");
    if (!release.isAtLeast(0, 9)) {
      words = words("--zookeeper", servers.connect()).and(without(words, "--timeout-ms", "20000"));
    } else if (asksForTheNewConsumer()) {
      words.and("--new-consumer", "--bootstrap-server", bootstrap());
    } else {
      words.and("--bootstrap-server", bootstrap());
    }
    return shown(words, group).lines().stream().filter(line -> line.contains("\t")).toList();
  }

  /**
   * Consumes the next records with a 0.8 consumer group that stores its offsets in Kafka instead of
   * ZooKeeper.
   */
  List<String> consumeOn(String topic, int count, String group, boolean fromBeginning) {
    Words words = words("--zookeeper", servers.connect()).and("--topic", topic);
    words.and("--max-messages", String.valueOf(count)).and("--property", "print.key=true");
    if (fromBeginning) {
      words.and("--from-beginning");
    }
    return shown(words, group, "offsets.storage=kafka", "dual.commit.enabled=false")
        .lines()
        .stream()
        .filter(line -> line.contains("\t"))
        .toList();
  }

  /**
   * Returns whether the tools need {@code --new-consumer}. Before 0.10.1 they default to the
   * ZooKeeper-based consumer.
   */
  private boolean asksForTheNewConsumer() {
    return !release.isAtLeast(0, 10) || release == StockRelease.KAFKA_0_10_0_1;
  }

  private ToolRun shown(Words words, String group, String... more) {
    if (release.isAtLeast(1, 0)) {
      return run(StockTool.CONSOLE_CONSUMER, words.and("--group", group));
    }
    List<String> lines = new ArrayList<>(List.of("group.id=" + group));
    lines.addAll(List.of(more));
    Path config = settings(lines);
    ToolRun run =
        run(StockTool.CONSOLE_CONSUMER, words.and("--consumer.config", config.toString()));
    try {
      Files.delete(config);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return run;
  }

  /** Returns the output of GetOffsetShell for a topic with one partition. */
  String endOffset(String topic) {
    return run(
            StockTool.GET_OFFSETS,
            words(release.isAtLeast(3, 0) ? "--bootstrap-server" : "--broker-list", bootstrap())
                .and("--topic", topic, "--time", "-1"))
        .out()
        .strip();
  }

  /** Returns the list of groups, or for 0.8 the offsets of the given group. */
  String groups(String group, String topic) {
    if (!release.isAtLeast(0, 9)) {
      return run(
              StockTool.CONSUMER_OFFSET_CHECKER,
              words("--zookeeper", servers.connect()).and("--group", group, "--topic", topic))
          .out();
    }
    Words words = words("--bootstrap-server", bootstrap()).and("--list");
    return run(
            StockTool.CONSUMER_GROUPS,
            asksForTheNewConsumer() ? words.and("--new-consumer") : words)
        .out();
  }

  /** Describes the offsets of an empty group. Tools before 0.10.2 print nothing. */
  String offsets(String group) {
    return run(
            StockTool.CONSUMER_GROUPS,
            words("--bootstrap-server", bootstrap()).and("--describe", "--group", group))
        .out();
  }

  /**
   * Runs the producer and consumer performance tools, which exit once all records have been
   * processed.
   */
  void measure(String topic, int count) {
    String records = String.valueOf(count);
    String brokers = "bootstrap.servers=" + bootstrap();
    run(
        StockTool.PRODUCER_PERF,
        release.isAtLeast(0, 9)
            ? words("--topic", topic, "--num-records", records, "--record-size", "100")
                .and("--throughput", "-1", "--producer-props", "acks=1", brokers)
            : words(topic, records, "100", "-1", "acks=1", brokers));
    if (release.isAtLeast(0, 9)) {
      Words words = words("--topic", topic, "--messages", records);
      words.and(release.isAtLeast(2, 5) ? "--bootstrap-server" : "--broker-list", bootstrap());
      run(StockTool.CONSUMER_PERF, asksForTheNewConsumer() ? words.and("--new-consumer") : words);
    } else {
      run(
          StockTool.CONSUMER_PERF,
          words("--zookeeper", servers.connect())
              .and("--topic", topic, "--messages", records, "--threads", "1"));
    }
  }

  private ToolRun run(StockTool tool, Words words) {
    ToolRun run = tools.run(tool, words.array());
    assertEquals(0, run.exitCode(), () -> tool + " of " + release.id() + ": " + run.err());
    return run;
  }

  private String bootstrap() {
    return servers.bootstrap();
  }

  private static Path settings(List<String> lines) {
    try {
      return Files.write(Files.createTempFile("castellan-matrix", ".properties"), lines);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static Words words(String... words) {
    return new Words(new ArrayList<>(List.of(words)));
  }

  private static String[] without(Words words, String... gone) {
    List<String> left = new ArrayList<>(words.list());
    left.removeAll(List.of(gone));
    return left.toArray(String[]::new);
  }

  /** A mutable list of command-line arguments. */
  private record Words(List<String> list) {
    Words and(String... more) {
      list.addAll(List.of(more));
      return this;
    }

    String[] array() {
      return list.toArray(String[]::new);
    }
  }
}
