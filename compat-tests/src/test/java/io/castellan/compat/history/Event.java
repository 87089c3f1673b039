package io.castellan.compat.history;

/**
 * One operation in a client's history.
 *
 * @param value the value written or read
 * @param startNanos a time before the request was sent
 * @param endNanos a time after the response arrived, or {@link #NEVER} if none did
 * @param zxid the zxid of the write or, for a read, of the write that it observed
 * @param seenZxid the server's last zxid when it responded
 */
record Event(
    Kind kind,
    String path,
    String value,
    long startNanos,
    long endNanos,
    long zxid,
    long seenZxid) {
  /** The end time of an operation that received no response. */
  static final long NEVER = Long.MAX_VALUE;

  enum Kind {
    SET,
    GET,
    CREATE
  }

  boolean isKnown() {
    return endNanos != NEVER;
  }

  boolean isWrite() {
    return kind != Kind.GET;
  }

  @Override
  public String toString() {
    return kind + " " + path + "=" + value + (isKnown() ? " 0x" + Long.toHexString(zxid) : " ?");
  }
}
