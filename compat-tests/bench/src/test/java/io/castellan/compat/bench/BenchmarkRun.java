package io.castellan.compat.bench;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** One run of the selected benchmark phases: their inputs, and the result rows so far. */
final class BenchmarkRun {
  private final BenchmarkOptions options;
  private final BenchmarkLoadGenerator loadGenerator;
  private final List<BenchmarkResult> results = new ArrayList<>();
  private final List<ProductionLoadBenchmarkRow> productionResults = new ArrayList<>();
  private final List<ScaleResult> scaleResults = new ArrayList<>();

  BenchmarkRun(BenchmarkOptions options, BenchmarkLoadGenerator loadGenerator) {
    this.options = options;
    this.loadGenerator = loadGenerator;
  }

  BenchmarkOptions options() {
    return options;
  }

  BenchmarkLoadGenerator loadGenerator() {
    return loadGenerator;
  }

  /** Adds a row to the result table and prints it as progress. */
  void add(BenchmarkResult row) {
    results.add(row);
    System.err.println(row);
  }

  /** Adds a row for each of Castellan's figures. The original's have the same labels, or none. */
  void add(Map<String, Double> original, Map<String, Double> castellan) {
    castellan.forEach((label, value) ->
        add(new BenchmarkResult(label, original.getOrDefault(label, Double.NaN), value)));
  }

  /** Adds a row to the table of production loads and prints it as progress. */
  void add(ProductionLoadBenchmarkRow row) {
    productionResults.add(row);
    System.err.println(row);
  }

  /** Adds a row to the scale benchmark's result table. */
  void add(ScaleResult row) {
    scaleResults.add(row);
  }

  List<ScaleResult> scaleResults() {
    return scaleResults;
  }

  List<ProductionLoadBenchmarkRow> productionResults() {
    return productionResults;
  }

  List<BenchmarkResult> results() {
    return results;
  }
}
