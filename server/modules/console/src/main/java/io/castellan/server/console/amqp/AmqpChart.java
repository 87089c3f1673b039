package io.castellan.server.console.amqp;

import static io.castellan.server.ops.client.ManagementClient.path;

import io.castellan.server.console.history.ChartedMetric;
import io.castellan.server.console.history.MetricChartData;
import io.castellan.server.console.history.MetricChartQuery;
import io.castellan.server.failure.OperationException;
import io.castellan.server.ops.OpenApiDescription;
import io.castellan.server.ops.client.ApiValue;
import io.castellan.server.ops.client.ManagementClient;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** A request for one chart. Without a queue or an exchange, it covers the user's vhosts. */
public record AmqpChart(
    Metric metric,
    @OpenApiDescription("The vhost of the queue or exchange") @Nullable String vhost,
    @Nullable String queue,
    @Nullable String exchange,
    @OpenApiDescription("How far back to go, up to 24h. The default is 10m")
        @Nullable String range) {

  private static final long MAX_RANGE_MS = TimeUnit.DAYS.toMillis(1);

  /** What a chart shows. */
  public enum Metric {
    LENGTHS,
    RATES
  }

  /** One line of a chart, and the field of the management API that has its samples. */
  private record Line(String label, String field) {}

  MetricChartData fetch(ManagementClient api) {
    long rangeMs =
        Math.min(MetricChartQuery.parseRange(range == null ? "10m" : range), MAX_RANGE_MS);
    long stepMs = stepMs(rangeMs);
    boolean isRate = metric == Metric.RATES;
    String kind = isRate ? "msg_rates" : "lengths";
    ApiValue subject =
        api.get(
            subjectPath()
                + "?"
                + kind
                + "_age="
                + rangeMs / 1000
                + "&"
                + kind
                + "_incr="
                + stepMs / 1000);
    ApiValue figures =
        isRate
            ? subject.get("message_stats")
            : queue == null ? subject.get("queue_totals") : subject;

    Map<String, Map<Long, Double>> lines = new LinkedHashMap<>();
    TreeSet<Long> timesMs = new TreeSet<>();
    for (Line line : lines()) {
      TreeMap<Long, Double> samples = samples(figures.get(line.field() + "_details"));
      Map<Long, Double> points = isRate ? rates(samples) : samples;
      // The first two lines are the main ones. The others would only crowd the legend while flat.
      boolean isShown = lines.size() < 2 || points.values().stream().anyMatch(value -> value > 0);
      if (!points.isEmpty() && isShown) {
        lines.put(line.label(), points);
        timesMs.addAll(points.keySet());
      }
    }
    List<MetricChartData.Series> series = new ArrayList<>();
    lines.forEach((label, points) ->
        series.add(new MetricChartData.Series(label, timesMs.stream().map(points::get).toList())));
    // The server's clock may be ahead of the console's.
    long toMs = Math.max(System.currentTimeMillis(), timesMs.isEmpty() ? 0 : timesMs.last() + 1);
    return new MetricChartData(
        isRate ? ChartedMetric.Unit.MESSAGES_PER_SECOND : ChartedMetric.Unit.MESSAGES,
        toMs - rangeMs,
        toMs,
        stepMs,
        List.copyOf(timesMs),
        series,
        series.isEmpty() ? "The server has no samples for this range." : null);
  }

  /** Returns the resolution at which RabbitMQ keeps samples of this age by default. */
  private static long stepMs(long rangeMs) {
    long minutes = TimeUnit.MILLISECONDS.toMinutes(rangeMs);
    return 1000L * (minutes <= 10 ? 5 : minutes <= 60 ? 60 : minutes <= 8 * 60 ? 600 : 1800);
  }

  private String subjectPath() {
    if (vhost == null && queue == null && exchange == null) {
      return "/overview";
    } else if (vhost != null && queue != null && exchange == null) {
      return path("queues", vhost, queue);
    } else if (vhost != null && queue == null && exchange != null) {
      return path("exchanges", vhost, exchange);
    }
    throw OperationException.badRequest(
        "Give vhost with either queue or exchange, or none of them.");
  }

  private List<Line> lines() {
    if (metric == Metric.LENGTHS) {
      return List.of(
          new Line("Ready", "messages_ready"),
          new Line("Unacknowledged", "messages_unacknowledged"));
    }
    return exchange != null
        ? List.of(new Line("Published in", "publish_in"), new Line("Routed out", "publish_out"))
        : List.of(
            new Line("Published", "publish"),
            new Line("Delivered", "deliver_get"),
            new Line("Acknowledged", "ack"),
            new Line("Redelivered", "redeliver"),
            new Line("Dropped as unroutable", "drop_unroutable"));
  }

  private static TreeMap<Long, Double> samples(ApiValue details) {
    TreeMap<Long, Double> samples = new TreeMap<>();
    for (ApiValue sample : details.get("samples").stream().toList()) {
      Long timeMs = sample.number("timestamp");
      Long value = sample.number("sample");
      if (timeMs != null && value != null) {
        samples.put(timeMs, value.doubleValue());
      }
    }
    return samples;
  }

  /** A counter falls when its node restarts or one of its queues is deleted, which leaves a gap. */
  private static Map<Long, Double> rates(TreeMap<Long, Double> counts) {
    Map<Long, Double> rates = new HashMap<>();
    counts.forEach((timeMs, count) -> {
      Map.Entry<Long, Double> previous = counts.lowerEntry(timeMs);
      if (previous != null && count >= previous.getValue()) {
        rates.put(timeMs, (count - previous.getValue()) * 1000 / (timeMs - previous.getKey()));
      }
    });
    return rates;
  }
}
