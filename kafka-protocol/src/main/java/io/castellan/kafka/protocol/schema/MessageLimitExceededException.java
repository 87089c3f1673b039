package io.castellan.kafka.protocol.schema;

/**
 * Thrown when a message exceeds a read or write limit that the caller has set. The message may be
 * well-formed, so this is not a {@code DecodeException}.
 */
public final class MessageLimitExceededException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  /** Identifies the limit that was exceeded. */
  public enum Limit {
    /**
     * The limit on the number of array elements and tagged fields in a decoded message; see {@link
     * MessageDecodeLimits#maxEntries}.
     */
    ENTRIES,
    /**
     * The limit on the total size of strings and byte fields in a decoded message; see {@link
     * MessageDecodeLimits#maxCopiedBytes}.
     */
    COPIED_BYTES,
    /** The limit on the encoded size of an outgoing message, excluding its record batches. */
    WRITTEN_BYTES
  }

  private final Limit limit;
  private final int max;

  MessageLimitExceededException(Limit limit, int max) {
    super("Message exceeds the limit of " + max + " " + unitOf(limit), null, false, false);
    this.limit = limit;
    this.max = max;
  }

  private static String unitOf(Limit limit) {
    return switch (limit) {
      case ENTRIES -> "array elements and tagged fields";
      case COPIED_BYTES -> "bytes in strings and byte fields";
      case WRITTEN_BYTES -> "encoded bytes";
    };
  }

  public Limit limit() {
    return limit;
  }

  /** Returns the value of the limit that was exceeded. */
  public int max() {
    return max;
  }
}
