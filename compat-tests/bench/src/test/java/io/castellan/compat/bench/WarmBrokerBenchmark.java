package io.castellan.compat.bench;

import io.castellan.compat.harness.ApacheServerLauncher;
import io.castellan.compat.harness.CliToolResult;
import io.castellan.compat.harness.TempServerDirectories;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;

/**
 * Measures the CPU time of Apache's performance tools with their defaults on six partitions: for
 * the second 0.6 GB after a start, and once it is steady.
 */
final class WarmBrokerBenchmark {
  private static final String TOPIC = "warm";
  private static final int PARTITIONS = 6;
  private static final int RECORDS = 600_000;
  private static final long BYTES = (long) RECORDS * BenchmarkLoadGenerator.RECORD_SIZE;
  private static final double GIGABYTES = 1e-9 * BYTES;
  private static final int FLOOR_ROUNDS = 6;

  private WarmBrokerBenchmark() {}

  static void measure(BenchmarkRun run) {
    Map<String, Double> apache = measure(run, BrokerUnderTest.KAFKA_4_4_0);
    run.add(apache, measure(run, BrokerUnderTest.CASTELLAN));
    addFloor(run, apache);
  }

  /** Adds rows that have {@link IoFloor} in Castellan's place. */
  private static void addFloor(BenchmarkRun run, Map<String, Double> apache) {
    List<Double> produce = new ArrayList<>();
    List<Double> consume = new ArrayList<>();
    try (TempServerDirectories workspace = new TempServerDirectories("bench-floor");
        IoFloor floor = new IoFloor(workspace.directory("logs"), PARTITIONS)) {
      for (int round = 0; round < FLOOR_ROUNDS; round++) {
        produce.add(floor.produce(BYTES));
        consume.add(floor.consume(BYTES));
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    run.add(floor("produce", apache, produce));
    run.add(floor("consume", apache, consume));
  }

  private static BenchmarkResult floor(
      String name, Map<String, Double> apache, List<Double> rounds) {
    return new BenchmarkResult(
        name + ", CPU s/GB of the I/O alone",
        apache.getOrDefault(name + ", CPU s/GB", Double.NaN),
        WarmUp.steadyMedian(rounds));
  }

  private static Map<String, Double> measure(BenchmarkRun run, BrokerUnderTest kind) {
    Map<String, Double> figures = new LinkedHashMap<>();
    try (BrokerUnderTest.Running broker = kind.start(null)) {
      BenchmarkLoadGenerator load = run.loadGenerator();
      BenchmarkTarget target = broker.target();
      Path payload =
          ApacheServerLauncher.write(
              broker.workspace().directory("client").resolve("record"),
              List.of("x".repeat(BenchmarkLoadGenerator.RECORD_SIZE)));
      BenchmarkMain.requireSuccess(load.createTopic(target, TOPIC, PARTITIONS));
      measure(figures, "produce", target, () -> load.produceLines(target, TOPIC, RECORDS, payload));
      measure(figures, "consume", target, () -> load.consume(target, TOPIC, RECORDS));
    }
    return figures;
  }

  private static void measure(
      Map<String, Double> figures,
      String name,
      BenchmarkTarget target,
      Supplier<CliToolResult> round) {
    WarmUp rounds =
        WarmUp.of(
            target.name() + ", " + name,
            List.of(target.servers().kafka()),
            () -> {
              BenchmarkMain.requireSuccess(round.get());
              target.awaitIdle();
            });
    figures.put(name + ", CPU s/GB", rounds.steadySeconds() / GIGABYTES);
    figures.put(name + " the second 0.6 GB, CPU s/GB", rounds.cpuSeconds().get(1) / GIGABYTES);
    figures.put(name + ", warm-up CPU s", rounds.extraSeconds());
  }
}
