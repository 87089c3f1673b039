package io.castellan.kafka.protocol.record;

/**
 * Limits on how much decompressed data is held in memory at once, as protection against
 * decompression bombs. Any producer can send a batch of a few kilobytes that decompresses to
 * gigabytes. Without a limit, that batch would exhaust the heap and stop the process, again after
 * every restart once the batch is in a log. The limits are fractions of the maximum heap size.
 */
public final class Expansion {
  private static final long HEAP_BYTES = Runtime.getRuntime().maxMemory();

  /**
   * The maximum decompressed size in bytes of a Snappy block, or of a record that is read for log
   * compaction, a log search or the loading of coordinator state. The limit never exceeds 1 GiB, so
   * that doubling the size of a read buffer cannot overflow an int.
   */
  public static final int MAX_BYTES = (int) Math.min(HEAP_BYTES / 8, 1 << 30);

  /**
   * The maximum decompressed size in bytes of a record that is read to serve a client request. Many
   * threads serve requests at once, and each may hold several copies of a record, so this limit is
   * lower than {@link #MAX_BYTES}.
   */
  private static final int MAX_REQUEST_BYTES = (int) Math.min(HEAP_BYTES / 32, MAX_BYTES);

  private Expansion() {}

  /**
   * Returns the maximum decompressed size, in bytes, of a record that is read to serve a request.
   * The limit protects against decompression bombs.
   *
   * <p>A record that is no larger than its stored batch cannot be such a bomb. For a very large
   * batch, the limit is therefore raised to the batch's size, but never above {@link #MAX_BYTES}.
   *
   * @param storedBytes the stored size of the record's batch
   */
  public static int maxForRequest(int storedBytes) {
    return Math.max(MAX_REQUEST_BYTES, Math.min(storedBytes, MAX_BYTES));
  }
}
