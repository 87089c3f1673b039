package io.castellan.server.command.records;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.castellan.server.cli.Invocation;
import io.castellan.server.config.ConfigException;
import io.castellan.server.failure.OperationException;
import io.castellan.server.kafkaclient.ClusterClient;
import io.castellan.server.ops.records.FieldEncoding;
import io.castellan.server.ops.records.TopicTracker;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/**
 * The options that {@code produce} and {@code consume} share, so that each reads what the other
 * writes.
 */
final class RecordOptions {
  /**
   * The longest line of input, and the most that is decoded. The heap holds several copies of one.
   */
  static final int MAX_TEXT_BYTES = (int) Math.min(96 << 20, Runtime.getRuntime().maxMemory() / 12);

  @Option(
      names = "--json",
      description = "Each line is a JSON object with a record's key, value, headers and more")
  boolean json;

  @Option(
      names = {"-K", "--key-separator"},
      paramLabel = "TEXT",
      description = "Each line has a key, this text and a value. Write a tab as \\t")
  @Nullable String separator;

  @Option(
      names = {"-D", "--delimiter"},
      paramLabel = "CHAR",
      description =
          "What ends a record, such as \\0, or \\r\\n for Windows (default: \\n). With '', nothing does, so a whole file is one record")
  @Nullable String delimiter;

  @Option(
      names = "--null-marker",
      paramLabel = "TEXT",
      description = "The text that stands for a null key, or for a null value (a tombstone)")
  @Nullable String nullMarker;

  @Option(
      names = "--key-format",
      paramLabel = "FORMAT",
      description = "As --value-format, for keys")
  @Nullable FieldEncoding keyFormat;

  @Option(
      names = "--value-format",
      paramLabel = "FORMAT",
      description =
          "text (the bytes as they are), hex, int32, int64, double, uuid, or schema (JSON, through the registry)")
  @Nullable FieldEncoding valueFormat;

  @Option(
      names = "--retry-timeout",
      paramLabel = "SECONDS",
      description = "How long to retry while a partition is unavailable (default: 120)")
  int timeoutSeconds = 120;

  void validate(List<String> topics) {
    refuseIf(
        json && (separator != null || nullMarker != null),
        "--json cannot be used with --key-separator or --null-marker");
    refuseIf(json && delimiter != null, "--json cannot be used with --delimiter");
    refuseIf(
        delimiterBytes().length > 1 && !isCrLf(),
        "--delimiter must be one ASCII character, \\r\\n, or empty");
    String end = isCrLf() ? "\n" : new String(delimiterBytes(), UTF_8);
    refuseIf(
        separator != null
            && (separator.isEmpty() || (!end.isEmpty() && unescape(separator).contains(end))),
        "--key-separator must be some text within a line");
    refuseIf(timeoutSeconds < 1, "--retry-timeout must be at least 1");
    refuseIf(
        !topics.stream().allMatch(topic -> topic.matches("[\\w.-]{1,249}")),
        "A topic's name has up to 249 letters, digits, dots, underscores and hyphens");
  }

  byte @Nullable [] separatorBytes() {
    return separator == null ? null : unescape(separator).getBytes(UTF_8);
  }

  byte[] delimiterBytes() {
    return (delimiter == null ? "\n" : unescape(delimiter)).getBytes(UTF_8);
  }

  boolean isCrLf() {
    return delimiter != null && unescape(delimiter).equals("\r\n");
  }

  private static String unescape(String text) {
    return text.replace("\\t", "\t").replace("\\r", "\r").replace("\\n", "\n").replace("\\0", "\0");
  }

  TopicTracker tracker(Invocation call, ClusterClient cluster, List<String> topics)
      throws InterruptedException {
    return new TopicTracker(
        cluster, topics, TimeUnit.SECONDS.toMillis(timeoutSeconds), call.terminal()::notice);
  }

  static void refuseIf(boolean invalid, String reason) {
    if (invalid) {
      throw new ConfigException(reason);
    }
  }

  /** Parses an argument, so that a failure has the exit code of invalid arguments. */
  static <T> T argument(Supplier<T> parser) {
    try {
      return parser.get();
    } catch (OperationException e) {
      throw new ConfigException(e.getMessage());
    }
  }
}
