package io.castellan.server.console.history;

import io.castellan.server.failure.OperationException;
import io.castellan.server.ops.OpenApiDescription;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The parameters of a request for one chart. If no topic, group or broker is given, the chart
 * covers the whole cluster.
 */
public record MetricChartQuery(
    ChartedMetric metric,
    @OpenApiDescription("Limits a rate, size or lag to a topic") @Nullable String topic,
    @OpenApiDescription("Limits lag or records_out to a group") @Nullable String group,
    @OpenApiDescription("Limits size to a broker") @Nullable Integer broker,
    @OpenApiDescription("How far back to go, such as 30m, 6h or 15d. The default is 1h")
        @Nullable String range) {

  private static final Pattern RANGE = Pattern.compile("([1-9]\\d{0,3})([mhd])");

  /**
   * The maximum length of a topic or group name, in characters. At three bytes per character, it
   * still fits into a Kafka protocol string.
   */
  private static final int MAX_NAME_LENGTH = Short.MAX_VALUE / 3;

  /** Rejects parameters that do not apply to the metric. */
  void validate() {
    if (topic != null && !metric.isPerTopic()) {
      throw OperationException.badRequest(
          "topic applies only to records_in, bytes_in, records_out, bytes_out, size and lag.");
    }
    if (group != null && !metric.isPerGroup()) {
      throw OperationException.badRequest("group applies only to lag and records_out.");
    }
    if (broker != null && (metric != ChartedMetric.SIZE || topic != null)) {
      throw OperationException.badRequest(
          "broker applies only to size, and not together with topic.");
    }
    if (group != null && group.length() > MAX_NAME_LENGTH) {
      throw OperationException.badRequest("group is too long.");
    }
  }

  long rangeMs() {
    return parseRange(range == null ? "1h" : range);
  }

  /** Returns a range such as {@code 6h} in milliseconds. */
  public static long parseRange(String range) {
    Matcher parts = RANGE.matcher(range);
    if (!parts.matches()) {
      throw OperationException.badRequest(
          "range must be a number of minutes, hours or days, such as 30m, 6h or 15d.");
    }
    TimeUnit unit =
        switch (parts.group(2)) {
          case "m" -> TimeUnit.MINUTES;
          case "h" -> TimeUnit.HOURS;
          default -> TimeUnit.DAYS;
        };
    return unit.toMillis(Long.parseLong(parts.group(1)));
  }
}
