package io.castellan.compat.kafka;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.compat.client.AllPartitionsProducer;
import io.castellan.compat.client.PrefixFilteredRecordPrinter;
import io.castellan.compat.harness.ApacheCliTool;
import io.castellan.compat.harness.ApacheCliToolRunner;
import io.castellan.compat.harness.ApacheRelease;
import io.castellan.compat.harness.CliToolResult;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * Performs test setup and verification steps on any broker with Apache Kafka's clients and tools.
 * Every step must succeed.
 */
final class KafkaTestSetupClient implements AutoCloseable {
  private final ApacheCliToolRunner runner;

  /**
   * Creates a setup client with Kafka 3.9.2, the newest client release that supports every tested
   * broker version.
   */
  KafkaTestSetupClient() {
    this(ApacheRelease.KAFKA_3_9_2);
  }

  KafkaTestSetupClient(ApacheRelease release) {
    runner = ApacheCliToolRunner.forLongRuns(release);
  }

  /** Creates a topic. Each of the {@code options} is one additional argument without spaces. */
  void createTopic(String bootstrap, String topic, int partitions, String... options) {
    run(
        ApacheCliTool.TOPICS,
        bootstrap,
        ("--create --topic "
                + topic
                + " --partitions "
                + partitions
                + " "
                + String.join(" ", options))
            .strip());
  }

  /** Produces {@code value 0} to {@code value COUNT-1}, spread over the topic's partitions. */
  void write(String bootstrap, String topic, int count) {
    run(AllPartitionsProducer.class, bootstrap, topic, String.valueOf(count));
  }

  /**
   * Returns the record values that a read_committed consumer sees in each partition, in offset
   * order.
   */
  Map<Integer, List<String>> values(String bootstrap, String topic) {
    return run(PrefixFilteredRecordPrinter.class, bootstrap, topic, "", "clerk")
        .lines()
        .filter(line -> !line.startsWith("committed "))
        .map(line -> line.split(" ", 3))
        .collect(
            Collectors.groupingBy(
                parts -> Integer.parseInt(parts[0]),
                TreeMap::new,
                Collectors.mapping(parts -> parts[2], Collectors.toList())));
  }

  /** Runs a tool with space-separated options and returns its output. */
  String run(ApacheCliTool tool, String bootstrap, String options) {
    return run(
        tool.mainClass(runner.release()),
        ("--bootstrap-server " + bootstrap + " " + options).split(" "));
  }

  /** Runs one of the test client programs and returns its output. */
  String run(Class<?> client, String... arguments) {
    return run(client.getName(), arguments);
  }

  private String run(String mainClass, String... arguments) {
    CliToolResult run = runner.run(mainClass, Arrays.asList(arguments), List.of(), false);
    assertEquals(0, run.exitCode(), () -> mainClass + ": " + run.out() + run.err());
    return run.out();
  }

  @Override
  public void close() {
    runner.close();
  }
}
