package io.castellan.compat.harness;

import java.util.List;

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
   * Returns whether to kill a server or to stop it: both in the full matrix, and otherwise kill.
   */
  public static List<Boolean> killedOrStopped() {
    return isFull() ? List.of(true, false) : List.of(true);
  }
}
