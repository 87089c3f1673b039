package io.castellan.server.zk.request;

/** The server-wide request statistics, as reported by {@code srvr}. Owned by the ensemble lane. */
public final class ServerStats {
  private long received;
  private long sent;
  private final ZkRequestLatencyStats latency = new ZkRequestLatencyStats();

  void onReceived() {
    received++;
  }

  void onEventSent() {
    sent++;
  }

  void onResponse(long latencyMs) {
    sent++;
    latency.add(latencyMs);
  }

  public void reset() {
    received = 0;
    sent = 0;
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

  public ZkRequestLatencyStats latency() {
    return latency;
  }
}
