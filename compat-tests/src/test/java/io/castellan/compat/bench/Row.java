package io.castellan.compat.bench;

import java.util.Locale;

/**
 * One row of the benchmark's result table.
 *
 * @param what the measurement's name and unit
 * @param stock the value for the Apache servers
 * @param ours the value for Castellan
 * @param goal the target, or NaN if the row is only informational
 * @param bound how the goal is evaluated
 */
record Row(String what, double stock, double ours, double goal, Bound bound) {
  /** Determines how a result is compared with its goal. */
  enum Bound {
    /** The ratio Castellan / Apache must not exceed the goal. */
    RATIO_AT_MOST,
    /** The ratio Castellan / Apache must be at least the goal. */
    RATIO_AT_LEAST,
    /** Castellan's value must not exceed the goal, regardless of Apache's value. */
    OURS_AT_MOST
  }

  static final String HEADER =
      String.format(
          Locale.ROOT, "%-44s %12s %12s %8s   %s", "", "Apache", "Castellan", "ratio", "goal");

  static Row atMost(String what, double stock, double ours, double goal) {
    return new Row(what, stock, ours, goal, Bound.RATIO_AT_MOST);
  }

  static Row atLeast(String what, double stock, double ours, double goal) {
    return new Row(what, stock, ours, goal, Bound.RATIO_AT_LEAST);
  }

  static Row bounded(String what, double stock, double ours, double goal) {
    return new Row(what, stock, ours, goal, Bound.OURS_AT_MOST);
  }

  static Row stated(String what, double stock, double ours) {
    return new Row(what, stock, ours, Double.NaN, Bound.RATIO_AT_MOST);
  }

  double ratio() {
    return ours / stock;
  }

  boolean isMet() {
    return switch (bound) {
      case RATIO_AT_MOST -> ratio() <= goal;
      case RATIO_AT_LEAST -> ratio() >= goal;
      case OURS_AT_MOST -> ours <= goal;
    };
  }

  @Override
  public String toString() {
    String figures =
        String.format(
            Locale.ROOT, "%-44s %12s %12s %8.2f", what, figure(stock), figure(ours), ratio());
    if (Double.isNaN(goal)) {
      return figures;
    }
    return String.format(
        Locale.ROOT,
        "%s   %s %.2f %s",
        figures,
        switch (bound) {
          case RATIO_AT_MOST -> "<=";
          case RATIO_AT_LEAST -> ">=";
          case OURS_AT_MOST -> "Castellan <=";
        },
        goal,
        isMet() ? "met" : "MISSED");
  }

  /** Formats a value with three significant digits, or as an integer if it is 100 or more. */
  private static String figure(double value) {
    int decimals = value >= 100 ? 0 : value >= 10 ? 1 : value >= 1 ? 2 : 3;
    return String.format(Locale.ROOT, "%,." + decimals + "f", value);
  }
}
