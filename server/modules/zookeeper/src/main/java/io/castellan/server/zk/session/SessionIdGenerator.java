package io.castellan.server.zk.session;

/** Generates session ids. Owned by the ensemble lane. */
public final class SessionIdGenerator {
  private static final int SERVER_SHIFT = 56;

  private long next;

  /**
   * Creates a generator whose ids do not overlap those of this server's earlier runs.
   *
   * @param serverId stored in the top byte, so that ids are unique across servers
   * @param nowMs the current time, which must be later than at the previous start
   */
  public SessionIdGenerator(long serverId, long nowMs) {
    next = nowMs << 24 >>> 8 | serverId << SERVER_SHIFT;
    skipReserved();
  }

  /** Returns a new session id. */
  public long next() {
    long id = next++;
    skipReserved();
    return id;
  }

  /**
   * Skips the session id {@code Long.MIN_VALUE}, because as an ephemeralOwner that value marks a
   * container znode.
   */
  private void skipReserved() {
    if (next == Long.MIN_VALUE) {
      next++;
    }
  }
}
