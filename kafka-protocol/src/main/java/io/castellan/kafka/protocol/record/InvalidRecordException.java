package io.castellan.kafka.protocol.record;

/**
 * Thrown when record data is corrupt or violates the record format. The message gives the position
 * and the invalid value.
 */
public final class InvalidRecordException extends Exception {
  private static final long serialVersionUID = 1L;

  /**
   * The kind of invalid record data, which determines the error code that the producer receives.
   */
  public enum Kind {
    /**
     * The data is corrupt, for example an impossible size or a checksum mismatch. Maps to {@code
     * CORRUPT_MESSAGE} (2), which is retriable.
     */
    CORRUPT,
    /**
     * The data is intact but violates the format. Maps to {@code INVALID_RECORD} (87), which is not
     * retriable.
     */
    INVALID
  }

  private final Kind kind;
  private final long position;

  /**
   * Creates an exception for invalid data at a position.
   *
   * @param position the start of the entry or record, as a buffer index or a file position
   * @param message the problem, in the form {@code what: value (expected: …)}
   */
  public InvalidRecordException(Kind kind, long position, String message) {
    super(message + " at position " + position);
    this.kind = kind;
    this.position = position;
  }

  /** Creates an exception for data that cannot be decompressed. */
  InvalidRecordException(long position, String message, Throwable cause) {
    super(message + " at position " + position + ": " + cause.getMessage(), cause);
    this.kind = Kind.CORRUPT;
    this.position = position;
  }

  /**
   * Returns the kind of error, which distinguishes corrupt data from data that is intact but
   * invalid.
   */
  public Kind kind() {
    return kind;
  }

  /**
   * Returns where the invalid batch, message or record starts, as a buffer index or a file
   * position.
   */
  public long position() {
    return position;
  }

  static InvalidRecordException corrupt(long position, String message) {
    return new InvalidRecordException(Kind.CORRUPT, position, message);
  }

  static InvalidRecordException invalid(long position, String message) {
    return new InvalidRecordException(Kind.INVALID, position, message);
  }
}
