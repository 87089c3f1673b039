package io.castellan.compat.zk;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.compat.harness.ApacheRelease;
import io.castellan.compat.harness.ApacheServerLauncher;
import io.castellan.compat.harness.CastellanLauncher;
import io.castellan.compat.harness.ProcessLeakCheck;
import io.castellan.compat.harness.Recordings;
import io.castellan.compat.harness.TempServerDirectories;
import io.castellan.compat.harness.TestServer;
import io.castellan.compat.raw.RawZkRequestFactory;
import io.castellan.compat.raw.RawZkSession;
import io.castellan.testing.Await;
import io.castellan.testing.FreePorts;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Compares Castellan's monitoring output with that of four Apache ZooKeeper releases. The
 * AdminServer responses and the {@code mntr} output are compared key by key, and the other
 * four-letter words line by line. Every metric that only Apache reports must be listed with a
 * reason in {@link KnownMissingZkMetrics}.
 */
@ExtendWith(ProcessLeakCheck.class)
// the try-with-resources variables are never referenced; they only need to stay open during the
// test
@SuppressWarnings("try")
class ZkMonitoringCompatTest {
  /**
   * The four-letter words whose output is compared between Apache ZooKeeper and Castellan, in the
   * order in which they are sent. crst and srst come last, because they reset statistics.
   */
  private static final List<String> WORDS =
      List.of(
          "conf", "cons", "dirs", "dump", "gtmk", "hash", "isro", "ruok", "srvr", "stat", "wchc",
          "wchp", "wchs", "crst", "srst");

  private static final List<String> SAME_VALUE =
      List.of(
          "zk_znode_count",
          "zk_watch_count",
          "zk_ephemerals_count",
          "zk_approximate_data_size",
          "zk_global_sessions",
          "zk_outstanding_requests",
          "zk_server_state");

  /**
   * The AdminServer commands that are not compared, because they need credentials or list the JVM's
   * system properties.
   */
  private static final Set<String> UNCOMPARED =
      Set.of("/commands/snapshot", "/commands/restore", "/commands/system_properties");

  private final HttpClient http =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

  private static final String MONITOR = "/commands/monitor";
  private static final Pattern JSON_KEY = Pattern.compile("\"([^\"]+)\" : ");
  private static final Pattern MNTR = Pattern.compile("(?m)^(zk_\\w+)\t");

  /**
   * The unexpected differences found between the monitoring output of Apache ZooKeeper and
   * Castellan.
   */
  private final List<String> differences = new ArrayList<>();

  @ParameterizedTest
  @CsvSource({
    "ZOOKEEPER_3_4_14, 3.4",
    "ZOOKEEPER_3_5_7, 3.5",
    "ZOOKEEPER_3_6_3, 3.9",
    "ZOOKEEPER_3_9_6, 3.9"
  })
  void monitoringOutputMatchesApache(
      ApacheRelease release, String outputVersion, @TempDir Path directory) throws Exception {
    Map<String, List<String>> apache =
        sections(
            Recordings.text(
                "zookeeper/monitoring-" + release.version(),
                () -> observeApache(release, outputVersion)));
    List<String> commands =
        apache.keySet().stream().filter(name -> name.matches("/commands/\\w+")).toList();
    int port = FreePorts.free();
    int adminPort = FreePorts.free();
    try (TestServer server =
        CastellanLauncher.zooKeeper(directory, port, lines(adminPort, outputVersion))) {
      Map<String, List<String>> castellan = sections(observe(release, port, adminPort, commands));
      assertEquals(apache.keySet(), castellan.keySet());
      apache.forEach((name, expected) ->
          compareSection(release, name, expected, requireNonNull(castellan.get(name))));
      assertEquals(List.of(), differences);
    }
  }

  private String observeApache(ApacheRelease release, String outputVersion) {
    int port = FreePorts.free();
    int adminPort = FreePorts.free();
    try (TempServerDirectories workspace = new TempServerDirectories("monitoring");
        TestServer server =
            ApacheServerLauncher.zooKeeper(
                release, workspace.directory("apache"), port, lines(adminPort, outputVersion))) {
      List<String> commands = new ArrayList<>();
      if (release.isAtLeast(3, 6)) {
        Await.until("the AdminServer", () -> commands.addAll(commands(adminPort)));
      }
      return observe(release, port, adminPort, commands);
    }
  }

  /** Returns the parts of a server's output that are compared with a release, in named sections. */
  private String observe(ApacheRelease release, int port, int adminPort, List<String> commands) {
    Map<String, Collection<String>> output = new TreeMap<>();
    try (RawZkSession session = load(port)) {
      String metrics = fourLetterWord(port, "mntr");
      List<String> names = MNTR.matcher(metrics).results().map(key -> key.group(1)).toList();
      output.put("mntr", release.isAtLeast(3, 6) ? new TreeSet<>(names) : names);
      // ZooKeeper 3.4 has no /zookeeper/config znode, so its data tree metrics differ.
      output.put("mntr values", List.of(values(metrics, release.isAtLeast(3, 5)).toString()));
      output.put("envi", keys(fourLetterWord(port, "envi")));
      WORDS.forEach(word -> output.put(word, shape(fourLetterWord(port, word))));
      for (String command : commands) {
        String json = get(adminPort, command);
        output.put(
            command, command.equals(MONITOR) ? new TreeSet<>(jsonNames(json)) : jsonKeys(json));
        if (release == ApacheRelease.ZOOKEEPER_3_9_6
            && !command.equals(MONITOR)
            && !command.endsWith("/environment")) {
          output.put("lines of " + command, jsonShape(json));
        }
      }
    }
    StringBuilder text = new StringBuilder();
    output.forEach(
        (name, lines) -> text.append("> " + name + "\n" + String.join("\n", lines) + "\n"));
    return text.toString();
  }

  private static Map<String, List<String>> sections(String text) {
    Map<String, List<String>> sections = new TreeMap<>();
    for (String section : text.substring(2).split("(?m)^> ", -1)) {
      List<String> lines = section.lines().toList();
      sections.put(lines.get(0), lines.subList(1, lines.size()));
    }
    return sections;
  }

  private void compareSection(
      ApacheRelease release, String name, List<String> apache, List<String> castellan) {
    if (name.equals(MONITOR) || (name.equals("mntr") && release.isAtLeast(3, 6))) {
      compareMetrics(release, apache, castellan);
    } else if (name.startsWith("/commands/")) {
      apache.stream()
          .filter(key -> !castellan.contains(key))
          .forEach(key -> addDifference(name, "-", key));
    } else if (!apache.equals(castellan)) {
      differences.add(name + ": Apache " + apache + ", Castellan " + castellan);
    }
  }

  private void addDifference(String where, String sign, String description) {
    differences.add(where + ": " + sign + " " + description);
  }

  /** Compares metric names. Castellan may report metrics that older releases lack. */
  private void compareMetrics(ApacheRelease release, List<String> apache, List<String> castellan) {
    Map<String, Boolean> reported = new TreeMap<>();
    castellan.forEach(name -> reported.put(KnownMissingZkMetrics.metricOf(name), true));
    Set<String> all = new TreeSet<>(reported.keySet());
    apache.forEach(name -> all.add(KnownMissingZkMetrics.metricOf(name)));
    Set<String> apacheNames = new TreeSet<>();
    apache.forEach(name -> apacheNames.add(KnownMissingZkMetrics.metricOf(name)));
    for (String metric : all) {
      boolean listed = KnownMissingZkMetrics.METRICS.contains(metric);
      boolean reportedByCastellan = reported.containsKey(metric);
      if (apacheNames.contains(metric) && !reportedByCastellan && !listed) {
        addDifference("mntr", "-", metric);
      } else if (reportedByCastellan && listed) {
        addDifference("mntr", "+", metric + ", although listed as missing");
      } else if (!apacheNames.contains(metric)
          && release == ApacheRelease.ZOOKEEPER_3_9_6
          // Only Castellan has a budget for state.
          && !metric.matches("(.*_)?state_(bytes|limit_bytes|refusal_count|bytes_per_kind)")) {
        addDifference("mntr", "+", metric);
      }
    }
    for (String name : castellan) {
      // A summary metric appears in mntr as several keys, such as its average and maximum. Check
      // each of those keys too.
      if (apacheNames.contains(KnownMissingZkMetrics.metricOf(name)) && !apache.contains(name)) {
        addDifference("mntr", "+", name);
      }
    }
  }

  /** Returns the distinct lines of a text with numbers, dates, versions and directories masked. */
  private static Set<String> shape(String text) {
    Set<String> lines = new TreeSet<>();
    for (String line : text.split("\n", -1)) {
      lines.add(
          line.replaceFirst("^Zookeeper version: .*", "Zookeeper version")
              .replaceFirst("^(data\\w*Dir=).*", "$1")
              .replaceAll("0x\\p{XDigit}+", "0xN")
              .replaceAll("\\w{3} \\w{3} \\d\\d \\d\\d:\\d\\d:\\d\\d \\w+ \\d{4}", "DATE")
              .replaceAll("\\d+", "N"));
    }
    return lines;
  }

  /**
   * Returns the distinct lines of a JSON response with numbers and server-specific strings masked.
   */
  private static Set<String> jsonShape(String json) {
    Set<String> lines = new TreeSet<>();
    for (String line : json.split("\n", -1)) {
      lines.add(
          line.replaceFirst("(version|data_dir|data_log_dir|initial_configuration)\" : .*", "$1")
              .replaceAll("\\d+(\\.\\d+)?(E-?\\d+)?", "N")
              .replaceFirst(",$", ""));
    }
    // ignore session expiry buckets that hold no sessions; the server keeps listing such a bucket
    // until its expiry time
    lines.remove("    \"N\" : [ ]");
    return lines;
  }

  private static String[] lines(int httpPort, String outputVersion) {
    return new String[] {
      "admin.enableServer=true",
      "admin.serverPort=" + httpPort,
      "admin.serverAddress=127.0.0.1",
      // a Castellan-only property that selects which release's four-letter-word output to imitate;
      // Apache ZooKeeper ignores it
      "castellan.4lw.texts=" + outputVersion
    };
  }

  /** Sends a fixed set of requests and returns the open session with its watches. */
  private static RawZkSession load(int port) {
    RawZkSession session = RawZkSession.open(port);
    session.exchange(
        RawZkRequestFactory.create("/a", "some data"),
        RawZkRequestFactory.create(1, "/a/e", null, RawZkRequestFactory.OPEN, 1),
        RawZkRequestFactory.read(4, "/a", true),
        RawZkRequestFactory.read(3, "/missing", true),
        RawZkRequestFactory.read(8, "/a", true),
        RawZkRequestFactory.setData("/a/e", RawZkRequestFactory.utf8("more"), -1));
    return session;
  }

  private static Map<String, String> values(String mntr, boolean sameTree) {
    Map<String, String> values = new TreeMap<>();
    for (String line : mntr.split("\n", -1)) {
      String[] words = line.split("\t", -1);
      boolean compared =
          SAME_VALUE.contains(words[0])
              && (sameTree
                  || !(words[0].equals("zk_znode_count")
                      || words[0].equals("zk_approximate_data_size")));
      if (compared && words.length > 1) {
        values.put(words[0], words[1]);
      }
    }
    return values;
  }

  /** Returns the keys of {@code key=value} lines. */
  private static Set<String> keys(String text) {
    Set<String> keys = new TreeSet<>();
    for (String line : text.split("\n", -1)) {
      keys.add(line.split("=", 2)[0]);
    }
    return keys;
  }

  private static String fourLetterWord(int port, String word) {
    try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
      socket.getOutputStream().write(word.getBytes(StandardCharsets.US_ASCII));
      return new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    } catch (IOException e) {
      throw new UncheckedIOException(word, e);
    }
  }

  /**
   * Returns the commands that the server's AdminServer lists, except those that this test does not
   * compare with Apache ZooKeeper.
   */
  private List<String> commands(int port) {
    List<String> commands = new ArrayList<>();
    Matcher link = Pattern.compile("href=\"(/commands/\\w+)\"").matcher(get(port, "/commands"));
    while (link.find()) {
      if (!UNCOMPARED.contains(link.group(1))) {
        commands.add(link.group(1));
      }
    }
    return commands;
  }

  private String get(int port, String path) {
    try {
      URI uri = URI.create("http://127.0.0.1:" + port + path);
      return http.send(HttpRequest.newBuilder(uri).build(), HttpResponse.BodyHandlers.ofString())
          .body();
    } catch (IOException e) {
      throw new UncheckedIOException(path, e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException(path, e);
    }
  }

  private static List<String> jsonNames(String json) {
    return JSON_KEY.matcher(json).results().map(key -> key.group(1)).toList();
  }

  private static Set<String> jsonKeys(String json) {
    Set<String> keys = new TreeSet<>();
    jsonNames(json).forEach(key -> keys.add(key.replaceAll("\\d+", "N")));
    return keys;
  }
}
