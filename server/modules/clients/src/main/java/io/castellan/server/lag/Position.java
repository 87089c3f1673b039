package io.castellan.server.lag;

/**
 * A group's position in one partition.
 *
 * @param offset the committed offset, the start offset of a share group, or -1 if there is none
 * @param reportedLag the lag that the broker reports for a share group, or -1
 */
public record Position(long offset, long reportedLag) {
  /** The position in a partition that is assigned to a member but has no committed offset. */
  public static final Position UNCOMMITTED = at(-1);

  public static Position at(long offset) {
    return new Position(offset, -1);
  }

  public boolean isCommitted() {
    return offset >= 0;
  }

  /** Returns the first offset that the group can still read. */
  public long next(LogRange log) {
    return Math.max(offset, log.start());
  }

  /** Returns the number of records in the log that the group has yet to consume. */
  public long lag(LogRange log) {
    // The offsets come from separate requests, so the end may be older than the others.
    long unread = Math.max(0, log.end() - next(log));
    return reportedLag < 0 ? unread : Math.min(unread, reportedLag);
  }
}
