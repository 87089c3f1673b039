package io.castellan.compat.zk;

import static java.util.stream.Collectors.toSet;

import io.castellan.compat.harness.CastellanLauncher;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.util.Set;
import java.util.regex.Pattern;

/** The manual's list of what Apache ZooKeeper reports and Castellan does not. */
final class KnownMissingZkMetrics {
  private static final Pattern ROW = Pattern.compile("(?m)^\\| (`.+?`) \\| \\w.+ \\|$");
  private static final Pattern NAME = Pattern.compile("`(.+?)`");

  /** The attributes and operations of MBeans. */
  static final Set<String> ATTRIBUTES = namesUnder("MBeans");

  /** The keys of {@code mntr}, as {@link #metricOf} returns them. */
  static final Set<String> METRICS = namesUnder("Keys of mntr");

  private KnownMissingZkMetrics() {}

  /** Returns the names in the first column of a section's rows that give a reason. */
  private static Set<String> namesUnder(String heading) {
    String page;
    try {
      page =
          Files.readString(CastellanLauncher.home().resolve("docs/reference/missing-metrics.md"));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    String section = page.substring(page.indexOf("\n### " + heading + "\n") + 1).split("\n#", 2)[0];
    return ROW.matcher(section)
        .results()
        .flatMap(row -> NAME.matcher(row.group(1)).results())
        .map(name -> name.group(1))
        .collect(toSet());
  }

  /** Returns the base metric name of an {@code mntr} key. */
  static String metricOf(String name) {
    return name.replaceFirst("^zk_", "")
        .replaceFirst("^(avg|min|max|cnt|sum|p50|p95|p99|p999)_(?!(latency|client|file))", "");
  }
}
