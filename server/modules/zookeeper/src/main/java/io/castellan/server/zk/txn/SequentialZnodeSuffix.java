package io.castellan.server.zk.txn;

/** Formats the number that is appended to the name of a sequential znode. */
final class SequentialZnodeSuffix {
  private static final String ZEROS = "0000000000";

  private SequentialZnodeSuffix() {}

  /**
   * Formats the counter like {@code %010d}. If the counter has overflowed to a negative number, the
   * padding zeros come after the minus sign.
   */
  static String of(int counter) {
    String digits = Integer.toString(counter);
    int missing = ZEROS.length() - digits.length();
    if (missing <= 0) {
      return digits;
    }
    return counter < 0
        ? "-" + ZEROS.substring(0, missing) + digits.substring(1)
        : ZEROS.substring(0, missing) + digits;
  }
}
