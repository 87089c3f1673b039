package io.castellan.server.zk.session;

/** A session in the {@link SessionTracker}. Owned by the ensemble lane. */
public final class SessionTrackerEntry {
  private final long id;
  int timeoutMs;
  long deadlineMs;
  boolean closing;
  boolean local;

  /** Whether the session is in the list of touched sessions to be reported to the leader. */
  boolean touched;

  SessionTrackerEntry(long id, int timeoutMs) {
    this.id = id;
    this.timeoutMs = timeoutMs;
  }

  public long id() {
    return id;
  }

  /** Returns the session timeout that the current connection negotiated. */
  public int timeoutMs() {
    return timeoutMs;
  }

  /** Returns the monotonic time at which the session expires unless it is touched. */
  public long deadlineMs() {
    return deadlineMs;
  }

  /** Returns whether this is a local session, known only to this server. */
  public boolean isLocal() {
    return local;
  }

  /** Returns whether the session is being closed or has been closed. */
  public boolean isClosing() {
    return closing;
  }
}
