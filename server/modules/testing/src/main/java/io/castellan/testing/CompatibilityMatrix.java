package io.castellan.testing;

import org.junit.jupiter.api.Assumptions;

/**
 * Selects how many combinations of releases, tools and rounds the compatibility tests run: a sample
 * by default, or all of them with {@code mvn -Pfull-matrix verify}.
 */
public final class CompatibilityMatrix {
  private CompatibilityMatrix() {}

  /**
   * Returns whether all combinations of releases, tools and rounds are to be tested ({@code mvn
   * -Pfull-matrix}).
   */
  public static boolean isFull() {
    return System.getProperty("castellan.matrix", "").equals("full");
  }

  /**
   * Leaves a combination of a parameterized test to the full matrix, unless it is in the sample.
   */
  public static void sample(boolean isInSample) {
    Assumptions.assumeTrue(isInSample || isFull(), "runs only with -Pfull-matrix");
  }
}
