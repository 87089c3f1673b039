package io.castellan.kafka.protocol.record;

/**
 * Limits on the size of decompressed data that is held in memory in one piece. Any producer can
 * send a few kilobytes that decompress to gigabytes. Running out of heap stops the process, and
 * once such a batch is in a log, it would stop the process again after every restart. The limits
 * are therefore fractions of the maximum heap size.
 */
public final class Expansion {
  private static final long HEAP_BYTES = Runtime.getRuntime().maxMemory();

  /**
   * The maximum decompressed size in bytes of a Snappy block or a single record. For records, it
   * applies during log compaction, log searches and the loading of coordinator state. It is capped
   * at 1 GiB so that doubling the size of a read buffer cannot overflow an int.
   */
  public static final int MAX_BYTES = (int) Math.min(HEAP_BYTES / 8, 1 << 30);

  /**
   * The maximum decompressed size in bytes of a record that is read to serve a request. It is lower
   * than {@link #MAX_BYTES} because many threads serve requests at once, and each may hold such a
   * record and copies of it.
   */
  private static final int MAX_REQUEST_BYTES = (int) Math.min(HEAP_BYTES / 32, MAX_BYTES);

  private Expansion() {}

  /**
   * Returns the maximum decompressed size, in bytes, of a record that is read to serve a request.
   * The limit protects against decompression bombs.
   *
   * @param storedBytes the stored size of the record's batch. A batch that is larger than the
   *     default limit raises the limit to the batch size, up to {@link #MAX_BYTES}, because a
   *     record that is no larger than its stored batch cannot be a decompression bomb
   */
  public static int maxForRequest(int storedBytes) {
    return Math.max(MAX_REQUEST_BYTES, Math.min(storedBytes, MAX_BYTES));
  }
}
