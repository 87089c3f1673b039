package io.castellan.compat.bench;

import java.util.Comparator;
import java.util.List;
import java.util.Locale;

/**
 * One row of the benchmark's result table.
 *
 * @param label the measurement's name and unit
 * @param apache the value for the Apache servers
 * @param castellan the value for Castellan
 */
record BenchmarkResult(String label, double apache, double castellan) {
  static final String HEADER =
      String.format(Locale.ROOT, "%-48s %12s %12s %8s", "", "Original", "Castellan", "ratio");

  /**
   * Returns the result with the median ratio, among one row's results from several runs. Results
   * without a ratio count only if none has one, and are then ordered by Castellan's value.
   */
  static BenchmarkResult median(List<BenchmarkResult> runs) {
    List<BenchmarkResult> compared =
        runs.stream().filter(run -> !Double.isNaN(run.ratio())).toList();
    List<BenchmarkResult> counted = compared.isEmpty() ? runs : compared;
    return counted.stream()
        .sorted(
            Comparator.comparingDouble(BenchmarkResult::ratio)
                .thenComparingDouble(BenchmarkResult::castellan))
        .toList()
        .get(counted.size() / 2);
  }

  double ratio() {
    return apache == 0 ? Double.NaN : castellan / apache;
  }

  @Override
  public String toString() {
    return String.format(
        Locale.ROOT,
        "%-48s %12s %12s %8s",
        label,
        formatValue(apache),
        formatValue(castellan),
        Double.isNaN(ratio()) ? "-" : String.format(Locale.ROOT, "%.2f", ratio()));
  }

  /** Formats a value with three significant digits, from 100 as an integer, and NaN as a dash. */
  static String formatValue(double value) {
    int decimals = value >= 100 ? 0 : value >= 10 ? 1 : value >= 1 ? 2 : 3;
    return Double.isNaN(value) ? "-" : String.format(Locale.ROOT, "%,." + decimals + "f", value);
  }
}
