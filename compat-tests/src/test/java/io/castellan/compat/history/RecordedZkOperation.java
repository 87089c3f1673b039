package io.castellan.compat.history;

/**
 * One operation in a client's history.
 *
 * @param value the value written or read
 * @param startNanos a time before the request was sent
 * @param endNanos a time after the response arrived, or {@link #NO_RESPONSE} if none did
 * @param zxid the zxid of the write or, for a read, of the write that it observed
 * @param seenZxid the server's last zxid when it responded
 */
record RecordedZkOperation(
    Kind kind,
    String path,
    String value,
    long startNanos,
    long endNanos,
    long zxid,
    long seenZxid) {
  /** The placeholder that is stored as an operation's end time if no response arrived. */
  static final long NO_RESPONSE = Long.MAX_VALUE;

  enum Kind {
    SET,
    GET,
    CREATE
  }

  boolean isAcknowledged() {
    return endNanos != NO_RESPONSE;
  }

  boolean isWrite() {
    return kind != Kind.GET;
  }

  @Override
  public String toString() {
    return kind
        + " "
        + path
        + "="
        + value
        + (isAcknowledged() ? " 0x" + Long.toHexString(zxid) : " ?");
  }
}
