package io.castellan.server.metrics.prometheus;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.metrics.MetricLabels;
import io.castellan.server.metrics.MetricsSnapshot.Sample;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests the text of a Prometheus scrape, and its division into chunks. */
class PrometheusWriterTest {
  private static final String HEADER = "# HELP lag Lag\n# TYPE lag gauge\n";

  private final PrometheusWriter writer = new PrometheusWriter();
  private final PrometheusWriter.Family lag = writer.gauge("lag", "Lag");

  @Test
  void sampleDoesNotInheritNameOrLabelsFromPreviousSample() {
    lag.add(MetricLabels.of("topic", "a", "partition", "0"), 1);
    lag.add(MetricLabels.of("topic", "a", "partition", "1"), 2);
    lag.add(MetricLabels.of("topic", "b\"", "partition", "1"), 3);
    lag.add(MetricLabels.of("topic", "b\"", "client-id", "\n"), 4);
    lag.add(MetricLabels.of("topic", "b\""), 5);
    lag.add("_sum", MetricLabels.of("topic", "b\""), 6);
    lag.add(MetricLabels.NONE, 7.5);

    assertEquals(
        HEADER
            + """
            lag{topic="a",partition="0",} 1.0
            lag{topic="a",partition="1",} 2.0
            lag{topic="b\\"",partition="1",} 3.0
            lag{topic="b\\"",client_id="\\n",} 4.0
            lag{topic="b\\"",} 5.0
            lag_sum{topic="b\\"",} 6.0
            lag 7.5
            """,
        writer.toBody().text());
  }

  @Test
  void largeBodyIsSplitIntoChunksOfWholeLinesAndCanBeReadTwice() {
    List<Sample> samples = new ArrayList<>();
    StringBuilder expected = new StringBuilder(HEADER);
    for (int i = 0; i < 20_000; i++) {
      samples.add(new Sample(MetricLabels.of("group", "grüppe-" + i), i));
      expected.append("lag{group=\"grüppe-" + i + "\",} " + i + ".0\n");
    }
    lag.addLazily(samples, sample -> (Integer) sample.value());
    lag.add(MetricLabels.NONE, 1);
    expected.append("lag 1.0\n");
    PrometheusScrapeBody body = writer.toBody();

    List<String> chunks = new ArrayList<>();
    body.chunks().forEachRemaining(chunk -> chunks.add(new String(chunk, UTF_8)));

    assertTrue(chunks.size() > 1);
    assertTrue(chunks.stream().allMatch(chunk -> chunk.endsWith("\n")));
    assertEquals(expected.toString(), String.join("", chunks));
    assertEquals(expected.toString(), body.text());
  }
}
