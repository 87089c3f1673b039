package io.castellan.compat.bench;

import java.util.List;
import java.util.Locale;
import java.util.function.ToDoubleFunction;

/**
 * One row of the table that {@link ProductionLoadBenchmark} prints. All values are CPU time per
 * unit of work, or NaN if they were not measured.
 *
 * @param floor the least CPU time that any server needs for this work on this machine
 * @param pacedFloor the same work at the producer's pace and with a growing log; see {@link
 *     CpuFloorBenchmark#producePaced}
 * @param goal the target for Castellan's ratio to Kafka 4.4.0, or NaN if there is none
 */
record ProductionLoadBenchmarkRow(
    String label,
    double kafka3,
    double kafka4,
    double castellan,
    double floor,
    double pacedFloor,
    double goal) {
  private static final String FORMAT = "%-38s %8s %8s %10s %8s %8s %16s %12s %12s   %s";

  static final String HEADER =
      String.format(
          Locale.ROOT,
          FORMAT,
          "server CPU",
          "3.4.1",
          "4.4.0",
          "Castellan",
          "floor",
          "paced",
          "Castellan/4.4.0",
          "floor/4.4.0",
          "paced/4.4.0",
          "goal");

  /** Returns the median of each value, given one row's results from several runs. */
  static ProductionLoadBenchmarkRow median(List<ProductionLoadBenchmarkRow> runs) {
    return new ProductionLoadBenchmarkRow(
        runs.get(0).label,
        median(runs, ProductionLoadBenchmarkRow::kafka3),
        median(runs, ProductionLoadBenchmarkRow::kafka4),
        median(runs, ProductionLoadBenchmarkRow::castellan),
        median(runs, ProductionLoadBenchmarkRow::floor),
        median(runs, ProductionLoadBenchmarkRow::pacedFloor),
        runs.get(0).goal);
  }

  private static double median(
      List<ProductionLoadBenchmarkRow> runs, ToDoubleFunction<ProductionLoadBenchmarkRow> column) {
    double[] sorted = runs.stream().mapToDouble(column).sorted().toArray();
    return (sorted[(sorted.length - 1) / 2] + sorted[sorted.length / 2]) / 2;
  }

  @Override
  public String toString() {
    return String.format(
            Locale.ROOT,
            FORMAT,
            label,
            value(kafka3),
            value(kafka4),
            value(castellan),
            value(floor),
            value(pacedFloor),
            ratio(castellan),
            ratio(floor),
            ratio(pacedFloor),
            verdict())
        .stripTrailing();
  }

  private static String value(double value) {
    return Double.isNaN(value) ? "-" : BenchmarkResult.formatValue(value);
  }

  private String ratio(double value) {
    return Double.isNaN(value / kafka4) ? "-" : String.format(Locale.ROOT, "%.2f", value / kafka4);
  }

  private String verdict() {
    if (Double.isNaN(goal) || Double.isNaN(castellan / kafka4)) {
      return "";
    }
    return String.format(
        Locale.ROOT, "<= %.2f %s", goal, castellan / kafka4 <= goal ? "met" : missed());
  }

  private String missed() {
    if (floor / kafka4 > goal) {
      return "MISSED, goal is below the floor";
    }
    return pacedFloor / kafka4 > goal ? "MISSED, goal is below the paced floor" : "MISSED";
  }
}
