package io.castellan.server.kafka.network;

import java.util.concurrent.atomic.LongAdder;

/** Counts the requests of one API per version. Thread-safe. */
public final class RequestCountsByVersion {
  private final int minVersion;
  private final LongAdder[] counts;

  RequestCountsByVersion(int minVersion, int maxVersion) {
    this.minVersion = minVersion;
    this.counts = new LongAdder[maxVersion - minVersion + 1];
    for (int i = 0; i < counts.length; i++) {
      counts[i] = new LongAdder();
    }
  }

  void increment(int version) {
    counts[version - minVersion].increment();
  }

  long get(int version) {
    return counts[version - minVersion].sum();
  }
}
