package io.castellan.compat.kafka;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.compat.harness.ApacheCliTool;
import io.castellan.compat.harness.ApacheCliToolRunner;
import io.castellan.compat.harness.ApacheRelease;
import io.castellan.compat.harness.CliToolResult;
import io.castellan.compat.harness.SingleBroker;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Runs one release's command-line tools with the options that this release expects. */
final class VersionAwareKafkaCliRunner {
  private final ApacheCliToolRunner tools;
  private final SingleBroker servers;
  private final ApacheRelease release;

  VersionAwareKafkaCliRunner(ApacheCliToolRunner tools, SingleBroker servers) {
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
          ApacheCliTool.TOPICS,
          commandLine("--zookeeper", servers.connect())
              .and("--create", "--topic", topic, "--partitions", "1", "--replication-factor", "1"));
    }
  }

  /** Sends {@code key:value} lines through the console producer. */
  void produce(String topic, String codec, List<String> lines) {
    CliToolResult run =
        tools.runWithInput(
            ApacheCliTool.CONSOLE_PRODUCER,
            lines,
            commandLine(
                    release.isAtLeast(3, 0) ? "--bootstrap-server" : "--broker-list", bootstrap())
                .and("--topic", topic)
                .and("--compression-codec", codec)
                .and("--property", "parse.key=true", "--property", "key.separator=:")
                .array());
    assertEquals(0, run.exitCode(), run::err);
  }

  /** Returns the records that the console consumer prints, as tab-separated key and value. */
  List<String> consume(String topic, int count, String group) {
    CommandLine arguments = commandLine("--topic", topic).and("--from-beginning");
    arguments.and("--max-messages", String.valueOf(count)).and("--property", "print.key=true");
    arguments.and("--timeout-ms", "20000");
    if (!release.isAtLeast(0, 9)) {
      arguments =
          commandLine("--zookeeper", servers.connect())
              .and(without(arguments, "--timeout-ms", "20000"));
    } else if (needsNewConsumerFlag()) {
      arguments.and("--new-consumer", "--bootstrap-server", bootstrap());
    } else {
      arguments.and("--bootstrap-server", bootstrap());
    }
    return runConsoleConsumer(arguments, group).lines().stream()
        .filter(line -> line.contains("\t"))
        .toList();
  }

  /**
   * Consumes the next records with a 0.8 consumer group that stores its offsets in Kafka instead of
   * ZooKeeper.
   */
  List<String> consumeWithKafkaOffsetStorage(
      String topic, int count, String group, boolean fromBeginning) {
    CommandLine arguments = commandLine("--zookeeper", servers.connect()).and("--topic", topic);
    arguments.and("--max-messages", String.valueOf(count)).and("--property", "print.key=true");
    if (fromBeginning) {
      arguments.and("--from-beginning");
    }
    return runConsoleConsumer(
            arguments, group, "offsets.storage=kafka", "dual.commit.enabled=false")
        .lines()
        .stream()
        .filter(line -> line.contains("\t"))
        .toList();
  }

  /**
   * Returns whether the tools need {@code --new-consumer}. Before 0.10.1 they default to the
   * ZooKeeper-based consumer.
   */
  private boolean needsNewConsumerFlag() {
    return !release.isAtLeast(0, 10) || release == ApacheRelease.KAFKA_0_10_0_1;
  }

  private CliToolResult runConsoleConsumer(CommandLine arguments, String group, String... extra) {
    if (release.isAtLeast(1, 0)) {
      return run(ApacheCliTool.CONSOLE_CONSUMER, arguments.and("--group", group));
    }
    List<String> lines = new ArrayList<>(List.of("group.id=" + group));
    lines.addAll(List.of(extra));
    Path config = writeConfigFile(lines);
    CliToolResult run =
        run(ApacheCliTool.CONSOLE_CONSUMER, arguments.and("--consumer.config", config.toString()));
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
            ApacheCliTool.GET_OFFSETS,
            commandLine(
                    release.isAtLeast(3, 0) ? "--bootstrap-server" : "--broker-list", bootstrap())
                .and("--topic", topic, "--time", "-1"))
        .out()
        .strip();
  }

  /**
   * Returns the consumer groups tool's list of groups. For Kafka 0.8, returns the offset checker's
   * output for the given group instead.
   */
  String groups(String group, String topic) {
    if (!release.isAtLeast(0, 9)) {
      return run(
              ApacheCliTool.CONSUMER_OFFSET_CHECKER,
              commandLine("--zookeeper", servers.connect()).and("--group", group, "--topic", topic))
          .out();
    }
    CommandLine arguments = commandLine("--bootstrap-server", bootstrap()).and("--list");
    return run(
            ApacheCliTool.CONSUMER_GROUPS,
            needsNewConsumerFlag() ? arguments.and("--new-consumer") : arguments)
        .out();
  }

  /**
   * Returns the output of {@code kafka-consumer-groups --describe} for a group without members.
   * Before Kafka 0.10.2, the tool prints nothing for such a group.
   */
  String offsets(String group) {
    return run(
            ApacheCliTool.CONSUMER_GROUPS,
            commandLine("--bootstrap-server", bootstrap()).and("--describe", "--group", group))
        .out();
  }

  /**
   * Runs the producer and consumer performance tools, which exit once all records have been
   * processed.
   */
  void runPerfTools(String topic, int count) {
    String records = String.valueOf(count);
    String brokers = "bootstrap.servers=" + bootstrap();
    run(
        ApacheCliTool.PRODUCER_PERF,
        release.isAtLeast(0, 9)
            ? commandLine("--topic", topic, "--num-records", records, "--record-size", "100")
                .and("--throughput", "-1", "--producer-props", "acks=1", brokers)
            : commandLine(topic, records, "100", "-1", "acks=1", brokers));
    if (release.isAtLeast(0, 9)) {
      CommandLine arguments = commandLine("--topic", topic, "--messages", records);
      arguments.and(release.isAtLeast(2, 5) ? "--bootstrap-server" : "--broker-list", bootstrap());
      run(
          ApacheCliTool.CONSUMER_PERF,
          needsNewConsumerFlag() ? arguments.and("--new-consumer") : arguments);
    } else {
      run(
          ApacheCliTool.CONSUMER_PERF,
          commandLine("--zookeeper", servers.connect())
              .and("--topic", topic, "--messages", records, "--threads", "1"));
    }
  }

  private CliToolResult run(ApacheCliTool tool, CommandLine arguments) {
    CliToolResult run = tools.run(tool, arguments.array());
    assertEquals(0, run.exitCode(), () -> tool + " of " + release.id() + ": " + run.err());
    return run;
  }

  private String bootstrap() {
    return servers.bootstrap();
  }

  private static Path writeConfigFile(List<String> lines) {
    try {
      return Files.write(Files.createTempFile("castellan-matrix", ".properties"), lines);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static CommandLine commandLine(String... arguments) {
    return new CommandLine(new ArrayList<>(List.of(arguments)));
  }

  private static String[] without(CommandLine arguments, String... removed) {
    List<String> remaining = new ArrayList<>(arguments.list());
    remaining.removeAll(List.of(removed));
    return remaining.toArray(String[]::new);
  }

  /** A mutable list of command-line arguments. */
  private record CommandLine(List<String> list) {
    CommandLine and(String... extra) {
      list.addAll(List.of(extra));
      return this;
    }

    String[] array() {
      return list.toArray(String[]::new);
    }
  }
}
