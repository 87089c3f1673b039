package io.castellan.server.zk.admin;

import io.castellan.server.config.ZooMonitoring;
import io.castellan.server.lane.Lane;
import io.castellan.server.metrics.MetricRegistry;
import io.castellan.server.metrics.SummaryMetric;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Detects pauses of the whole process ({@code jvm.pause.monitor}, ZOOKEEPER-3266). A dedicated lane
 * sleeps repeatedly and measures how much longer than requested each sleep took. Owned by that
 * lane.
 */
final class JvmPauseMonitor {
  private static final Logger log = LoggerFactory.getLogger(JvmPauseMonitor.class);

  private final Lane lane;
  private final ZooMonitoring config;
  private final SummaryMetric pauses;
  private long sleepStartNanos;

  JvmPauseMonitor(Lane lane, ZooMonitoring config, MetricRegistry registry) {
    this.lane = lane;
    this.config = config;
    this.pauses = registry.summary("jvm_pause_time_ms", SummaryMetric.Detail.ADVANCED);
  }

  /**
   * Schedules the pause monitor's next wake-up; a late wake-up indicates a JVM or host pause. Call
   * on the monitor's lane.
   */
  void sleep() {
    sleepStartNanos = lane.clock().nanoTime();
    lane.schedule(config.pauseSleepMs(), this::wake);
  }

  private void wake() {
    long sleptMs = TimeUnit.NANOSECONDS.toMillis(lane.clock().nanoTime() - sleepStartNanos);
    long pauseMs = Math.max(0, sleptMs - config.pauseSleepMs());
    pauses.add(pauseMs);
    if (pauseMs > config.pauseWarnMs()) {
      log.warn(
          "Detected a JVM or host pause, for example a garbage collection pauseMs={}", pauseMs);
    } else if (pauseMs > config.pauseInfoMs()) {
      log.info(
          "Detected a JVM or host pause, for example a garbage collection pauseMs={}", pauseMs);
    }
    sleep();
  }
}
