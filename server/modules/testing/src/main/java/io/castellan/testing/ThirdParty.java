package io.castellan.testing;

import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

/**
 * Handles a third-party program that is not installed. Its tests are skipped, but fail with {@code
 * -Dcastellan.libraries=all}, which CI sets.
 */
public final class ThirdParty {
  private ThirdParty() {}

  /** Skips or fails the test unless the program is installed. */
  public static void require(boolean installed, String missingMessage) {
    assumeTrue(check(installed, missingMessage), missingMessage);
  }

  /** Returns {@code installed} or fails, for a test that can do part of its work without it. */
  public static boolean check(boolean installed, String missingMessage) {
    assertTrue(
        installed || !System.getProperty("castellan.libraries", "").equals("all"), missingMessage);
    return installed;
  }
}
