package io.castellan.compat.bench;

import io.castellan.compat.harness.ApacheCliTool;
import io.castellan.compat.harness.ApacheCliToolRunner;
import io.castellan.compat.harness.ApacheRelease;
import io.castellan.compat.harness.ApacheServerLauncher;
import io.castellan.compat.harness.CliToolResult;
import java.nio.file.Path;
import java.util.List;

/**
 * Measures how fast one consumer-perf-test with its default settings reads 1 GB from six partitions
 * of a recently started broker: first from the page cache, then from disk.
 */
final class BacklogBenchmark {
  private static final String TOPIC = "backlog";
  private static final int PARTITIONS = 6;
  private static final int RECORDS = 1_000_000;

  /** The tool's column fetch.MB.sec, which leaves out the time to join the group. */
  private static final int SPEED_COLUMN = 8;

  private static final int RECORDS_COLUMN = 4;

  /** Megabytes per second, or NaN if they were not measured. */
  private record Speeds(double cached, double fromDisk) {
    static final Speeds NONE = new Speeds(Double.NaN, Double.NaN);
  }

  private BacklogBenchmark() {}

  static void measure(BenchmarkRun run) {
    Speeds older = measure(run, BrokerUnderTest.KAFKA_3_4_1);
    Speeds newer = measure(run, BrokerUnderTest.KAFKA_4_4_0);
    Speeds castellan = measure(run, BrokerUnderTest.CASTELLAN);
    run.add(row("consume a backlog, MB/s", older.cached, newer.cached, castellan.cached));
    run.add(
        row(
            "consume a backlog from disk, MB/s",
            older.fromDisk,
            newer.fromDisk,
            castellan.fromDisk));
  }

  private static BenchmarkResult row(String label, double older, double newer, double castellan) {
    return Double.isNaN(newer) || older > newer
        ? new BenchmarkResult(label + " [3.4.1]", older, castellan)
        : new BenchmarkResult(label + " [4.4.0]", newer, castellan);
  }

  private static Speeds measure(BenchmarkRun run, BrokerUnderTest kind) {
    if (!run.options().servers().contains(kind)) {
      return Speeds.NONE;
    }
    try (BrokerUnderTest.Running broker = kind.start(null)) {
      Path payload =
          ApacheServerLauncher.write(
              broker.workspace().directory("client").resolve("record"),
              List.of("x".repeat(BenchmarkLoadGenerator.RECORD_SIZE)));
      BenchmarkLoadGenerator load = run.loadGenerator();
      BenchmarkMain.requireSuccess(load.createTopic(broker.target(), TOPIC, PARTITIONS));
      BenchmarkMain.requireSuccess(load.produceLines(broker.target(), TOPIC, RECORDS, payload));
      double cached = consume(broker, "cached");
      LinuxBenchmarkEnvironment.evictFromPageCache(broker.directory(), TOPIC);
      return new Speeds(cached, consume(broker, "from-disk"));
    }
  }

  /** Runs the tool as its script does: in a new JVM, with the G1 collector. */
  private static double consume(BrokerUnderTest.Running broker, String group) {
    try (ApacheCliToolRunner tool =
        ApacheCliToolRunner.forLoad(ApacheRelease.KAFKA_3_9_2)
            .withJvmOptions(
                List.of("-XX:-UseParallelGC", "-XX:+UseG1GC", "-XX:MaxGCPauseMillis=20"))) {
      CliToolResult result =
          tool.run(
              ApacheCliTool.CONSUMER_PERF,
              "--bootstrap-server",
              broker.bootstrap(),
              "--topic",
              TOPIC,
              "--group",
              group,
              "--messages",
              Integer.toString(RECORDS),
              "--hide-header");
      String[] columns = BenchmarkMain.requireSuccess(result).out().strip().split(", ", -1);
      if (columns.length <= SPEED_COLUMN
          || !columns[RECORDS_COLUMN].equals(Integer.toString(RECORDS))) {
        throw new IllegalStateException("Not all records were consumed: " + result);
      }
      return Double.parseDouble(columns[SPEED_COLUMN]);
    }
  }
}
