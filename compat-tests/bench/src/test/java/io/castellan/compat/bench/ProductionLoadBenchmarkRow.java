package io.castellan.compat.bench;

import java.util.List;
import java.util.Locale;
import java.util.function.ToDoubleFunction;

/**
 * One row of the table that {@link ProductionLoadBenchmark} prints. All values are CPU time per
 * unit of work, or NaN if they were not measured.
 */
record ProductionLoadBenchmarkRow(String label, double kafka3, double kafka4, double castellan) {
  private static final String FORMAT = "%-38s %8s %8s %10s %20s";

  static final String HEADER =
      String.format(
          Locale.ROOT, FORMAT, "server CPU", "3.4.1", "4.4.0", "Castellan", "ratio to the better");

  /** Returns the median of each value, given one row's results from several runs. */
  static ProductionLoadBenchmarkRow median(List<ProductionLoadBenchmarkRow> runs) {
    return new ProductionLoadBenchmarkRow(
        runs.get(0).label,
        median(runs, ProductionLoadBenchmarkRow::kafka3),
        median(runs, ProductionLoadBenchmarkRow::kafka4),
        median(runs, ProductionLoadBenchmarkRow::castellan));
  }

  private static double median(
      List<ProductionLoadBenchmarkRow> runs, ToDoubleFunction<ProductionLoadBenchmarkRow> column) {
    double[] sorted = runs.stream().mapToDouble(column).sorted().toArray();
    return (sorted[(sorted.length - 1) / 2] + sorted[sorted.length / 2]) / 2;
  }

  @Override
  public String toString() {
    double better = Double.isNaN(kafka3) || kafka4 < kafka3 ? kafka4 : kafka3;
    double ratio = castellan / better;
    return String.format(
        Locale.ROOT,
        FORMAT,
        label,
        BenchmarkResult.formatValue(kafka3),
        BenchmarkResult.formatValue(kafka4),
        BenchmarkResult.formatValue(castellan),
        Double.isNaN(ratio) ? "-" : String.format(Locale.ROOT, "%.2f", ratio));
  }
}
