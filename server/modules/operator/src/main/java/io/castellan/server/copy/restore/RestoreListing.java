package io.castellan.server.copy.restore;

import static io.castellan.server.text.NumberAndTimeFormatter.bytes;
import static io.castellan.server.text.NumberAndTimeFormatter.count;
import static io.castellan.server.text.NumberAndTimeFormatter.time;

import io.castellan.server.copy.CopyReport;
import io.castellan.server.copy.GroupOffsetCopier.Commit;
import io.castellan.server.copy.TopicPhrases;
import io.castellan.server.copy.core.OffsetRange;
import io.castellan.server.copy.core.TopicSpec;
import io.castellan.server.kafkaclient.PartitionId;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/** Prints what a dry run would restore. */
final class RestoreListing {
  private final RestorePlan plan;
  private final CopyReport report;

  RestoreListing(RestorePlan plan, CopyReport report) {
    this.plan = plan;
    this.report = report;
  }

  /** Prints a line for each topic and each group. */
  void printSummary() {
    plan.topics.forEach((name, topic) -> {
      List<RecordSelection.Part> parts =
          TopicSpec.partitionsOf(Map.of(name, topic)).stream().map(plan::part).toList();
      long offsets = parts.stream().mapToLong(part -> length(part.range())).sum();
      long cut = parts.stream().filter(RecordSelection.Part::isCut).count();
      report.line(
          "Topic %s: %s, %s%s%s"
              .formatted(
                  name,
                  count(parts.size(), "partition"),
                  offsets == 0
                      ? "no records"
                      : count(offsets, "offset")
                          + ", "
                          + bytes(parts.stream().mapToLong(RecordSelection.Part::size).sum()),
                  upTo(parts),
                  cut == 0 ? "" : ", cut in " + count(cut, "partition")));
    });
    plan.groups()
        .offsets()
        .forEach((group, commits) ->
            report.line(
                "Group %s: %s of %s, with a lag of %d"
                    .formatted(
                        group,
                        count(commits.size(), "partition"),
                        TopicPhrases.of(commits.stream().map(Commit::topic).distinct().toList()),
                        commits.stream().mapToLong(this::lag).sum())));
  }

  private static long length(OffsetRange range) {
    return Math.max(0, range.to() - range.from());
  }

  private long lag(Commit commit) {
    OffsetRange range = plan.part(commit.id()).range();
    return length(new OffsetRange(Math.max(range.from(), commit.offset()), range.to()));
  }

  /** Prints each partition, and each of the groups' offsets. */
  void printAll() {
    for (PartitionId id : TopicSpec.partitionsOf(plan.topics)) {
      RecordSelection.Part part = plan.part(id);
      OffsetRange range = part.range();
      report.line(
          "Partition "
              + id
              + ": "
              + (range.from() == range.to()
                  ? "no records"
                  : "offsets %d to %d, %s"
                      .formatted(range.from(), range.to() - 1, bytes(part.size())))
              + upTo(List.of(part))
              + (part.isCut() ? ", cut before offset " + range.to() : ""));
    }
    plan.groups()
        .offsets()
        .forEach((group, commits) ->
            report.line(
                commits.stream()
                    .sorted(Comparator.comparing(Commit::id))
                    .map(commit -> commit.id() + " at " + commit.offset())
                    .collect(Collectors.joining(", ", "Group " + group + ": ", ""))));
  }

  /** Only a transaction's marker, or a record from a wrong clock, can be later than that time. */
  private String upTo(List<RecordSelection.Part> parts) {
    long newestMs =
        parts.stream().mapToLong(RecordSelection.Part::newestTimestamp).max().orElse(-1);
    return newestMs < 0 ? "" : ", up to " + time(Math.min(newestMs, plan.point.untilMs()));
  }
}
