package io.castellan.testing;

/** The number of random histories that a simulation runs. */
public final class Seeds {
  private Seeds() {}

  /**
   * Returns {@code full}, or a quarter of it in a run that leaves out the slow tests. {@code
   * -Dcastellan.seeds} replaces both.
   */
  public static int count(int full) {
    boolean quick = "slow".equals(System.getProperty("castellan.excluded.tags"));
    return Integer.getInteger("castellan.seeds", quick ? (full + 3) / 4 : full);
  }
}
