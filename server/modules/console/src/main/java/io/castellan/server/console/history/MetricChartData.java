package io.castellan.server.console.history;

import io.castellan.server.console.web.UserSession;
import io.castellan.server.ops.OpenApiDescription;
import io.castellan.server.text.NumberAndTimeFormatter;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** The data of one chart. */
public record MetricChartData(
    ChartedMetric.Unit unit,
    long fromMs,
    long toMs,
    @OpenApiDescription("The usual time between two points") long stepMs,
    @OpenApiDescription("The time of each point, in milliseconds since the epoch")
        List<Long> timesMs,
    @OpenApiDescription("The series that have samples in the range") List<Series> series,
    @OpenApiDescription("Why there is no data, or why it may be incomplete")
        @Nullable String notice) {

  private static final long HOUR_MS = TimeUnit.HOURS.toMillis(1);
  private static final long MINUTE_MS = TimeUnit.MINUTES.toMillis(1);

  /**
   * The approximate maximum number of points in a chart that covers more than an hour. Such charts
   * are downsampled.
   */
  private static final int MAX_POINTS = 400;

  /** One line of a chart. */
  public record Series(
      String name,
      @OpenApiDescription("One value for each time, or null where nothing was sampled")
          List<@Nullable Double> values) {}

  static MetricChartData fetch(
      UserSession session, MetricChartQuery query, ClusterMetricHistory history) {
    query.validate();
    long rangeMs = Math.min(query.rangeMs(), history.config().retentionMs());
    MetricChartAuthorizer.authorize(session, query);

    long nowMs = System.currentTimeMillis();
    long intervalMs = history.config().intervalMs();
    long stepMs = stepMs(rangeMs);
    String reasonOff = history.reasonUnavailable();
    MetricHistoryStore store = reasonOff == null ? history.store() : null;
    List<ChartLineDefinition> lines =
        store == null
            ? List.of()
            : MetricChartAuthorizer.select(session.kafka(), store, query, history.latestSample());
    MetricSampleTable table =
        store == null ? new MetricSampleTable() : store.read(lines, nowMs, rangeMs, stepMs);

    table = withGaps(table, Math.max(stepMs * 2, intervalMs * 5 / 2));
    List<Series> series = toSeries(table, lines);
    String notice = reasonOff != null ? reasonOff : history.reasonIncomplete();
    if (notice == null && series.isEmpty()) {
      notice =
          (query.metric().isPerGroup()
                      || (query.metric() == ChartedMetric.BYTES_OUT && query.topic() != null)
                  ? "No consumer groups were seen in this range."
                  : "No samples yet.")
              + " The console samples the cluster every "
              + NumberAndTimeFormatter.duration(intervalMs)
              + ".";
    }
    List<Long> timesMs = IntStream.range(0, table.rowCount()).mapToObj(table::timeMs).toList();
    return new MetricChartData(
        query.metric().unit,
        nowMs - rangeMs,
        nowMs,
        Math.max(stepMs, intervalMs),
        timesMs,
        series,
        notice);
  }

  /**
   * Returns the time between chart points for a time range. For ranges of up to an hour, every
   * sample is a point.
   */
  static long stepMs(long rangeMs) {
    if (rangeMs <= HOUR_MS) {
      return 1;
    }
    long unitMs = Math.max(MINUTE_MS, MetricHistoryResolution.covering(rangeMs).stepMs);
    return unitMs * ((rangeMs - 1) / (unitMs * MAX_POINTS) + 1);
  }

  /**
   * Inserts an empty row between samples that are at least {@code gapMs} apart, so that the chart
   * shows a gap instead of connecting them.
   */
  static MetricSampleTable withGaps(MetricSampleTable table, long gapMs) {
    MetricSampleTable result = new MetricSampleTable();
    long fromMs = 0;
    for (int row = 1; row < table.rowCount(); row++) {
      long previousMs = table.timeMs(row - 1);
      if (table.timeMs(row) - previousMs >= gapMs) {
        result.appendRows(table, fromMs, previousMs + 1);
        result.append(previousMs + gapMs / 2, Map.of(), 0);
        fromMs = previousMs + 1;
      }
    }
    return result.appendRows(table, fromMs, Long.MAX_VALUE);
  }

  private static List<Series> toSeries(MetricSampleTable table, List<ChartLineDefinition> lines) {
    List<Series> series = new ArrayList<>();
    for (ChartLineDefinition line : lines) {
      List<@Nullable Double> values = new ArrayList<>();
      for (int row = 0; row < table.rowCount(); row++) {
        float value = table.get(row, line.key());
        // Convert the float to a double through its string form. A direct cast would turn 0.1 into
        // 0.10000000149.
        values.add(Float.isNaN(value) ? null : Double.valueOf(Float.toString(value)));
      }
      if (values.stream().anyMatch(Objects::nonNull)) {
        series.add(new Series(line.label(), values));
      }
    }
    return series;
  }
}
