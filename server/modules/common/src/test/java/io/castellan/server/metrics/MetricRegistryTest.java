package io.castellan.server.metrics;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.metrics.prometheus.PrometheusExposition;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class MetricRegistryTest {
  private final MetricRegistry registry = new MetricRegistry();

  @Test
  void summaryReportsCountSumExtremesAndPercentiles() {
    SummaryMetric summary = registry.summary("latency", SummaryMetric.Detail.ADVANCED);
    assertEquals(SummaryMetricSnapshot.NONE, summary.read());
    for (int value = 1; value <= 10; value++) {
      summary.add(value);
    }
    summary.add(1, 4);
    SummaryMetricSnapshot snapshot = summary.read();
    assertEquals(14, snapshot.count());
    assertEquals(59, snapshot.sum());
    assertEquals(1, snapshot.min());
    assertEquals(10, snapshot.max());
    assertEquals(4.2143, snapshot.mean());
    assertEquals(3, snapshot.percentile(0.5));
    assertEquals(10, snapshot.percentile(0.999));
  }

  @Test
  void reportedPercentilesAreWithinSevenPercentOfExactValues() {
    long seed = System.nanoTime();
    Random random = new Random(seed);
    SummaryMetric summary = registry.summary("sizes", SummaryMetric.Detail.ADVANCED);
    long[] values = new long[10_000];
    for (int i = 0; i < values.length; i++) {
      values[i] = random.nextLong() >>> (24 + random.nextInt(40));
      summary.add(values[i]);
    }
    Arrays.sort(values);
    SummaryMetricSnapshot snapshot = summary.read();
    assertEquals(values[0], snapshot.min());
    assertEquals(values[values.length - 1], snapshot.max());
    for (double quantile : new double[] {0.01, 0.5, 0.9, 0.95, 0.99, 0.999}) {
      long exact = values[(int) Math.ceil(values.length * quantile) - 1];
      long reported = snapshot.percentile(quantile);
      assertTrue(
          reported >= exact && reported <= exact + exact / 16,
          "seed=" + seed + " quantile=" + quantile + " exact=" + exact + " reported=" + reported);
    }
  }

  @Test
  void percentilesCoverOnlyRecentValuesWhileTotalsCoverAll() {
    SummaryMetric single = registry.summary("single", SummaryMetric.Detail.ADVANCED);
    ConcurrentSummaryMetric concurrent = new ConcurrentSummaryMetric();
    registry.histogram(MetricDescriptor.of("concurrent", "help"), concurrent);
    single.add(1000);
    concurrent.add(1000);
    advanceWindows(SlidingWindowHistogram.STEPS - 1);
    single.add(3);
    concurrent.add(3);
    assertEquals(1000, single.read().percentile(0.99));
    assertEquals(1000, concurrent.read().percentile(0.99));

    advanceWindows(1);
    for (ReadOnlyHistogram distribution : List.of(single, concurrent)) {
      assertEquals(3, distribution.read().percentile(0.99));
      assertEquals(2, distribution.read().count());
      assertEquals(1000, distribution.read().max());
    }

    advanceWindows(SlidingWindowHistogram.STEPS);
    String text = PrometheusExposition.format(registry.read(), false).text();
    assertTrue(text.contains("single{quantile=\"0.99\",} NaN\nsingle_count 2.0"), text);
    assertEquals(0, concurrent.read().percentile(0.99));
  }

  @Test
  void percentilesIncludeValuesRecordedAfterReset() {
    SummaryMetric summary = registry.summary("latency", SummaryMetric.Detail.ADVANCED);
    summary.add(5);
    advanceWindows(SlidingWindowHistogram.STEPS);
    registry.reset();
    summary.add(5);
    assertEquals(5, summary.read().percentile(0.5));
  }

  @Test
  void lazyMetricIsRegisteredWhenRegistryIsFirstRead() {
    int[] runs = {0};
    registry.declareLazily(metrics -> metrics.gauge("late" + ++runs[0], () -> 1));
    assertEquals(0, runs[0]);
    assertEquals("late1", registry.read().families().get(0).name());
    assertEquals(1, registry.read().families().size());
  }

  private void advanceWindows(int steps) {
    for (int i = 0; i < steps; i++) {
      registry.sets().forEach(PerEntityMetrics::advanceWindows);
    }
  }

  @Test
  void histogramBucketsCoverAllValuesWithoutGaps() {
    for (int i = 0; i < HistogramBuckets.COUNT; i++) {
      assertEquals(i, HistogramBuckets.indexOf(HistogramBuckets.upperBound(i)));
      if (i + 1 < HistogramBuckets.COUNT) {
        assertEquals(i + 1, HistogramBuckets.indexOf(HistogramBuckets.upperBound(i) + 1));
      }
    }
    assertEquals(0, HistogramBuckets.indexOf(-5));
    assertEquals(HistogramBuckets.COUNT - 1, HistogramBuckets.indexOf(Long.MAX_VALUE));
  }

  @Test
  void metricsRestartFromZeroAfterReset() {
    SingleWriterCounter counter = registry.counter("counted");
    ConcurrentCounter shared = registry.sharedCounter("shared");
    SummaryMetric summary = registry.summary("summed", SummaryMetric.Detail.BASIC);
    long[] externalCount = {7};
    registry.counter("derived", () -> externalCount[0]);
    counter.add(3);
    shared.add(4);
    summary.add(100);
    registry.reset();
    assertEquals(0, counter.value());
    assertEquals(0, shared.value());
    assertEquals(0, summary.read().count());
    counter.increment();
    shared.increment();
    externalCount[0]++;
    summary.add(2);
    assertEquals(1, counter.value());
    assertEquals(1, shared.value());
    assertEquals(2, summary.read().max());
    assertTrue(
        PrometheusExposition.format(registry.read(), false).text().contains("\nderived 1.0\n"));
  }

  @Test
  void keyedSummaryMetricIgnoresKeysBeyondItsLimit() {
    KeyedMetrics<SummaryMetric> set = registry.summarySet("per_key", SummaryMetric.Detail.BASIC, 2);
    for (String key : new String[] {"a", "b", "c", "a"}) {
      SummaryMetric summary = set.of(key);
      if (summary != null) {
        summary.add(1);
      }
    }
    assertEquals(2, set.byKey().size());
    SummaryMetric first = set.byKey().get("a");
    assertTrue(first != null && first.read().count() == 2);
  }

  @Test
  void rejectsDuplicateMetricName() {
    registry.counter("name");
    assertThrows(IllegalStateException.class, () -> registry.gauge("name", () -> 1));
  }

  @Test
  void prometheusOutputMatchesApacheZooKeeperFormat() {
    registry.gauge("znode_count", () -> 5);
    registry.counter("bytes_received_count").add(48);
    registry.summary("fsynctime", SummaryMetric.Detail.BASIC);
    registry.summary("readlatency", SummaryMetric.Detail.ADVANCED).add(2);
    SummaryMetric namespace =
        registry.summarySet("read_per_namespace", SummaryMetric.Detail.BASIC, 10).of("a\"b");
    assertTrue(namespace != null);
    namespace.add(9);
    assertEquals(
        """
        # HELP znode_count znode_count
        # TYPE znode_count gauge
        znode_count 5.0
        # HELP bytes_received_count bytes_received_count
        # TYPE bytes_received_count counter
        bytes_received_count 48.0
        # HELP fsynctime fsynctime
        # TYPE fsynctime summary
        fsynctime{quantile="0.5",} NaN
        fsynctime_count 0.0
        fsynctime_sum 0.0
        # HELP read_per_namespace read_per_namespace
        # TYPE read_per_namespace summary
        read_per_namespace{key="a\\"b",quantile="0.5",} 9.0
        read_per_namespace_count{key="a\\"b",} 1.0
        read_per_namespace_sum{key="a\\"b",} 9.0
        # HELP readlatency readlatency
        # TYPE readlatency summary
        readlatency{quantile="0.5",} 2.0
        readlatency{quantile="0.9",} 2.0
        readlatency{quantile="0.99",} 2.0
        readlatency_count 1.0
        readlatency_sum 2.0
        """,
        PrometheusExposition.format(registry.read(), false).text());
  }

  @Test
  void largeScrapeHasEverySeriesOfTheSnapshotInOrder() {
    List<Integer> ids = new ArrayList<>(IntStream.range(0, 20_000).boxed().toList());
    registry
        .forEachImmutable(() -> ids, id -> MetricLabels.of("group", "größe\n" + id))
        .gauge(MetricDescriptor.of("lag", "Lag"), id -> id);
    StringBuilder expected = new StringBuilder("# HELP lag Lag\n# TYPE lag gauge\n");
    ids.forEach(id -> expected.append("lag{group=\"größe\\n" + id + "\",} " + id + ".0\n"));

    MetricsSnapshot snapshot = registry.read();
    ids.clear();

    assertEquals(expected.toString(), PrometheusExposition.format(snapshot, false).text());
  }
}
