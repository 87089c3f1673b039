package io.castellan.server.metrics.jmx;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.lane.Lane;
import io.castellan.server.lane.ManualClock;
import io.castellan.server.metrics.MBeanNamePrefix;
import io.castellan.server.metrics.MetricLabels;
import io.castellan.server.metrics.MetricRegistry;
import java.lang.management.ManagementFactory;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import javax.management.MBeanServer;
import javax.management.ObjectName;
import org.junit.jupiter.api.Test;

final class JmxExporterTest {
  private final ManualClock clock = new ManualClock();
  private final Lane lane = new Lane("maintenance", 8, clock, (failed, cause) -> {});
  private int scans;

  @Test
  void frequentMBeanUpdatesAreThrottledButRegisterEveryPartition() throws Exception {
    MBeanServer server = ManagementFactory.getPlatformMBeanServer();
    List<Integer> partitions = new ArrayList<>();
    while (partitions.size() < 5000) {
      partitions.add(partitions.size());
    }
    MetricRegistry registry = new MetricRegistry();
    registry
        .<Integer>forEach(
            () -> {
              scans++;
              return partitions;
            },
            partition -> MetricLabels.of("partition", partition.toString()))
        .gauge(new MBeanNamePrefix("test", "Log").metric("Size", "help"), partition -> 0);

    try (JmxExporter exporter = new JmxExporter(registry, lane)) {
      for (int i = 0; i < 100; i++) {
        partitions.add(partitions.size());
        exporter.requestUpdate();
        advanceMs(10);
      }
      assertTrue(scans <= 10, scans + " scans in one second");

      advanceMs(200);
      assertTrue(server.isRegistered(new ObjectName("test:type=Log,name=Size,partition=5099")));
    } finally {
      lane.runOnce();
    }
  }

  @Test
  void ratesAreUpdatedEveryFiveSecondsAlsoAfterALatePoll() throws Exception {
    MBeanServer server = ManagementFactory.getPlatformMBeanServer();
    ObjectName name = new ObjectName("test:type=Log,name=Rate");
    AtomicLong count = new AtomicLong();
    MetricRegistry registry = new MetricRegistry();
    registry.counter(
        new MBeanNamePrefix("test", "Log").metric("Rate", "help"), "bytes", count::get);
    clock.advanceMs(1000 - Math.floorMod(clock.monotonicMs(), 1000));

    try (JmxExporter exporter = new JmxExporter(registry, lane)) {
      exporter.start();
      advanceMs(10_005);
      assertEquals(0.0, server.getAttribute(name, "OneMinuteRate"));
      count.set(1000);
      advanceMs(4_995);

      assertTrue((Double) server.getAttribute(name, "OneMinuteRate") > 0);
    } finally {
      lane.runOnce();
    }
  }

  private void advanceMs(int ms) {
    lane.runOnce();
    clock.advanceMs(ms);
    lane.runOnce();
  }
}
