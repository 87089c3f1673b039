package io.castellan.compat.bench;

import io.castellan.compat.client.AwaitLeaders;
import io.castellan.compat.client.FillLargeTree;
import io.castellan.compat.client.LoadZnodes;
import io.castellan.compat.client.MeasureLatency;
import io.castellan.compat.client.TimeCreation;
import io.castellan.compat.client.TimeZnodes;
import io.castellan.compat.harness.StockRelease;
import io.castellan.compat.harness.StockTool;
import io.castellan.compat.harness.ToolRun;
import io.castellan.compat.harness.ToolRunner;
import java.nio.file.Path;
import java.util.List;

/**
 * What the servers are loaded with: stock's own tools and clients, Kafka 3.9.2's and ZooKeeper
 * 3.9.6's.
 */
final class Loads implements AutoCloseable {
  static final int RECORD_SIZE = 1024;
  static final int SMALL_RECORD_SIZE = 100;

  private final ToolRunner kafka = ToolRunner.forLoad(StockRelease.KAFKA_3_9_2);
  private final ToolRunner zooKeeper = ToolRunner.forLoad(StockRelease.ZOOKEEPER_3_9_6);

  /** A topic of one partition. */
  ToolRun createTopic(Subject subject, String topic) {
    return createTopic(subject, topic, 1);
  }

  /** Makes a topic, and returns the seconds until all of its partitions are led. */
  double timeCreation(Subject subject, String topic, int partitions) {
    ToolRun run =
        kafka.run(
            TimeCreation.class.getName(),
            List.of(subject.servers().bootstrap(), topic, Integer.toString(partitions)),
            List.of(),
            false);
    return Double.parseDouble(Bench.check(run).out().strip());
  }

  /** The seconds from a broker's first answer until so many partitions are led. */
  double awaitLeaders(String bootstrap, int partitions) {
    return Double.parseDouble(
        run(kafka, AwaitLeaders.class, bootstrap, Integer.toString(partitions)));
  }

  /** A topic of some partitions. */
  ToolRun createTopic(Subject subject, String topic, int partitions) {
    return createTopic(subject.servers().bootstrap(), topic, partitions);
  }

  ToolRun createTopic(String bootstrap, String topic, int partitions) {
    return kafka.run(
        StockTool.TOPICS,
        "--bootstrap-server",
        bootstrap,
        "--create",
        "--topic",
        topic,
        "--partitions",
        Integer.toString(partitions));
  }

  /**
   * Prints a line that ends the report with records and MB a second.
   *
   * @param acks {@code 1} or {@code all}; with the latter the client is idempotent, as it is unless
   *     told otherwise
   */
  ToolRun produce(Subject subject, String topic, int records, int recordSize, String acks) {
    return produce(subject.servers().bootstrap(), topic, records, recordSize, acks);
  }

  ToolRun produce(String bootstrap, String topic, int records, int recordSize, String acks) {
    return produce(bootstrap, topic, records, acks, "--record-size", Integer.toString(recordSize));
  }

  /**
   * The same with acks=all and the lines of a file as records. Otherwise the tool draws each byte
   * by lot, which takes it more time than a single broker needs to store it.
   */
  ToolRun produceLines(Subject subject, String topic, int records, Path file) {
    return produce(
        subject.servers().bootstrap(), topic, records, "all", "--payload-file", file.toString());
  }

  private ToolRun produce(
      String bootstrap, String topic, int records, String acks, String payload, String value) {
    return kafka.run(
        StockTool.PRODUCER_PERF,
        "--topic",
        topic,
        "--num-records",
        Integer.toString(records),
        payload,
        value,
        "--throughput",
        "-1",
        "--producer-props",
        "acks=" + acks,
        "bootstrap.servers=" + bootstrap);
  }

  ToolRun consume(Subject subject, String topic, int records) {
    return kafka.run(
        StockTool.CONSUMER_PERF,
        "--bootstrap-server",
        subject.servers().bootstrap(),
        "--topic",
        topic,
        "--messages",
        Integer.toString(records),
        "--timeout",
        "60000");
  }

  /** Prints the 50th, 99th and 99.9th percentile in microseconds. */
  ToolRun latency(
      String bootstrap, String topic, int rate, int seconds, int warmUpSeconds, String acks) {
    return kafka.run(
        MeasureLatency.class.getName(),
        List.of(
            bootstrap,
            topic,
            Integer.toString(rate),
            Integer.toString(seconds),
            Integer.toString(warmUpSeconds),
            acks),
        List.of(),
        false);
  }

  /** Prints operations per second. */
  ToolRun znodes(Subject subject, String operation, int operations, int rate, String root) {
    return znodes(subject.servers().connect(), operation, operations, rate, root);
  }

  /** The same on several servers, each of which gets some of the sessions. */
  ToolRun znodes(String connect, String operation, int operations, int rate, String root) {
    return zooKeeper.run(
        LoadZnodes.class.getName(),
        List.of(connect, operation, Integer.toString(operations), Integer.toString(rate), root),
        List.of(),
        false);
  }

  /** Makes znodes of 100 bytes. */
  void fillLargeTree(String connect, String root, int count) {
    zooKeeper(FillLargeTree.class, connect, root, Integer.toString(count));
  }

  /**
   * Times one operation after another, or each when it is due.
   *
   * @param rate a second; 0 for one after another
   * @return the median, the 99th and the 99.9th percentile in microseconds
   */
  String timeZnodes(String connect, String operation, int count, int rate, String node) {
    return zooKeeper(
        TimeZnodes.class,
        connect,
        operation,
        Integer.toString(count),
        Integer.toString(rate),
        node);
  }

  /** Runs a Kafka client of these tests; returns what it has printed. */
  String client(Class<?> client, String... arguments) {
    return run(kafka, client, arguments);
  }

  private String zooKeeper(Class<?> client, String... arguments) {
    return run(zooKeeper, client, arguments);
  }

  /** Runs a client of these tests; returns what it has printed. */
  static String run(ToolRunner runner, Class<?> client, String... arguments) {
    ToolRun run = runner.run(client.getName(), List.of(arguments), List.of(), false);
    if (run.exitCode() != 0) {
      throw new IllegalStateException("load failed: " + run);
    }
    return run.out().strip();
  }

  @Override
  public void close() {
    kafka.close();
    zooKeeper.close();
  }
}
