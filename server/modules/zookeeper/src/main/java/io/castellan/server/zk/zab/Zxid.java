package io.castellan.server.zk.zab;

/** Helpers for zxids, which hold the epoch in the upper 32 bits and a counter in the lower 32. */
public final class Zxid {
  /** The highest counter value within an epoch. */
  static final long MAX_COUNTER = 0xffffffffL;

  private static final int EPOCH_SHIFT = 32;

  private Zxid() {}

  /**
   * Returns the zxid that marks the start of the given epoch. Its counter is 0, and no transaction
   * has that zxid.
   */
  public static long first(long epoch) {
    return epoch << EPOCH_SHIFT;
  }

  /** Returns the highest zxid of an epoch. A restored tree has it, and so ends that epoch. */
  public static long last(long epoch) {
    return first(epoch) | MAX_COUNTER;
  }

  public static long epoch(long zxid) {
    return zxid >> EPOCH_SHIFT;
  }

  public static long counter(long zxid) {
    return zxid & MAX_COUNTER;
  }

  /** Returns whether the zxid marks the start of an epoch, that is, its counter is 0. */
  public static boolean isFirst(long zxid) {
    return counter(zxid) == 0;
  }

  /** Formats a zxid in hexadecimal with a {@code 0x} prefix. */
  public static String hex(long zxid) {
    return "0x" + Long.toHexString(zxid);
  }
}
