package io.castellan.server.command.records;

import static io.castellan.server.command.records.RecordOptions.refuseIf;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.castellan.kafka.protocol.record.Compression;
import io.castellan.kafka.protocol.record.RecordHeader;
import io.castellan.server.cli.ClusterTarget;
import io.castellan.server.cli.CommandAction;
import io.castellan.server.cli.Invocation;
import io.castellan.server.cli.Terminal;
import io.castellan.server.config.ConfigException;
import io.castellan.server.failure.OperationException;
import io.castellan.server.lane.ShutdownInterrupt;
import io.castellan.server.ops.client.KafkaClusterClient;
import io.castellan.server.ops.records.OutgoingRecord;
import io.castellan.server.ops.records.RecordWarnings;
import io.castellan.server.ops.records.TopicTracker;
import io.castellan.server.ops.records.TopicWriter;
import io.castellan.server.ops.schemas.RegistryClient;
import io.castellan.server.ops.topics.InternalTopics;
import io.castellan.server.ops.topics.TopicGuard;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code castellan produce}. */
@Command(
    name = "produce",
    description = "Send each line of standard input to a topic",
    sortOptions = false)
public final class ProduceCommand implements CommandAction {
  /** When the input pauses for this long, what has been read is sent. */
  private static final long PAUSE_MS = 20;

  @Parameters(paramLabel = "TOPIC", description = "An existing topic")
  String topic = "";

  @Option(
      names = {"-k", "--key"},
      paramLabel = "KEY",
      description = "The key of every record")
  @Nullable String key;

  @Option(
      names = {"-H", "--header"},
      paramLabel = "NAME=VALUE",
      description = "A header for every record. May be repeated")
  List<String> headerTexts = new ArrayList<>();

  @Option(
      names = {"-p", "--partition"},
      paramLabel = "PARTITION",
      description = "The partition of every record (default: by the key, as in Java's producer)")
  @Nullable Integer partition;

  @Option(
      names = "--repartition",
      description = "With --json, ignore the partitions that the lines name")
  boolean repartition;

  @Option(
      names = "--new-timestamps",
      description = "With --json, give each record the current time in place of its line's")
  boolean newTimestamps;

  @Option(
      names = {"-z", "--compression"},
      paramLabel = "CODEC",
      description = "none (the default), gzip, snappy, lz4 or zstd")
  Compression compression = Compression.NONE;

  @Option(
      names = "--key-subject",
      paramLabel = "SUBJECT",
      description =
          "Encode keys with this subject's latest schema (default for the format schema: TOPIC-key)")
  @Nullable String keySubject;

  @Option(
      names = "--key-schema-id",
      paramLabel = "ID",
      description = "Encode keys with this schema")
  @Nullable Integer keySchemaId;

  @Option(
      names = "--key-message",
      paramLabel = "NAME",
      description = "The full name of the keys' Protobuf message (default: the first)")
  @Nullable String keyMessage;

  @Option(
      names = "--value-subject",
      paramLabel = "SUBJECT",
      description =
          "Encode values with this subject's latest schema (default for the format schema: TOPIC-value)")
  @Nullable String valueSubject;

  @Option(
      names = "--value-schema-id",
      paramLabel = "ID",
      description = "Encode values with this schema")
  @Nullable Integer valueSchemaId;

  @Option(
      names = "--value-message",
      paramLabel = "NAME",
      description = "The full name of the values' Protobuf message (default: the first)")
  @Nullable String valueMessage;

  @Mixin RecordOptions options = new RecordOptions();
  @Mixin RegistryOptions servers = new RegistryOptions();

  private interface LineParser {
    OutgoingRecord parse(long number, byte[] line, long nowMs) throws IOException;
  }

  @Override
  public int run(Invocation call) throws InterruptedException {
    options.validate(List.of(topic));
    var keyChoice =
        new FieldEncoder.Choice("key", options.keyFormat, keySubject, keySchemaId, keyMessage);
    var valueChoice =
        new FieldEncoder.Choice(
            "value", options.valueFormat, valueSubject, valueSchemaId, valueMessage);
    boolean linesHaveKeys = options.json || options.separator != null;
    refuseIf(key != null && linesHaveKeys, "--key cannot be used with --key-separator or --json");
    refuseIf(
        keyChoice.format() != null && key == null && !linesHaveKeys,
        "The records have no keys to encode. Add --key, --key-separator or --json");
    refuseIf(repartition && !options.json, "--repartition needs --json");
    refuseIf(newTimestamps && !options.json, "--new-timestamps needs --json");
    if (repartition && partition != null) {
      call.terminal().notice("--repartition has no effect with --partition.");
    }
    refuseIf(partition != null && partition < 0, "--partition must not be negative");
    refuseIf(
        InternalTopics.contains(topic),
        "Cannot produce to " + topic + ", in which the servers store their own state");
    List<RecordHeader> headers =
        headerTexts.stream().map(text -> header(text, call.terminal())).toList();
    if ("".equals(key) && !"".equals(options.nullMarker)) {
      call.terminal().notice("--key is empty, so all records get the same empty key.");
    }

    TopicTracker tracker = options.tracker(call, servers.cluster(call), List.of(topic));
    TopicGuard.REMOTE.check(new KafkaClusterClient(servers.cluster(call)), topic, "produce to");
    if (partition != null) {
      tracker.require(topic, partition);
    }
    Supplier<RegistryClient> registry = () -> servers.require(call).client();
    var warnings = new InputWarnings(call.terminal());
    var keys = new FieldEncoder(keyChoice, topic, registry, warnings);
    var values = new FieldEncoder(valueChoice, topic, registry, warnings);
    LineParser parser =
        options.json
            ? jsonParser(new JsonRecordParser(keys, values, registry), headers)
            : textParser(new TextRecordParser(options, key, keys, values, warnings), headers);
    var writer = new TopicWriter(tracker, topic, compression);
    call.resources().add(new ShutdownInterrupt());
    if (call.terminal().interactive() && options.delimiter == null) {
      call.terminal().notice("Type one record on each line, and end with Ctrl-D.");
    }
    RecordWarnings checks = checks(call, tracker.partitions().size(), warnings);
    send(call.terminal().in(), parser, writer, checks, warnings);
    checks.finish();
    TopicWriter.Outcome outcome = writer.finish();
    call.terminal().notice(report(outcome, servers.target(call)));
    return outcome.failure() == null ? 0 : 1;
  }

  private RecordWarnings checks(Invocation call, int partitions, InputWarnings warnings) {
    var checks =
        new RecordWarnings(
            topic,
            partitions,
            () -> RecordWarnings.retentionMs(servers.cluster(call), topic),
            subject -> servers.hasSubject(call, topic, subject),
            (kind, text) -> warnings.warn(kind, text + remedy(kind)));
    if (options.keyFormat != null) {
      checks.skip(RecordWarnings.Kind.KEY_SCHEMA);
    }
    if (options.valueFormat != null) {
      checks.skip(RecordWarnings.Kind.VALUE_SCHEMA);
    }
    return checks;
  }

  private String remedy(RecordWarnings.Kind kind) {
    return switch (kind) {
      case PARTITION ->
          partition == null
              ? " To choose by the key, add --repartition."
              : " To choose by the key, leave out --partition.";
      case RETENTION -> " To keep them, raise retention.ms first, or add --new-timestamps.";
      case TIME_UNIT -> "";
      case KEY_SCHEMA -> " Add --key-format schema, or --key-format text if that is intended.";
      case VALUE_SCHEMA ->
          " Add --value-format schema, or --value-format text if that is intended.";
    };
  }

  private void send(
      InputStream in,
      LineParser parser,
      TopicWriter writer,
      RecordWarnings checks,
      InputWarnings warnings) {
    long number = 1;
    boolean endsBlank = false;
    // A blank line that is no record is an error only if more follows.
    OperationException blankError = null;
    try (var lines = new InputLines(in, options.delimiterBytes())) {
      while (!lines.hasEnded() && !writer.hasFailed()) {
        boolean arrived = lines.await(writer.isIdle() ? Long.MAX_VALUE : PAUSE_MS);
        if (!lines.hasEnded()) {
          writer.poll(!arrived);
        }
        long nowMs = System.currentTimeMillis();
        for (byte[] read; !writer.hasFailed() && (read = lines.next()) != null; ) {
          warnings.onLine(number);
          byte[] line = number == 1 ? firstLine(read, warnings) : read;
          boolean blank = InputLines.isBlank(line);
          if (blankError != null && !blank) {
            throw blankError;
          } else if (blankError == null) {
            OutgoingRecord record;
            try {
              record = parser.parse(number, line, nowMs);
            } catch (OperationException e) {
              if (!blank) {
                throw e;
              }
              blankError = e;
              continue;
            }
            checks.check(record, nowMs);
            writer.add(record);
            endsBlank = blank && record.value() != null && options.separator == null;
            number++;
          }
        }
      }
      if (endsBlank && number > 2 && !writer.hasFailed()) {
        warnings.warn("The last line is empty, and is sent as a record too.");
      }
    } catch (IOException | OperationException | ConfigException e) {
      writer.fail(number, String.valueOf(e.getMessage()));
    } catch (InterruptedException e) {
      writer.onInterrupt();
    }
  }

  /** With a delimiter of the user's choice, the input need not be a text file. */
  private byte[] firstLine(byte[] line, InputWarnings warnings) throws IOException {
    byte[] text =
        options.delimiter == null || options.isCrLf() ? InputLines.withoutMark(line) : line;
    if (text.length < line.length && options.delimiter == null && !options.json) {
      warnings.warn("Its byte order mark is left out. To send it, add -D '\\n'.");
    }
    return text;
  }

  private LineParser textParser(TextRecordParser text, List<RecordHeader> headers) {
    return (number, line, nowMs) -> text.parse(number, line, nowMs, partition, headers);
  }

  private LineParser jsonParser(JsonRecordParser json, List<RecordHeader> headers) {
    return (number, line, nowMs) -> {
      OutgoingRecord read = json.parse(number, line, nowMs);
      read.headers().addAll(headers);
      return new OutgoingRecord(
          number,
          partition != null || repartition ? partition : read.partition(),
          newTimestamps ? nowMs : read.timestampMs(),
          read.key(),
          read.value(),
          read.headers());
    };
  }

  private static RecordHeader header(String text, Terminal terminal) {
    int equals = text.indexOf('=');
    refuseIf(equals < 1, "--header must be NAME=VALUE");
    if (Pattern.compile(", ?[\\w.-]+=").matcher(text).find(equals)) {
      terminal.notice(
          "All that follows the first = is the value of header "
              + text.substring(0, equals)
              + ". For several headers, repeat --header.");
    }
    return new RecordHeader(text.substring(0, equals), text.substring(equals + 1).getBytes(UTF_8));
  }

  private String report(TopicWriter.Outcome outcome, ClusterTarget target) {
    String sent =
        "Sent "
            + outcome.sent()
            + (outcome.sent() == 1 ? " record" : " records")
            + " to "
            + topic
            + " on "
            + target;
    TopicWriter.Failure failure = outcome.failure();
    if (failure == null) {
      return sent + ".";
    }
    long later = outcome.sent() - (failure.line() - 1);
    return "Line "
        + failure.line()
        + ": "
        + failure.reason()
        + (failure.reason().endsWith(".") ? " " : ". ")
        + sent
        + (later > 0 ? ", " + later + " of them from later lines." : ".")
        + (outcome.inDoubt() > 0
            ? " Up to " + outcome.inDoubt() + " more may have been written."
            : "");
  }
}
