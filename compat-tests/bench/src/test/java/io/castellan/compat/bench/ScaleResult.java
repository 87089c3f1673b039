package io.castellan.compat.bench;

import java.util.Comparator;
import java.util.List;
import java.util.Locale;

/**
 * One result row of the scale benchmark: the cost of one step, measured at full size and at a tenth
 * of that size.
 *
 * @param size the full size, in the scenario's unit, such as partitions
 */
record ScaleResult(String label, int size, Cost tenth, Cost full) {
  /**
   * The cost of one step.
   *
   * @param cpuSeconds the CPU time of all servers together
   * @param heapBytes one server's live heap after the step
   * @param residentBytes the same server's resident memory after the step
   */
  record Cost(double seconds, double cpuSeconds, long heapBytes, long residentBytes) {}

  private static final String ROW = "%-42s %21s %21s %21s %21s %9s %9s";
  private static final double MIB = 1 << 20;

  static final String HEADER =
      String.format(
              Locale.ROOT,
              "Each column: a tenth of the size, the full size, and the growth (x10 is linear)%n"
                  + ROW,
              "",
              "time, s",
              "server CPU, s",
              "live heap, MiB",
              "resident, MiB",
              "heap",
              "resident")
          + String.format(Locale.ROOT, "%n" + ROW, "", "", "", "", "", "B/unit", "B/unit");

  /**
   * Of several benchmark runs of one step, returns the run whose CPU time at full size is the
   * median.
   */
  static ScaleResult median(List<ScaleResult> runs) {
    return runs.stream()
        .sorted(Comparator.comparingDouble(result -> result.full.cpuSeconds))
        .toList()
        .get(runs.size() / 2);
  }

  @Override
  public String toString() {
    return String.format(
        Locale.ROOT,
        ROW,
        label,
        growth("%.2f", tenth.seconds, full.seconds),
        growth("%.2f", tenth.cpuSeconds, full.cpuSeconds),
        growth("%.0f", tenth.heapBytes / MIB, full.heapBytes / MIB),
        growth("%.0f", tenth.residentBytes / MIB, full.residentBytes / MIB),
        bytesPerUnit(tenth.heapBytes, full.heapBytes),
        bytesPerUnit(tenth.residentBytes, full.residentBytes));
  }

  private static String growth(String format, double from, double to) {
    return String.format(
        Locale.ROOT,
        "%6s %7s %6s",
        String.format(Locale.ROOT, format, from),
        String.format(Locale.ROOT, format, to),
        from > 0 ? String.format(Locale.ROOT, "x%.1f", to / from) : "");
  }

  /**
   * Formats the memory used per partition, connection, group or znode. It is computed from the
   * difference between the full-size and the tenth-size run, which cancels out the server's fixed
   * memory use.
   */
  private String bytesPerUnit(long atTenth, long atFull) {
    return String.format(Locale.ROOT, "%,d", (atFull - atTenth) / (size - size / 10));
  }
}
