package io.castellan.server.zk.request;

/** Request latency statistics in whole milliseconds. Owned by the ensemble lane. */
public final class ZkRequestLatencyStats {
  private long count;
  private long totalMs;
  private long minMs = Long.MAX_VALUE;
  private long maxMs;

  void add(long ms) {
    count++;
    totalMs += ms;
    minMs = Math.min(minMs, ms);
    maxMs = Math.max(maxMs, ms);
  }

  public void reset() {
    count = 0;
    totalMs = 0;
    minMs = Long.MAX_VALUE;
    maxMs = 0;
  }

  /** Resets the maximum latency by setting it to the current minimum latency. */
  public void resetMax() {
    maxMs = count == 0 ? 0 : minMs;
  }

  /** Returns the minimum latency, or 0 before the first request. */
  public long minMs() {
    return count == 0 ? 0 : minMs;
  }

  public long maxMs() {
    return maxMs;
  }

  /** Returns the mean latency, or 0 before the first request. */
  public double averageMs() {
    return count == 0 ? 0 : (double) totalMs / count;
  }
}
