package io.castellan.server.command;

import io.castellan.server.cli.CommandAction;
import io.castellan.server.cli.Confirmation;
import io.castellan.server.cli.Invocation;
import io.castellan.server.cli.TextTable;
import io.castellan.server.config.ConfigException;
import io.castellan.server.ops.records.ReadBound;
import io.castellan.server.ops.topics.TopicGuard;
import io.castellan.server.ops.topics.TopicTrim;
import io.castellan.server.text.NumberAndTimeFormatter;
import java.io.IOException;
import java.time.Instant;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code castellan topic trim}. */
@Command(
    name = "trim",
    aliases = "trim-prefix",
    description = "Delete a topic's records before an offset or a time")
final class TrimCommand implements CommandAction {
  /** In seconds since 1970, the year 2001. */
  private static final long LIKELY_TIME = 1_000_000_000;

  @Parameters(paramLabel = "TOPIC", description = "The name of the topic")
  String topic = "";

  @Option(
      names = "--before",
      required = true,
      paramLabel = "PLACE",
      description =
          "The first record to keep: an offset, a time such as 2025-01-31T14:30:00Z or @1738333800000, an age such as 7d, or end to keep none")
  String before = "";

  @Option(
      names = {"-p", "--partition", "--partitions"},
      paramLabel = "N,…",
      description = "Only these partitions, or all. An offset needs this if the topic has several")
  List<String> partitions = new ArrayList<>();

  @Option(names = "--dry-run", description = "Only show what would be deleted")
  boolean dryRun;

  @Mixin Confirmation confirmation = new Confirmation();
  @Mixin AdminOptions options = new AdminOptions();

  record Result(
      String cluster,
      String topic,
      boolean applied,
      long records,
      List<TopicTrim.Cut> partitions) {}

  @Override
  public int run(Invocation call) throws IOException {
    TopicArguments.checkName(topic);
    long nowMs = System.currentTimeMillis();
    List<String> notes = new ArrayList<>();
    ReadBound place =
        AdminOptions.valid(
            () -> ReadBound.parse("--before", before, nowMs, ZoneId.systemDefault(), notes::add));
    TopicTrim.Bound bound = bound(place, nowMs);
    notes.forEach(call.terminal()::notice);
    List<Integer> indexes = indexes();
    AdminSession session = options.open(call);
    AdminOptions.require(
        bound != TopicTrim.Bound.OFFSET
            || !partitions.isEmpty()
            || session.kafka().topic(topic).partitions().size() == 1,
        "Each partition has its own offsets. Choose some with --partition, or give --partition all"
            + (place.value() < LIKELY_TIME
                ? ""
                : ". For a time, put @ before the milliseconds since 1970"));
    TopicTrim trim =
        TopicTrim.plan(session.kafka(), TopicGuard.REMOTE, topic, indexes, bound, place.value());
    var table = new TextTable("PARTITION", "START", "NEW-START", "END", "DELETED");
    for (TopicTrim.Cut cut : trim.cuts()) {
      table.add(
          cut.partition(), cut.startOffset(), cut.newStartOffset(), cut.endOffset(), cut.records());
    }
    session.preview(table);
    String what =
        NumberAndTimeFormatter.count(trim.records(), "record")
            + (bound == TopicTrim.Bound.TIME
                ? " from before " + Instant.ofEpochMilli(place.value())
                : "")
            + " of topic "
            + topic;
    if (!dryRun && trim.records() > 0) {
      call.terminal()
          .notice(
              "This cannot be undone, and includes records that no consumer has read."
                  + TopicGuard.REMOTE.alsoLost(session.kafka(), topic));
      session.confirm(confirmation, "delete " + what);
      trim.apply(session.kafka());
    }
    session.print(
        new Result(session.cluster(), topic, !dryRun, trim.records(), trim.cuts()),
        () ->
            session.say(
                (dryRun ? "This would delete " : "Deleted ")
                    + what
                    + " on "
                    + session.cluster()
                    + "."));
    return session.finish();
  }

  private static TopicTrim.Bound bound(ReadBound place, long nowMs) {
    if (place.kind() == ReadBound.Kind.TIME) {
      AdminOptions.require(
          place.value() <= nowMs,
          "--before is in the future: "
              + Instant.ofEpochMilli(place.value())
              + ". A time without a zone is in UTC. To delete all records, give --before end");
      return TopicTrim.Bound.TIME;
    } else if (place.kind() == ReadBound.Kind.START) {
      throw new ConfigException("No record is before the start. To delete all, give --before end");
    }
    return place.kind() == ReadBound.Kind.END ? TopicTrim.Bound.END : TopicTrim.Bound.OFFSET;
  }

  private List<Integer> indexes() {
    if (partitions.equals(List.of("all"))) {
      return List.of();
    }
    List<String> all =
        partitions.stream()
            .flatMap(list -> Stream.of(list.split(",", -1)))
            .map(String::strip)
            .toList();
    AdminOptions.require(
        all.stream().allMatch(index -> index.matches("\\d{1,9}")),
        "--partition takes numbers such as 0,2, or all");
    return all.stream().map(Integer::valueOf).toList();
  }
}
