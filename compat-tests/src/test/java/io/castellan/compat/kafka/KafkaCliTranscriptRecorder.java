package io.castellan.compat.kafka;

import io.castellan.compat.harness.ApacheCliTool;
import io.castellan.compat.harness.ApacheCliToolRunner;
import io.castellan.compat.harness.ApacheRelease;
import io.castellan.compat.harness.CliToolResult;
import io.castellan.compat.harness.CliTranscriptAssertions;
import io.castellan.compat.harness.SingleBroker;
import io.castellan.testing.Await;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Runs one release's tools against a broker and keeps a transcript of each command, its output and
 * its exit code. Values that differ between equivalent brokers, such as ports and ids, are masked.
 * With the system property {@code castellan.keep}, the transcript is also printed as it grows.
 */
final class KafkaCliTranscriptRecorder {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final Pattern PORT = Pattern.compile("127\\.0\\.0\\.1:\\d+");
  private static final Pattern UUID = Pattern.compile("[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}");
  private static final Pattern TOPIC_ID = Pattern.compile("TopicId: [A-Za-z0-9_-]{22}");
  private static final Pattern TIME = Pattern.compile("CreateTime:\\d+");
  private static final Pattern MEMBER_ID =
      Pattern.compile("(?<=\\s|^)[A-Za-z0-9_][A-Za-z0-9_-]{21}(?=\\s|$)");
  private static final Pattern DIRECTORY = Pattern.compile("/[^\\s\"]*/(?=[^\\s\"/])");
  private static final Pattern NUMBER = Pattern.compile("-?\\d+([-.,: ]\\d+)*");

  /**
   * Matches the eligible leader replica (ELR) columns in the kafka-topics output. They are empty if
   * the broker supports ELR, and N/A on Apache Kafka in ZooKeeper mode.
   */
  private static final Pattern ELIGIBLE_LEADER_REPLICAS =
      Pattern.compile("Elr:( N/A)?\\s+LastKnownElr:( N/A)?[ \\t]*");

  private static final Pattern WHITESPACE = Pattern.compile("[ \\t]+");

  private final ApacheCliToolRunner tools;
  private final String bootstrap;
  private final String connect;
  private final StringBuilder transcript = new StringBuilder();

  KafkaCliTranscriptRecorder(ApacheCliToolRunner tools, SingleBroker servers) {
    this(tools, servers.bootstrap(), servers.connect());
  }

  /**
   * Creates a recorder with an empty transcript.
   *
   * @param bootstrap the broker's address
   * @param connect the ZooKeeper connect string
   */
  KafkaCliTranscriptRecorder(ApacheCliToolRunner tools, String bootstrap, String connect) {
    this.tools = tools;
    this.bootstrap = bootstrap;
    this.connect = connect;
  }

  /**
   * Runs a script with one release's tools against Apache Kafka and Castellan, and asserts that the
   * transcripts are equal.
   */
  static void compare(
      ApacheRelease release,
      List<SingleBroker> apacheAndCastellan,
      Consumer<KafkaCliTranscriptRecorder> script) {
    try (ApacheCliToolRunner tools = new ApacheCliToolRunner(release)) {
      List<String> transcripts = new ArrayList<>();
      for (SingleBroker pair : apacheAndCastellan) {
        KafkaCliTranscriptRecorder recorder = new KafkaCliTranscriptRecorder(tools, pair);
        script.accept(recorder);
        transcripts.add(recorder.transcript());
      }
      CliTranscriptAssertions.assertEqual("$ ", transcripts.get(0), transcripts.get(1));
    }
  }

  ApacheRelease release() {
    return tools.release();
  }

  String transcript() {
    return transcript.toString();
  }

  /** Returns the broker's bootstrap address, so that a test can connect its own clients. */
  String bootstrap() {
    return bootstrap;
  }

  /**
   * Runs a tool with {@code --bootstrap-server}. The options are separated by spaces, without
   * quoting.
   */
  CliToolResult run(ApacheCliTool tool, String options) {
    return runAndRecord(tool, List.of(), "--bootstrap-server " + bootstrap + " " + options);
  }

  /** Runs a tool's {@code --list} and records the names that start with the prefix, sorted. */
  CliToolResult list(ApacheCliTool tool, String namePrefix) {
    return runAndRecord(
        tool,
        List.of(),
        "--bootstrap-server " + bootstrap + " --list",
        out -> out.lines().filter(line -> line.startsWith(namePrefix)).sorted());
  }

  /** Runs a tool whose output order is arbitrary and records its lines sorted. */
  CliToolResult runSorted(ApacheCliTool tool, String options) {
    return runSorted(tool, options, line -> true);
  }

  /** Records only the lines that pass the filter. */
  CliToolResult runSorted(ApacheCliTool tool, String options, Predicate<String> filter) {
    return runAndRecord(
        tool,
        List.of(),
        "--bootstrap-server " + bootstrap + " " + options,
        out -> out.lines().filter(filter).sorted());
  }

  /** Runs a tool and records only the parts of its output that match the regular expression. */
  CliToolResult run(ApacheCliTool tool, String options, String expression) {
    Pattern pattern = Pattern.compile(expression);
    return runAndRecord(
        tool,
        List.of(),
        "--bootstrap-server " + bootstrap + " " + options,
        out -> pattern.matcher(out).results().map(MatchResult::group));
  }

  /** Repeats a tool until its output matches the regular expression. Nothing is recorded. */
  void await(ApacheCliTool tool, String options, String expression) {
    Pattern expected = Pattern.compile(expression);
    String[] arguments = ("--bootstrap-server " + bootstrap + " " + options).split(" ", -1);
    Await.until(
        tool + " " + options + " to show " + expression,
        TIMEOUT,
        () -> {
          CliToolResult run = tools.run(tool, arguments);
          if (!expected.matcher(run.out()).find()) {
            throw new IllegalStateException(run.toString());
          }
          return true;
        });
  }

  /** Runs a performance tool and records only its last line, with the numbers masked. */
  CliToolResult runPerfTool(ApacheCliTool tool, String options) {
    return runAndRecord(
        tool,
        List.of(),
        options.replace("BROKER", bootstrap),
        out ->
            Stream.of(out.lines().reduce("", (before, line) -> line))
                .map(line -> NUMBER.matcher(line).replaceAll("N")));
  }

  /** Runs a tool from 2.7 or older with {@code --zookeeper}. */
  CliToolResult runOnZooKeeper(ApacheCliTool tool, String options) {
    return runAndRecord(tool, List.of(), "--zookeeper " + connect + " " + options);
  }

  /**
   * Runs a tool that takes the broker's address through the given option, such as {@code
   * --broker-list}.
   */
  CliToolResult runWith(String brokerOption, ApacheCliTool tool, String options) {
    return runAndRecord(tool, List.of(), brokerOption + " " + bootstrap + " " + options);
  }

  /** Runs the console producer with the given input lines. */
  CliToolResult produce(List<String> lines, String brokerOption, String options) {
    return runAndRecord(
        ApacheCliTool.CONSOLE_PRODUCER, lines, brokerOption + " " + bootstrap + " " + options);
  }

  private CliToolResult runAndRecord(ApacheCliTool tool, List<String> input, String options) {
    return runAndRecord(tool, input, options, String::lines);
  }

  private CliToolResult runAndRecord(
      ApacheCliTool tool,
      List<String> input,
      String options,
      Function<String, Stream<String>> outputFilter) {
    CliToolResult run = tools.runWithInput(tool, input, options.split(" +", -1));
    int begin = transcript.length();
    transcript.append("$ ").append(tool).append(' ').append(normalize(options)).append('\n');
    String out =
        run.out()
            .lines()
            .map(KafkaCliTranscriptRecorder::normalize)
            .collect(Collectors.joining("\n"));
    outputFilter.apply(out).forEach(line -> transcript.append(line).append('\n'));
    transcript.append("exit code ").append(run.exitCode()).append('\n');
    if (run.exitCode() != 0) {
      transcript.append(errorSummary(run.err()));
    }
    if (System.getProperty("castellan.keep") != null) {
      System.err.print(transcript.substring(begin));
    }
    return run;
  }

  /**
   * Returns the first two lines of a failed tool's error output, skipping log lines and stack
   * traces, which depend on the tool's release.
   */
  private static String errorSummary(String err) {
    return err.lines()
        .filter(line -> !line.startsWith("\tat ") && !line.matches("\\d{4}-\\d\\d-\\d\\d.*"))
        .limit(2)
        .map(line -> normalize(line) + "\n")
        .collect(Collectors.joining());
  }

  private static String normalize(String text) {
    String withoutPorts = PORT.matcher(text).replaceAll("HOST:PORT");
    String withoutIds =
        TOPIC_ID.matcher(UUID.matcher(withoutPorts).replaceAll("UUID")).replaceAll("TopicId: ID");
    String withoutPaths =
        DIRECTORY.matcher(MEMBER_ID.matcher(withoutIds).replaceAll("ID")).replaceAll(".../");
    String withoutTimes = TIME.matcher(withoutPaths).replaceAll("CreateTime:TIME");
    String uniform = ELIGIBLE_LEADER_REPLICAS.matcher(withoutTimes).replaceAll("Elr: none");
    // Collapse whitespace, because column widths depend on the ids in them.
    return WHITESPACE.matcher(uniform).replaceAll(" ");
  }
}
