package io.castellan.kafka.protocol.record;

/**
 * Limits on the size of decompressed data that is held in memory in one piece. A few kilobytes from
 * any producer can decompress to gigabytes. Running out of heap stops the process, and would do so
 * again after every restart once the data is in a log. The limits are therefore fractions of the
 * maximum heap size.
 */
public final class Expansion {
  private static final long HEAP_BYTES = Runtime.getRuntime().maxMemory();

  /**
   * The maximum decompressed size in bytes of a snappy block, or of a record that is read to
   * compact or search a log or to load a coordinator. It is capped at 1 GiB so that doubling a read
   * buffer cannot overflow.
   */
  public static final int MAX_BYTES = (int) Math.min(HEAP_BYTES / 8, 1 << 30);

  /**
   * The maximum decompressed size in bytes of a record that is read to serve a request. It is lower
   * than {@link #MAX_BYTES} because every storage lane and reader thread may hold a record, and
   * copies of it, at the same time.
   */
  private static final int MAX_REQUEST_BYTES = (int) Math.min(HEAP_BYTES / 32, MAX_BYTES);

  private Expansion() {}

  /**
   * Returns the maximum decompressed size, in bytes, of a record that is read to serve a request.
   *
   * @param storedBytes the size of the record's batch in the log. The limit is raised to this size,
   *     up to {@link #MAX_BYTES}, because a record no larger than its stored batch is not a
   *     decompression bomb
   */
  public static int maxForRequest(int storedBytes) {
    return Math.max(MAX_REQUEST_BYTES, Math.min(storedBytes, MAX_BYTES));
  }
}
