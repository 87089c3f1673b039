package io.castellan.compat.zk;

import io.castellan.compat.harness.CliToolResult;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeSet;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Normalizes zkCli.sh output so that the output from two servers can be compared. Timestamps are
 * replaced by {@code TIME}, and child lists are sorted. Each zxid and session ID is replaced by its
 * position in a sorted list of all those in the output.
 */
final class ZkCliOutputNormalizer {
  /** Matches a log line that the ZooKeeper client wrote into zkCli's output. */
  private static final Pattern LOG = Pattern.compile("(?m)^\\d{4}-\\d\\d-\\d\\d .*\\R");

  private static final Pattern TIME = Pattern.compile("(?m)^(ctime|mtime) = .*$");
  private static final Pattern ZXID = Pattern.compile("(?<=Zxid = )0x[0-9a-f]+");
  private static final Pattern OWNER = Pattern.compile("(?<=ephemeralOwner = )0x[0-9a-f]+");
  private static final Pattern EVENT_ZXID = Pattern.compile(" zxid: -?\\d+");
  private static final Pattern CONNECT = Pattern.compile("127\\.0\\.0\\.1:\\d+");
  private static final Pattern CHILDREN = Pattern.compile("(?m)^\\[([^\\]]*)\\]$");

  /**
   * Matches the headings of watch events, and the Closed event. The client makes that one up, and
   * prints it in a race with its exit or its next session.
   */
  private static final Pattern EVENT_NOISE =
      Pattern.compile("(?m)^(WATCHER::|WatchedEvent state:Closed .*|)(\\R|\\z)");

  private ZkCliOutputNormalizer() {}

  /**
   * Returns a zkCli run as normalized text for comparison: its exit code, its interleaved standard
   * output and error, and its watch events.
   */
  static String of(CliToolResult run) {
    return "exit code "
        + run.exitCode()
        + "\n"
        + normalize(run.out())
        + "\n--- events ---\n"
        + EVENT_NOISE.matcher(normalize(run.events())).replaceAll("").stripTrailing();
  }

  private static String normalize(String text) {
    String unlogged = LOG.matcher(text).replaceAll("");
    String untimed = TIME.matcher(unlogged).replaceAll("$1 = TIME");
    String unconnected = CONNECT.matcher(untimed).replaceAll("HOST:PORT");
    String ranked = ranked(ranked(unconnected, ZXID, "zxid"), OWNER, "session");
    return CHILDREN
        .matcher(EVENT_ZXID.matcher(ranked).replaceAll(""))
        .replaceAll(m -> Matcher.quoteReplacement("[" + sorted(m.group(1)) + "]"));
  }

  /**
   * Replaces each zxid or session ID that the pattern matches with its position in sorted order, so
   * that output from different servers can be compared. Zero means "none" and is not replaced.
   */
  private static String ranked(String text, Pattern pattern, String name) {
    TreeSet<Long> values =
        pattern
            .matcher(text)
            .results()
            .map(m -> Long.parseUnsignedLong(m.group().substring(2), 16))
            .collect(Collectors.toCollection(() -> new TreeSet<>(Long::compareUnsigned)));
    values.remove(0L);
    Map<Long, String> ranks = new HashMap<>();
    values.forEach(value -> ranks.put(value, name + "-" + (ranks.size() + 1)));
    ranks.put(0L, "0x0");
    UnaryOperator<String> rank =
        hex -> ranks.getOrDefault(Long.parseUnsignedLong(hex.substring(2), 16), hex);
    return pattern.matcher(text).replaceAll(m -> rank.apply(m.group()));
  }

  private static String sorted(String list) {
    return Arrays.stream(list.split(", ", -1)).sorted().collect(Collectors.joining(", "));
  }
}
