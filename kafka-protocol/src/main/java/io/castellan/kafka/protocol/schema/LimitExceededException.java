package io.castellan.kafka.protocol.schema;

/**
 * A message is larger than the limit that the caller set for reading or writing it. It may be
 * well-formed, so this is no {@code DecodeException}. Never thrown unless a limit was set.
 */
public final class LimitExceededException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  /** What was counted. */
  public enum Limit {
    /** See {@link ReadLimits#maxEntries}. */
    ENTRIES,
    /** See {@link ReadLimits#maxCopiedBytes}. */
    COPIED_BYTES,
    /** The encoded bytes of a message, without its records. */
    WRITTEN_BYTES
  }

  private final Limit limit;
  private final int max;

  LimitExceededException(Limit limit, int max) {
    super(limit + ": more than " + max, null, false, false);
    this.limit = limit;
    this.max = max;
  }

  /** Which limit was exceeded. */
  public Limit limit() {
    return limit;
  }

  /** The value of that limit. */
  public int max() {
    return max;
  }
}
