package io.castellan.server.kafka.partition.cleaner;

import java.util.concurrent.atomic.LongAdder;

/** Log cleaner counters since startup, summed over all cleaner threads. Thread-safe. */
final class LogCleanerStats {
  final LongAdder ioBytes = new LongAdder();
  final LongAdder runs = new LongAdder();
  volatile int uncleanable;
  volatile long lastRunMs;
}
