package io.castellan.kafka.protocol.record;

/**
 * How much of what is compressed may be held in memory in one piece, expanded. Some kilobytes from
 * any producer may expand to gigabytes, and a heap that overflows ends the process: again after
 * every start, if they are in a log by then. So the limits are shares of the heap.
 */
public final class Expansion {
  private static final long HEAP_BYTES = Runtime.getRuntime().maxMemory();

  /**
   * The most for anything, in bytes: for a block of snappy, and for a record that is read to
   * compact or search a log, or to load a coordinator. A window grows by doubling, which must not
   * overflow.
   */
  public static final int MAX_BYTES = (int) Math.min(HEAP_BYTES / 8, 1 << 30);

  /** Every storage lane and every reader may hold a record for a request, and copies of it. */
  private static final int MAX_REQUEST_BYTES = (int) Math.min(HEAP_BYTES / 32, MAX_BYTES);

  private Expansion() {}

  /**
   * The largest record, in bytes, that is expanded for a request.
   *
   * @param storedBytes what its batch takes as it is; a record that is no larger is no bomb
   */
  public static int maxForRequest(int storedBytes) {
    return Math.max(MAX_REQUEST_BYTES, Math.min(storedBytes, MAX_BYTES));
  }
}
