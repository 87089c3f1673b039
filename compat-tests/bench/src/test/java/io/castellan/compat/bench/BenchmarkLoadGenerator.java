package io.castellan.compat.bench;

import io.castellan.compat.client.EndToEndLatencyBenchmarkClient;
import io.castellan.compat.client.LargeZnodeTreeGenerator;
import io.castellan.compat.client.PartitionLeaderWaiter;
import io.castellan.compat.client.TopicCreationBenchmarkClient;
import io.castellan.compat.client.ZnodeLatencyBenchmarkClient;
import io.castellan.compat.client.ZnodeLoadGenerator;
import io.castellan.compat.harness.ApacheCliTool;
import io.castellan.compat.harness.ApacheCliToolRunner;
import io.castellan.compat.harness.ApacheRelease;
import io.castellan.compat.harness.CliToolResult;
import java.nio.file.Path;
import java.util.List;

/**
 * Generates benchmark load with the tools and clients of Apache Kafka 3.9.2 and Apache ZooKeeper
 * 3.9.6.
 */
final class BenchmarkLoadGenerator implements AutoCloseable {
  static final int RECORD_SIZE = 1024;
  static final int SMALL_RECORD_SIZE = 100;

  private final ApacheCliToolRunner kafka = ApacheCliToolRunner.forLoad(ApacheRelease.KAFKA_3_9_2);
  private final ApacheCliToolRunner zooKeeper =
      ApacheCliToolRunner.forLoad(ApacheRelease.ZOOKEEPER_3_9_6);

  /** Creates a topic with one partition. */
  CliToolResult createTopic(BenchmarkTarget target, String topic) {
    return createTopic(target, topic, 1);
  }

  /** Creates a topic and returns the seconds until all of its partitions have leaders. */
  double timeCreation(BenchmarkTarget target, String topic, int partitions) {
    CliToolResult run =
        kafka.run(
            TopicCreationBenchmarkClient.class.getName(),
            List.of(target.servers().bootstrap(), topic, Integer.toString(partitions)),
            List.of(),
            false);
    return Double.parseDouble(BenchmarkMain.requireSuccess(run).out().strip());
  }

  /**
   * Returns the seconds from the broker's first response until the given number of partitions have
   * leaders.
   */
  double awaitLeaders(String bootstrap, int partitions) {
    return Double.parseDouble(
        run(kafka, PartitionLeaderWaiter.class, bootstrap, Integer.toString(partitions)));
  }

  CliToolResult createTopic(BenchmarkTarget target, String topic, int partitions) {
    return createTopic(target.servers().bootstrap(), topic, partitions);
  }

  CliToolResult createTopic(String bootstrap, String topic, int partitions) {
    return kafka.run(
        ApacheCliTool.TOPICS,
        "--bootstrap-server",
        bootstrap,
        "--create",
        "--topic",
        topic,
        "--partitions",
        Integer.toString(partitions));
  }

  /**
   * Runs producer-perf-test, whose last output line reports records and MB per second.
   *
   * @param acks {@code 1} or {@code all}; with {@code all} the producer is idempotent by default
   */
  CliToolResult produce(
      BenchmarkTarget target, String topic, int records, int recordSize, String acks) {
    return produce(target.servers().bootstrap(), topic, records, recordSize, acks);
  }

  CliToolResult produce(String bootstrap, String topic, int records, int recordSize, String acks) {
    return produce(bootstrap, topic, records, acks, "--record-size", Integer.toString(recordSize));
  }

  /**
   * Runs producer-perf-test with acks=all, using the lines of a file as records. Without a payload
   * file, the tool generates random bytes more slowly than a single broker can store them, and
   * would be the bottleneck.
   */
  CliToolResult produceLines(BenchmarkTarget target, String topic, int records, Path file) {
    return produce(
        target.servers().bootstrap(), topic, records, "all", "--payload-file", file.toString());
  }

  private CliToolResult produce(
      String bootstrap,
      String topic,
      int records,
      String acks,
      String payloadOption,
      String value) {
    return kafka.run(
        ApacheCliTool.PRODUCER_PERF,
        "--topic",
        topic,
        "--num-records",
        Integer.toString(records),
        payloadOption,
        value,
        "--throughput",
        "-1",
        "--producer-props",
        "acks=" + acks,
        "bootstrap.servers=" + bootstrap);
  }

  CliToolResult consume(BenchmarkTarget target, String topic, int records) {
    return kafka.run(
        ApacheCliTool.CONSUMER_PERF,
        "--bootstrap-server",
        target.servers().bootstrap(),
        "--topic",
        topic,
        "--messages",
        Integer.toString(records),
        "--timeout",
        "60000");
  }

  /** Runs a client that prints the p50, p99 and p99.9 end-to-end latency in microseconds. */
  CliToolResult measureLatency(
      String bootstrap, String topic, int rate, int seconds, int warmUpSeconds, String acks) {
    return kafka.run(
        EndToEndLatencyBenchmarkClient.class.getName(),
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

  /** Runs a ZooKeeper load whose output is the operations per second. */
  CliToolResult runZnodeLoad(
      BenchmarkTarget target, String operation, int operations, int rate, String root) {
    return runZnodeLoad(target.servers().connect(), operation, operations, rate, root);
  }

  /** Runs a ZooKeeper load whose sessions are spread over the servers in the connect string. */
  CliToolResult runZnodeLoad(
      String connect, String operation, int operations, int rate, String root) {
    return zooKeeper.run(
        ZnodeLoadGenerator.class.getName(),
        List.of(connect, operation, Integer.toString(operations), Integer.toString(rate), root),
        List.of(),
        false);
  }

  /** Creates znodes with 100 bytes of data each. */
  void fillLargeTree(String connect, String root, int count) {
    fillLargeTree(connect, root, count, 100);
  }

  void fillLargeTree(String connect, String root, int count, int dataBytes) {
    runZooKeeperClient(
        LargeZnodeTreeGenerator.class,
        connect,
        root,
        Integer.toString(count),
        Integer.toString(dataBytes));
  }

  /**
   * Measures the latency of ZooKeeper operations.
   *
   * @param rate operations per second, or 0 to run them back to back
   * @return the p50, p99 and p99.9 latency in microseconds
   */
  String timeZnodes(String connect, String operation, int count, int rate, String node) {
    return runZooKeeperClient(
        ZnodeLatencyBenchmarkClient.class,
        connect,
        operation,
        Integer.toString(count),
        Integer.toString(rate),
        node);
  }

  /** Runs a Kafka client main class from this module and returns its output. */
  String runKafkaClient(Class<?> client, String... arguments) {
    return run(kafka, client, arguments);
  }

  private String runZooKeeperClient(Class<?> client, String... arguments) {
    return run(zooKeeper, client, arguments);
  }

  /** Runs a client main class from this module and returns its output. */
  static String run(ApacheCliToolRunner runner, Class<?> client, String... arguments) {
    CliToolResult run = runner.run(client.getName(), List.of(arguments), List.of(), false);
    if (run.exitCode() != 0) {
      throw new IllegalStateException("Load generator failed: " + run);
    }
    return run.out().strip();
  }

  @Override
  public void close() {
    kafka.close();
    zooKeeper.close();
  }
}
