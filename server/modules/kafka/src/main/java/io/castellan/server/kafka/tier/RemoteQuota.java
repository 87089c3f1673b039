package io.castellan.server.kafka.tier;

import io.castellan.server.config.Settings;
import io.castellan.server.kafka.replication.fetcher.ReplicationRate;
import io.castellan.server.lane.Clock;
import io.castellan.server.metrics.MBeanNamePrefix;
import io.castellan.server.metrics.PerEntityMetrics;
import io.castellan.server.metrics.WindowedSensor;
import io.castellan.server.objectstore.UploadThrottle;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/** The broker's limit on the bytes per second that it uploads, or reads remotely (KIP-956). */
final class RemoteQuota {
  private static final long POLL_MS = 20;

  private final String prefix;
  private final ReplicationRate rate;
  private final String kind;
  private final long windowMs;
  private final WindowedSensor throttleMs;
  private final Clock clock;
  private final CountDownLatch closed = new CountDownLatch(1);
  private volatile long bytesPerSecond = Long.MAX_VALUE;

  /** Creates the quota whose keys have the word {@code copy} or {@code fetch}. */
  RemoteQuota(String kind, Settings settings, Clock clock) {
    this.prefix = "remote.log.manager." + kind;
    this.rate =
        new ReplicationRate(
            settings.getInt(prefix + ".quota.window.num"),
            TimeUnit.SECONDS.toMillis(settings.getInt(prefix + ".quota.window.size.seconds")));
    this.clock = clock;
    this.kind = kind;
    this.windowMs =
        settings.getInt(prefix + ".quota.window.num")
            * TimeUnit.SECONDS.toMillis(settings.getInt(prefix + ".quota.window.size.seconds"));
    this.throttleMs = new WindowedSensor(clock);
  }

  void reconfigure(Settings settings) {
    bytesPerSecond = settings.getLong(prefix + ".max.bytes.per.second");
  }

  boolean isExceeded() {
    long limit = bytesPerSecond;
    double excess =
        limit == Long.MAX_VALUE ? 0 : rate.perSecond(clock.monotonicMs()) / (double) limit - 1;
    if (excess > 0) {
      // As in Apache Kafka, this is how long the rate would take to fall to the limit (KIP-13).
      throttleMs.record(excess * (double) windowMs);
    }
    return excess > 0;
  }

  /** Declares this quota's attributes of the MBean that both quotas share. */
  void declareMetrics(PerEntityMetrics<?> mbean) {
    MBeanNamePrefix type = new MBeanNamePrefix("kafka.server", "RemoteLogManager");
    String name = "remote-" + kind + "-throttle-time-";
    String help =
        " of the recent delays that the "
            + kind
            + " quota demanded, in milliseconds; NaN without any";
    mbean.gauge(type.attribute(name + "avg", "Mean" + help), _ -> throttleMs.average());
    mbean.gauge(type.attribute(name + "max", "Longest" + help), _ -> throttleMs.max());
  }

  /** Counts bytes, but only under a limit, so that a new limit does not punish earlier traffic. */
  void record(long bytes) {
    if (bytesPerSecond != Long.MAX_VALUE) {
      rate.add(bytes, clock.monotonicMs());
    }
  }

  /** Returns a throttle that waits for this quota, and ends the upload once it is not wanted. */
  UploadThrottle throttle(BooleanSupplier isWanted) {
    return bytes -> {
      while (bytes > 0 && isExceeded() && isWanted.getAsBoolean()) {
        pause();
      }
      if (!isWanted.getAsBoolean()) {
        throw new IOException("The upload was cancelled");
      }
      record(bytes);
    };
  }

  private void pause() throws IOException {
    try {
      if (closed.await(POLL_MS, TimeUnit.MILLISECONDS)) {
        throw new IOException("The broker is shutting down");
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("The upload was interrupted");
    }
  }

  /** Ends the uploads that wait for the quota. */
  void close() {
    closed.countDown();
  }
}
