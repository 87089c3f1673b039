package io.castellan.compat.soak;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/**
 * The samples of one resource during a run. The first third of the run is warm-up. Usage is flat if
 * the median of the last third is not much higher than the median of the middle third.
 */
final class ResourceUsageTrend {
  static final String HEADER =
      String.format(
          Locale.ROOT,
          "%-22s %12s %12s %12s %9s",
          "median of the",
          "first third",
          "middle third",
          "last third",
          "maximum");

  private static final double ALLOWED_GROWTH = 0.05;

  private final LeakCheckedResource resource;
  private final List<Double> samples = new ArrayList<>();

  ResourceUsageTrend(LeakCheckedResource resource) {
    this.resource = resource;
  }

  void add(double sample) {
    samples.add(sample);
  }

  boolean isFlat() {
    return median(2) <= median(1) * (1 + ALLOWED_GROWTH) + resource.slack();
  }

  /**
   * Returns the median of the first, middle or last third of the samples (0, 1 or 2). If there are
   * fewer than three samples, the thirds overlap.
   */
  private double median(int third) {
    int start = samples.size() * third / 3;
    int end = Math.max(start + 1, samples.size() * (third + 1) / 3);
    return samples.subList(start, end).stream().sorted().toList().get((end - start) / 2);
  }

  @Override
  public String toString() {
    double maximum = samples.stream().mapToDouble(Double::doubleValue).max().orElseThrow();
    return String.format(
        Locale.ROOT,
        "%-22s %12.1f %12.1f %12.1f %9.1f",
        resource.label(),
        median(0),
        median(1),
        median(2),
        maximum);
  }
}
