package io.castellan.server.console.zookeeper;

import io.castellan.server.console.web.ListPage;
import io.castellan.server.text.NumberAndTimeFormatter;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The data watches of all ZooKeeper servers, from the {@code wchs} and {@code wchp} commands. These
 * commands do not report child watches.
 *
 * @param disabled true if {@code wchp} is missing from {@code 4lw.commands.whitelist}
 */
public record WatchList(
    List<Summary> servers, ListPage<Watch> watches, boolean disabled, List<String> warnings) {
  /**
   * The maximum number of watches for which the console runs {@code wchp}. A ZooKeeper server
   * builds that command's whole output before sending it, which delays the server's clients.
   */
  private static final int MAX_LISTED_WATCHES = 100_000;

  private static final Pattern SUMMARY =
      Pattern.compile(
          "(\\d{1,18}) connections watching (\\d{1,18}) paths\\s+Total watches:(\\d{1,18})");

  /** The number of watches on one server. */
  public record Summary(String server, long connections, long paths, long watches) {}

  /** One session's watch on one path. */
  public record Watch(String path, String session, String server) {}

  static WatchList fetch(ServerInspector inspector, ZkSearchAndPagingParams search) {
    FourLetterWordResponses wchs = inspector.askAll("wchs", Set.of());
    Set<String> warnings = new LinkedHashSet<>(wchs.warnings());
    List<Summary> summaries = new ArrayList<>();
    wchs.byServer()
        .forEach((server, output) -> {
          Matcher counts = SUMMARY.matcher(output);
          if (counts.find()) {
            summaries.add(
                new Summary(
                    server,
                    Long.parseLong(counts.group(1)),
                    Long.parseLong(counts.group(2)),
                    Long.parseLong(counts.group(3))));
          }
        });
    Set<String> tooLarge = new HashSet<>();
    for (Summary summary : summaries) {
      if (summary.watches() > MAX_LISTED_WATCHES) {
        tooLarge.add(summary.server());
        warnings.add(
            "Server "
                + summary.server()
                + " has more than "
                + NumberAndTimeFormatter.number(MAX_LISTED_WATCHES)
                + " watches. They are not listed, because that would delay its clients.");
      }
    }
    FourLetterWordResponses wchp = inspector.askAll("wchp", tooLarge);
    warnings.addAll(wchp.warnings());
    List<Watch> watches = new ArrayList<>();
    wchp.byServer()
        .forEach((server, output) -> {
          List<Watch> rows = new ArrayList<>();
          FourLetterWordResponses.forEachIndentedLine(
              output, (path, session) -> rows.add(new Watch(path, session, server)));
          watches.addAll(inspector.visible(wchp, server, rows, Watch::path));
        });
    return new WatchList(
        summaries,
        search.select(
            watches,
            row -> List.of(row.path(), row.session(), row.server()),
            Comparator.comparing(Watch::path).thenComparing(Watch::session)),
        wchp.disabled(),
        List.copyOf(warnings));
  }
}
