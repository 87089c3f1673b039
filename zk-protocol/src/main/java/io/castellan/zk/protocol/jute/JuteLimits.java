package io.castellan.zk.protocol.jute;

/**
 * The maximum length of a Jute string or byte array.
 *
 * <p>As in Apache ZooKeeper, the limit is {@code jute.maxbuffer}, which also limits client frames,
 * plus an extra size, because a transaction is slightly larger than its request (ZOOKEEPER-2974,
 * ZOOKEEPER-3496).
 */
public final class JuteLimits {
  /** The default of {@code jute.maxbuffer}, in bytes. */
  public static final int DEFAULT_MAX_BUFFER_BYTES = 0xfffff;

  /**
   * The maximum length of a serialized string or byte array under the default {@code
   * jute.maxbuffer}, in bytes.
   */
  public static final int DEFAULT_MAX_LENGTH_BYTES = 2 * DEFAULT_MAX_BUFFER_BYTES;

  private static final int SMALLEST_EXTRA_BYTES = 1024;

  private JuteLimits() {}

  /**
   * Returns the maximum length of a string or byte array that a reader accepts, in bytes.
   *
   * @param maxBufferBytes the value of {@code jute.maxbuffer}
   * @param extraBytes the value of {@code zookeeper.jute.maxbuffer.extrasize}; values below 1024
   *     are raised to 1024
   */
  public static int maxLengthBytes(int maxBufferBytes, int extraBytes) {
    long sum = (long) maxBufferBytes + Math.max(extraBytes, SMALLEST_EXTRA_BYTES);
    return (int) Math.min(sum, Integer.MAX_VALUE);
  }
}
