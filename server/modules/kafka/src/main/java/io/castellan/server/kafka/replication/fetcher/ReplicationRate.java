package io.castellan.server.kafka.replication.fetcher;

import java.util.ArrayDeque;

/**
 * Measures the byte rate of throttled replication, like Apache Kafka's {@code SimpleRate}.
 * Thread-safe; the caller supplies the time.
 *
 * <p>The rate covers the time since the oldest sample. Client quotas also count the idle time
 * before it, but that would let a follower fetch the quota of all windows in one burst, again and
 * again.
 */
public final class ReplicationRate {
  /** The bytes of one sample window, which starts when its first bytes are recorded. */
  private static final class Sample {
    final long startMs;
    long lastRecordMs;
    long bytes;

    Sample(long startMs) {
      this.startMs = startMs;
    }
  }

  private final long windowMs;
  private final long retentionMs;
  private final ArrayDeque<Sample> samples = new ArrayDeque<>();
  private long totalBytes;

  public ReplicationRate(int windows, long windowMs) {
    this.windowMs = windowMs;
    this.retentionMs = windows * windowMs;
  }

  public synchronized void add(long bytes, long nowMs) {
    removeExpired(nowMs);
    if (samples.isEmpty() || nowMs - samples.getLast().startMs >= windowMs) {
      samples.addLast(new Sample(nowMs));
    }
    Sample current = samples.getLast();
    current.lastRecordMs = nowMs;
    current.bytes += bytes;
    totalBytes += bytes;
  }

  public synchronized double perSecond(long nowMs) {
    removeExpired(nowMs);
    return samples.isEmpty()
        ? 0
        : totalBytes * 1000.0 / Math.max(windowMs, nowMs - samples.getFirst().startMs);
  }

  private void removeExpired(long nowMs) {
    while (!samples.isEmpty() && nowMs - samples.getFirst().lastRecordMs >= retentionMs) {
      totalBytes -= samples.removeFirst().bytes;
    }
  }
}
