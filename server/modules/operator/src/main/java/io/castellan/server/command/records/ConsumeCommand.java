package io.castellan.server.command.records;

import static io.castellan.server.command.records.RecordOptions.refuseIf;

import io.castellan.server.cli.CommandAction;
import io.castellan.server.cli.Invocation;
import io.castellan.server.cli.Terminal;
import io.castellan.server.kafkaclient.PartitionId;
import io.castellan.server.lane.ShutdownInterrupt;
import io.castellan.server.ops.records.FieldEncoding;
import io.castellan.server.ops.records.OffsetFinder;
import io.castellan.server.ops.records.ReadBound;
import io.castellan.server.ops.records.ReadRange;
import io.castellan.server.ops.records.RecordFilter;
import io.castellan.server.ops.records.TopicTracker;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code castellan consume}. */
@Command(
    name = "consume",
    description = "Print the records of topics, and wait for more",
    sortOptions = false)
public final class ConsumeCommand implements CommandAction {
  private static final int BUFFER_BYTES = 64 << 10;

  /** The values of the consumer's {@code isolation.level}. */
  enum Isolation {
    READ_COMMITTED,
    READ_UNCOMMITTED
  }

  @Parameters(paramLabel = "TOPIC", arity = "1..*", description = "The topics to read")
  List<String> topics = new ArrayList<>();

  @Option(
      names = "--from",
      paramLabel = "PLACE",
      description =
          "start (the default), end, an offset, a time such as 2025-01-31T14:30Z, or an age such as 15m")
  @Nullable String from;

  @Option(
      names = "--last",
      paramLabel = "N",
      description = "Start with each partition's last N records")
  @Nullable Integer last;

  @Option(
      names = "--until",
      paramLabel = "PLACE",
      description = "Stop before this place, or at the current end if that comes first")
  @Nullable String until;

  @Option(
      names = {"-e", "--exit"},
      description = "Stop at the current end, as --until end does")
  boolean exit;

  @Option(
      names = {"-n", "--count"},
      paramLabel = "N",
      description = "Stop after printing N records")
  long count = Long.MAX_VALUE;

  @Option(
      names = {"-p", "--partition"},
      paramLabel = "PARTITION",
      split = ",",
      description = "Read only these partitions")
  List<Integer> partitions = new ArrayList<>();

  @Option(
      names = {"-g", "--group"},
      paramLabel = "GROUP",
      description =
          "Start at this group's offsets where it has any, and commit new ones. Without --join, it must have no members")
  @Nullable String group;

  @Option(
      names = "--join",
      description = "Join the group as a member, and read only the partitions that it assigns")
  boolean join;

  @Option(
      names = "--isolation-level",
      paramLabel = "LEVEL",
      description = "read_committed (the default) or read_uncommitted")
  Isolation isolation = Isolation.READ_COMMITTED;

  @Option(
      names = {"-k", "--key"},
      paramLabel = "KEY",
      description = "Only records with exactly this key")
  @Nullable String exactKey;

  @Option(
      names = "--key-contains",
      paramLabel = "TEXT",
      description = "Only records whose key has this text, in any case")
  @Nullable String keyPart;

  @Option(names = "--value-contains", paramLabel = "TEXT", description = "The same for the value")
  @Nullable String valuePart;

  @Option(
      names = "--header-contains",
      paramLabel = "TEXT",
      description = "The same for any header, written as NAME=VALUE")
  @Nullable String headerPart;

  @Option(
      names = "--regex",
      paramLabel = "REGEX",
      description = "Only records whose key or value has a match (RE2)")
  @Nullable String regex;

  @Option(
      names = "--where",
      paramLabel = "CONDITION",
      description = "Only records that meet a condition in CEL, such as 'value.total > 100'")
  @Nullable String where;

  @Option(
      names = "--print",
      paramLabel = "FIELD",
      split = ",",
      description =
          "Any of topic, partition, offset, timestamp, headers, key and value (the default)")
  List<RecordPrinter.Column> columns = new ArrayList<>();

  @Option(
      names = {"-f", "--format"},
      paramLabel = "TEMPLATE",
      description =
          "Print this for each record, such as '%%p/%%o %%k=%%v\\n'. It has %%t topic, %%p partition, %%o offset, %%d timestamp, %%k key, %%v value, %%h headers and more")
  @Nullable String format;

  @Option(names = "--raw", description = "Do not decode what has a schema")
  boolean raw;

  @Mixin RecordOptions options = new RecordOptions();
  @Mixin RegistryOptions servers = new RegistryOptions();

  @Override
  public int run(Invocation call) throws IOException, InterruptedException {
    if ("json".equals(format)) {
      options.json = true;
      format = null;
    }
    validate();
    Terminal terminal = call.terminal();
    long nowMs = System.currentTimeMillis();
    ReadBound start = bound("--from", from, ReadBound.START, nowMs, terminal);
    ReadBound end = bound("--until", until, ReadBound.END, nowMs, terminal);
    refuseIf(start.kind() == end.kind() && start.value() > end.value(), "--until is before --from");
    if (raw) {
      options.keyFormat = FieldEncoding.TEXT;
      options.valueFormat = FieldEncoding.TEXT;
    }
    var out = new BufferedOutputStream(terminal.out(), BUFFER_BYTES);
    var selector =
        new RecordSelector(
            options,
            new RecordFilter.Query(exactKey, keyPart, valuePart, headerPart, regex, where),
            options.json
                ? new JsonRecordPrinter(
                    out, terminal.displayed(), options, () -> servers.require(call).client())
                : new TextRecordPrinter(out, terminal.displayed(), options, template()),
            () -> servers.clientOrNull(call),
            terminal);
    if (options.keyFormat == FieldEncoding.SCHEMA || options.valueFormat == FieldEncoding.SCHEMA) {
      servers.require(call);
    }

    TopicTracker tracker = options.tracker(call, servers.cluster(call), topics);
    ReadRange range = range(tracker, start, end);
    var run =
        new ConsumeRun(
            tracker,
            selector,
            out,
            terminal,
            count,
            from != null ? "--from" : last != null ? "--last" : null);
    if (group == null) {
      run.readAlone(range, start);
    } else {
      if (Stream.of(exactKey, keyPart, valuePart, headerPart, regex, where)
          .anyMatch(Objects::nonNull)) {
        terminal.notice(
            "Group " + group + " also moves past the records that the filters leave out.");
      }
      call.resources().add(new ShutdownInterrupt());
      if (join) {
        run.readAsMember(range, group, topics);
      } else {
        run.readFromOffsets(range, group);
      }
    }
    return run.isIncomplete() ? 1 : 0;
  }

  private void validate() {
    options.validate(topics);
    refuseIf(from != null && last != null, "Give either --from or --last");
    refuseIf(count < 1 || (last != null && last < 1), "--count and --last must be at least 1");
    refuseIf(
        partitions.stream().anyMatch(partition -> partition < 0),
        "--partition must not be negative");
    refuseIf(options.json && !columns.isEmpty(), "Give either --json or --print");
    refuseIf(
        raw && (options.keyFormat != null || options.valueFormat != null),
        "--raw cannot be used with --key-format or --value-format");
    refuseIf(
        group != null && (group.isEmpty() || !group.equals(group.strip())),
        "--group must not be empty, or have white space around it");
    refuseIf(join && group == null, "--join needs --group");
    refuseIf(
        join && !partitions.isEmpty(),
        "Give either --join or --partition, because the group assigns a member's partitions");
    refuseIf(
        format != null
            && (options.json
                || !columns.isEmpty()
                || options.separator != null
                || options.delimiter != null),
        "--format cannot be used with --json, --print, --key-separator or --delimiter");
    refuseIf(
        Stream.of(keyPart, valuePart, headerPart, regex).anyMatch(""::equals),
        "The text to search for must not be empty");
  }

  private RecordTemplate template() {
    if (format != null) {
      return RecordTemplate.parse(format);
    }
    return RecordTemplate.of(
        !columns.isEmpty()
            ? columns
            : options.separator == null
                ? List.of(RecordPrinter.Column.VALUE)
                : List.of(RecordPrinter.Column.KEY, RecordPrinter.Column.VALUE),
        Objects.requireNonNullElse(options.separatorBytes(), new byte[] {'\t'}),
        options.delimiterBytes());
  }

  private static ReadBound bound(
      String option, @Nullable String text, ReadBound byDefault, long nowMs, Terminal terminal) {
    return text == null
        ? byDefault
        : RecordOptions.argument(
            () -> ReadBound.parse(option, text, nowMs, ZoneId.systemDefault(), terminal::notice));
  }

  private ReadRange range(TopicTracker tracker, ReadBound start, ReadBound end)
      throws IOException, InterruptedException {
    Set<PartitionId> ids = new HashSet<>(partitions.isEmpty() ? tracker.partitions() : Set.of());
    topics.forEach(
        topic -> partitions.forEach(partition -> ids.add(tracker.require(topic, partition))));
    boolean committed = isolation == Isolation.READ_COMMITTED;
    boolean follows = until == null && !exit;
    var offsets = new OffsetFinder(tracker, ids, committed);
    Map<PartitionId, Long> starts = last == null ? offsets.from(start) : offsets.last(last, end);
    return new ReadRange(
        starts, follows ? null : offsets.until(end), follows && partitions.isEmpty(), committed);
  }
}
