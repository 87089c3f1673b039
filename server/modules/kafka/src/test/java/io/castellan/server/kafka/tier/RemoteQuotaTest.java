package io.castellan.server.kafka.tier;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.config.ConfigTable;
import io.castellan.server.config.Settings;
import io.castellan.server.lane.ManualClock;
import io.castellan.server.metrics.MetricLabels;
import io.castellan.server.metrics.MetricRegistry;
import java.util.Map;
import java.util.function.DoubleSupplier;
import org.junit.jupiter.api.Test;

class RemoteQuotaTest {
  @Test
  void reportsAThrottleTimeOnlyOnceItIsExceeded() {
    Settings settings =
        Settings.of(
            ConfigTable.broker(), Map.of("remote.log.manager.fetch.max.bytes.per.second", "1000"));
    RemoteQuota quota = new RemoteQuota("fetch", settings, new ManualClock());
    quota.reconfigure(settings);
    MetricRegistry registry = new MetricRegistry();
    quota.declareMetrics(registry.forOne(quota, MetricLabels.NONE));
    DoubleSupplier meanMs =
        () -> (Double) registry.read().families().get(0).samples().get(0).value();

    quota.record(500);
    assertFalse(quota.isExceeded());
    assertEquals(Double.NaN, meanMs.getAsDouble());

    quota.record(100_000);
    assertTrue(quota.isExceeded());
    assertTrue(meanMs.getAsDouble() > 60_000, () -> meanMs.getAsDouble() + " ms");

    quota.record(100_000);
    assertTrue(quota.isExceeded());
    double maxMs = (Double) registry.read().families().get(1).samples().get(0).value();
    assertTrue(maxMs > meanMs.getAsDouble(), () -> maxMs + " ms");
  }
}
