package io.castellan.server.command;

import io.castellan.server.logging.LogMessageEscaper;
import io.castellan.server.ops.groups.LagReport;
import java.io.PrintStream;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * Prints group lag as a table, largest first. From the second refresh on, it adds each group's
 * consumption rate and the time needed to catch up at that rate.
 */
final class LagTable {
  private final boolean partitions;
  private final boolean watchMode;
  private final PrintStream out;
  private Map<String, Row> previousRows = new HashMap<>();
  private long previousNanos;

  LagTable(boolean partitions, boolean watchMode, PrintStream out) {
    this.partitions = partitions;
    this.watchMode = watchMode;
    this.out = out;
  }

  /** A group's lag on one topic or partition. */
  private record Row(String group, String topicOrPartition, long committed, long records) {
    String name() {
      return group + " " + topicOrPartition;
    }

    Row plus(Row other) {
      return new Row(group, topicOrPartition, committed + other.committed, records + other.records);
    }
  }

  void print(List<LagReport.Entry> lags, long nowNanos) {
    List<Row> rows = toRows(lags);
    int groupWidth = width(rows.stream().map(Row::group).toList(), "GROUP");
    int topicWidth = width(rows.stream().map(Row::topicOrPartition).toList(), "TOPIC");
    String format = "%-" + groupWidth + "s  %-" + topicWidth + "s  %12s";
    out.printf(format, "GROUP", partitions ? "PARTITION" : "TOPIC", "LAG");
    out.println(watchMode ? "  CONSUMED/S  TIME TO CATCH UP" : "");
    double seconds = (double) (nowNanos - previousNanos) / TimeUnit.SECONDS.toNanos(1);
    Map<String, Row> currentRows = new HashMap<>();
    for (Row row : rows) {
      out.printf(format, row.group, row.topicOrPartition, row.records);
      Row earlier = previousRows.get(row.name());
      if (earlier != null) {
        long perSecond = Math.max(0, Math.round((row.committed - earlier.committed) / seconds));
        out.printf("  %10d  %16s", perSecond, timeLeft(row.records, perSecond));
      }
      out.println();
      currentRows.put(row.name(), row);
    }
    previousRows = currentRows;
    previousNanos = nowNanos;
  }

  private List<Row> toRows(List<LagReport.Entry> lags) {
    Map<String, Row> rows = new LinkedHashMap<>();
    for (LagReport.Entry lag : lags) {
      String topicOrPartition = partitions ? lag.partition().toString() : lag.partition().topic();
      Row row =
          new Row(
              LogMessageEscaper.escape(lag.group()),
              topicOrPartition,
              consumedUpTo(lag),
              lag.position().lag(lag.log()));
      rows.merge(row.name(), row, Row::plus);
    }
    List<Row> sorted = new ArrayList<>(rows.values());
    sorted.sort((a, b) -> Long.compare(b.records, a.records));
    return sorted;
  }

  /** Records that are deleted behind a committed offset must not look as if they were consumed. */
  private static long consumedUpTo(LagReport.Entry lag) {

    return lag.position().isCommitted() ? lag.position().offset() : lag.log().start();
  }

  private static String timeLeft(long records, long perSecond) {
    if (records == 0) {
      return "-";
    }
    return perSecond == 0 ? "never" : records / perSecond + " s";
  }

  private static int width(List<String> texts, String title) {
    return Math.max(title.length() + 4, texts.stream().mapToInt(String::length).max().orElse(0));
  }
}
