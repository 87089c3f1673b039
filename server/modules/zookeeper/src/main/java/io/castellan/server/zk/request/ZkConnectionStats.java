package io.castellan.server.zk.request;

/**
 * The request statistics of one client connection, as reported by {@code cons}. Owned by the
 * ensemble lane.
 */
public final class ZkConnectionStats {
  private long received;
  private long sent;
  private String lastOperation = "NA";
  private long establishedMs;
  private long lastXid = -1;
  private long lastZxid = -1;
  private long lastResponseMs;
  private long lastLatencyMs;
  private int idleTicks;
  private final ZkRequestLatencyStats latency = new ZkRequestLatencyStats();

  ZkConnectionStats(long establishedMs) {
    this.establishedMs = establishedMs;
  }

  void onReceived(int xid) {
    received++;
    idleTicks = 0;
    if (xid >= 0) {
      lastXid = xid;
    }
  }

  /**
   * Records that one more tickTime has passed, and returns the number of ticks since this
   * connection's last request.
   */
  int onTick() {
    return ++idleTicks;
  }

  void onEventSent() {
    sent++;
  }

  void onResponse(String operation, long zxid, long nowMs, long latencyMs) {
    sent++;
    lastOperation = operation;
    lastZxid = zxid;
    lastResponseMs = nowMs;
    lastLatencyMs = latencyMs;
    latency.add(latencyMs);
  }

  /** Resets all statistics of the connection, but keeps the time at which it was established. */
  public void reset() {
    received = 0;
    sent = 0;
    lastOperation = "NA";
    lastXid = -1;
    lastZxid = -1;
    lastResponseMs = 0;
    lastLatencyMs = 0;
    latency.reset();
  }

  /** Returns the number of requests received. */
  public long received() {
    return received;
  }

  /** Returns the number of responses and watch events sent. */
  public long sent() {
    return sent;
  }

  /** Returns the abbreviated name of the last completed operation. */
  public String lastOperation() {
    return lastOperation;
  }

  /** Returns the wall-clock time at which the connection was established. */
  public long establishedMs() {
    return establishedMs;
  }

  /** Returns the client's last xid, or -1 if there has been none. */
  public long lastXid() {
    return lastXid;
  }

  /** Returns the zxid of the last response, or -1 if there has been none. */
  public long lastZxid() {
    return lastZxid;
  }

  /** Returns the monotonic time of the last response. */
  public long lastResponseMs() {
    return lastResponseMs;
  }

  public long lastLatencyMs() {
    return lastLatencyMs;
  }

  public ZkRequestLatencyStats latency() {
    return latency;
  }
}
