package io.castellan.server.kafka.tool;

import io.castellan.server.kafka.GroupLag;
import io.castellan.server.logging.LogText;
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
  private final boolean watches;
  private final PrintStream out;
  private Map<String, Line> before = new HashMap<>();
  private long beforeNanos;

  LagTable(LagOptions options, PrintStream out) {
    this.partitions = options.partitions();
    this.watches = options.watches();
    this.out = out;
  }

  /** A group's lag on one topic or partition. */
  private record Line(String group, String place, long committed, long records) {
    String name() {
      return group + " " + place;
    }

    Line plus(Line other) {
      return new Line(group, place, committed + other.committed, records + other.records);
    }
  }

  void print(List<GroupLag> lags, long nowNanos) {
    List<Line> lines = lines(lags);
    int groupWidth = width(lines.stream().map(Line::group).toList(), "GROUP");
    int placeWidth = width(lines.stream().map(Line::place).toList(), "TOPIC");
    String form = "%-" + groupWidth + "s  %-" + placeWidth + "s  %12s";
    out.printf(form, "GROUP", partitions ? "PARTITION" : "TOPIC", "LAG");
    out.println(watches ? "  READ/S      LEFT" : "");
    double seconds = (double) (nowNanos - beforeNanos) / TimeUnit.SECONDS.toNanos(1);
    Map<String, Line> now = new HashMap<>();
    for (Line line : lines) {
      out.printf(form, line.group, line.place, line.records);
      Line earlier = before.get(line.name());
      if (earlier != null) {
        long perSecond = Math.max(0, Math.round((line.committed - earlier.committed) / seconds));
        out.printf("  %6d  %8s", perSecond, left(line.records, perSecond));
      }
      out.println();
      now.put(line.name(), line);
    }
    before = now;
    beforeNanos = nowNanos;
  }

  private List<Line> lines(List<GroupLag> lags) {
    Map<String, Line> lines = new LinkedHashMap<>();
    for (GroupLag lag : lags) {
      String place = partitions ? lag.partition().toString() : lag.partition().topic();
      Line line = new Line(LogText.escape(lag.group()), place, lag.committed(), lag.records());
      lines.merge(line.name(), line, Line::plus);
    }
    List<Line> sorted = new ArrayList<>(lines.values());
    sorted.sort((a, b) -> Long.compare(b.records, a.records));
    return sorted;
  }

  private static String left(long records, long perSecond) {
    if (records == 0) {
      return "-";
    }
    return perSecond == 0 ? "never" : records / perSecond + " s";
  }

  private static int width(List<String> texts, String title) {
    return Math.max(title.length() + 4, texts.stream().mapToInt(String::length).max().orElse(0));
  }
}
