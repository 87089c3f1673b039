package io.castellan.compat.zk;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.compat.harness.ApacheRelease;
import io.castellan.compat.harness.ApacheServerLauncher;
import io.castellan.compat.harness.CastellanLauncher;
import io.castellan.compat.harness.JavaCommandBuilder;
import io.castellan.compat.harness.Recordings;
import io.castellan.compat.harness.TempServerDirectories;
import io.castellan.compat.harness.TestServer;
import io.castellan.testing.FreePorts;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import java.util.zip.CRC32;
import org.jspecify.annotations.Nullable;

/**
 * A Castellan server and an Apache ZooKeeper 3.9.6 server with the same config, for comparing their
 * responses to the same requests. Apache's server starts only if {@link Recordings} asks it.
 *
 * <p>Responses contain zxids, so scenarios that share the servers must run in a fixed order.
 */
final class ApacheAndCastellanZkServers implements AutoCloseable {
  private static final ApacheRelease RELEASE = ApacheRelease.ZOOKEEPER_3_9_6;
  private static final int SESSION_TIMEOUT_MS = 3_600_000;
  private static final int MAX_RECORDED_LINES = 400;
  private static final int MAX_RECORDED_LINE_LENGTH = 400;
  private static final int BLOCK_LINES = 100;
  private static final Pattern ERROR = Pattern.compile("err=(-?\\d+)");
  private static final Pattern UNPRINTABLE = Pattern.compile("[^\\t -~]");

  private final TempServerDirectories workspace = new TempServerDirectories("zookeeper");
  private final Function<Path, List<String>> configure;
  private final List<String> jvmOptions = new ArrayList<>(JavaCommandBuilder.LIGHTWEIGHT_OPTIONS);
  private final Server castellan;
  private @Nullable Server apache;

  /** One of the servers. Its directory has zoo.cfg and {@code data}. */
  record Server(TestServer process, int port, Path directory) {}

  /** Gives both servers these additional zoo.cfg lines. */
  ApacheAndCastellanZkServers(String... lines) {
    this(directory -> List.of(lines));
  }

  /**
   * Lets the caller prepare each server.
   *
   * @param configure may write files into a server's directory, and returns additional zoo.cfg
   *     lines
   * @param flags options for both JVMs, as {@code -Dname=value}
   */
  ApacheAndCastellanZkServers(Function<Path, List<String>> configure, String... flags) {
    this.configure = configure;
    jvmOptions.addAll(List.of(flags));
    Path directory = workspace.directory("castellan");
    int port = FreePorts.free();
    castellan =
        new Server(
            CastellanLauncher.zooKeeper(directory, port, config(directory), jvmOptions),
            port,
            directory);
  }

  /** Returns the name of a scenario's recording. */
  static String recording(String scenario) {
    return "zookeeper/" + scenario + "-" + RELEASE.version();
  }

  Server castellan() {
    return castellan;
  }

  /** Returns Apache's server, and starts it on first use. */
  Server apache() {
    if (apache == null) {
      Path directory = workspace.directory("apache");
      int port = FreePorts.free();
      apache =
          new Server(
              ApacheServerLauncher.zooKeeper(
                  RELEASE, directory, port, config(directory), jvmOptions),
              port,
              directory);
    }
    return apache;
  }

  /** Compares and returns a client's transcript, whose steps start with {@code "> "}. */
  String assertSameTranscript(String scenario, IntFunction<String> onPort) throws Exception {
    String actual = onPort.apply(castellan.port());
    Recordings.assertMatch(
        recording(scenario), "> ", () -> onPort.apply(apache().port()), () -> actual);
    return actual;
  }

  /** Compares and returns the lines that an action gets from the client port. */
  List<String> assertSameResults(String scenario, IntFunction<List<String>> onPort)
      throws Exception {
    return assertSameOn(scenario, server -> onPort.apply(server.port()));
  }

  /** Compares and returns the lines that an action gets from a server. */
  List<String> assertSameOn(String scenario, Function<Server, List<String>> action)
      throws Exception {
    List<String> actual = action.apply(castellan);
    List<String> recorded =
        Recordings.lines(
            recording(scenario),
            () -> {
              List<String> expected = action.apply(apache());
              assertSameLines(expected, actual, scenario);
              return condense(expected);
            });
    assertSameLines(
        recorded,
        condense(actual),
        scenario + " (-Dcastellan.matrix=full shows the lines behind a checksum)");
    return actual;
  }

  /** Fails, with context, at the first line that differs. */
  static void assertSameLines(List<String> expected, List<String> actual, String what) {
    int at = Arrays.mismatch(expected.toArray(), actual.toArray());
    if (at >= 0) {
      assertEquals(around(expected, at), around(actual, at), what);
    }
  }

  @Override
  public void close() {
    try (workspace) {
      if (apache != null) {
        apache.process().kill();
      }
      castellan.process().close();
    }
  }

  private List<String> config(Path directory) {
    // Other tests cover durability. No session may expire, because that consumes a zxid.
    return Stream.concat(
            Stream.of(
                "forceSync=no",
                "minSessionTimeout=" + SESSION_TIMEOUT_MS,
                "maxSessionTimeout=" + SESSION_TIMEOUT_MS),
            configure.apply(directory).stream())
        .toList();
  }

  private static List<String> around(List<String> lines, int at) {
    return lines.subList(Math.max(0, at - 12), Math.min(at + 8, lines.size())).stream()
        .map(line -> "\n" + line)
        .toList();
  }

  /**
   * Keeps a recording small: a long result becomes a checksum and error counts for each block of
   * lines.
   */
  private static List<String> condense(List<String> lines) {
    if (lines.size() <= MAX_RECORDED_LINES) {
      return lines.stream().map(ApacheAndCastellanZkServers::abbreviate).toList();
    }
    List<String> blocks = new ArrayList<>();
    for (int from = 0; from < lines.size(); from += BLOCK_LINES) {
      int to = Math.min(from + BLOCK_LINES, lines.size());
      String block = String.join("\n", lines.subList(from, to));
      Map<Integer, Integer> errors = new TreeMap<>();
      ERROR
          .matcher(block)
          .results()
          .forEach(error -> errors.merge(Integer.valueOf(error.group(1)), 1, Integer::sum));
      blocks.add("lines " + (from + 1) + "-" + to + " " + checksum(block) + " errors=" + errors);
    }
    return blocks;
  }

  private static String abbreviate(String line) {
    String brief =
        line.length() <= MAX_RECORDED_LINE_LENGTH
            ? line
            : line.substring(0, MAX_RECORDED_LINE_LENGTH / 2) + "... " + checksum(line);
    return UNPRINTABLE.matcher(brief).replaceAll(c -> "<%02x>".formatted(c.group().codePointAt(0)));
  }

  private static String checksum(String text) {
    CRC32 crc = new CRC32();
    crc.update(text.getBytes(UTF_8));
    return "crc=%08x".formatted(crc.getValue());
  }
}
