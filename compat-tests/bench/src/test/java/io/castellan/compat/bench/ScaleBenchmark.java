package io.castellan.compat.bench;

import static java.util.Objects.requireNonNull;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/**
 * Shows how Castellan's costs grow with size. Each scenario runs on new servers at a tenth of its
 * size and then at the full size, so a cost that grows more than tenfold is super-linear.
 */
final class ScaleBenchmark {
  /** The percentage of the full sizes to run, for a shorter run or a smaller machine. */
  static final int PERCENT = Integer.getInteger("castellan.bench.scale.percent", 100);

  private ScaleBenchmark() {}

  static void measureAll(BenchmarkRun run) {
    measure(run, PartitionScaleScenario.manySmallTopics());
    measure(run, PartitionScaleScenario.fewLargeTopics());
    measure(run, new ConnectionScaleScenario());
    measure(run, new GroupScaleScenario());
    measure(run, new ZnodeScaleScenario(run.loadGenerator()));
  }

  static void measure(BenchmarkRun run, ScaleScenario scenario) {
    int size = scenario.fullSize() / 100 * PERCENT;
    Map<String, ScaleResult.Cost> tenth = costs(scenario, size / 10);
    costs(scenario, size)
        .forEach((step, full) ->
            run.add(
                new ScaleResult(
                    scenario.name() + ": " + step, size, requireNonNull(tenth.get(step)), full)));
  }

  /**
   * Returns a server's JVM options: the heap limit, which is the same at both sizes so that both
   * use the same collector, and {@code CASTELLAN_OPTS}, for example to run a profiler.
   */
  static List<String> jvmOptions(int heapGib) {
    return List.of("-Xmx" + heapGib + "g", System.getenv().getOrDefault("CASTELLAN_OPTS", ""));
  }

  private static Map<String, ScaleResult.Cost> costs(ScaleScenario scenario, int size) {
    ScaleStepMeter meter =
        new ScaleStepMeter(String.format(Locale.ROOT, "%s at %,d", scenario.name(), size));
    try {
      scenario.run(size, meter);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return meter.costs();
  }
}
