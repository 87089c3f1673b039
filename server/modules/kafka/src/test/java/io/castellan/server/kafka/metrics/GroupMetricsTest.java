package io.castellan.server.kafka.metrics;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.server.kafka.common.GroupLag;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.lag.LogRange;
import io.castellan.server.lag.Position;
import io.castellan.server.metrics.MetricRegistry;
import io.castellan.server.metrics.prometheus.PrometheusExposition;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class GroupMetricsTest {
  @Test
  void exportsOnlyLargestConsumerLagsWhenSeriesLimitIsExceeded() {
    List<GroupLag> lags = List.of(lag(0, 5), lag(1, 0), lag(2, 70));
    MetricRegistry registry = new MetricRegistry();
    new GroupMetrics(callback -> callback.accept(new GroupMetricsSnapshot(Map.of(), 3, lags)), 2)
        .declare(registry);
    registry.refresh().join();

    assertEquals(
        List.of(
            "castellan_consumergroup_omitted_offsets 1.0",
            series("current_offset", 2) + "30.0",
            series("current_offset", 0) + "95.0",
            series("lag", 2) + "70.0",
            series("lag", 0) + "5.0"),
        PrometheusExposition.format(registry.read(), false)
            .text()
            .lines()
            .filter(line -> line.matches("\\w+_consumergroup_.*"))
            .toList());
  }

  private static GroupLag lag(int partition, long records) {
    return new GroupLag(
        "billing",
        new TopicPartition("orders", partition),
        Position.at(100 - records),
        new LogRange(0, 100));
  }

  private static String series(String name, int partition) {
    return "kafka_consumergroup_%s{consumergroup=\"billing\",topic=\"orders\",partition=\"%d\",} "
        .formatted(name, partition);
  }
}
