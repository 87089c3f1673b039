package io.castellan.compat.harness;

/**
 * Selects how much of the matrix of releases, tools and rounds is tested: a sample by default, or
 * all of it with {@code mvn -Pfull-matrix verify}.
 */
public final class CompatibilityMatrix {
  private CompatibilityMatrix() {}

  /** Returns whether the full matrix was requested. */
  public static boolean isFull() {
    return System.getProperty("castellan.matrix", "").equals("full");
  }
}
