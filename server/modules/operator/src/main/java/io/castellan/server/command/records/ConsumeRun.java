package io.castellan.server.command.records;

import io.castellan.kafka.protocol.record.Record;
import io.castellan.server.cli.Terminal;
import io.castellan.server.kafkaclient.PartitionId;
import io.castellan.server.ops.records.GroupBookmark;
import io.castellan.server.ops.records.GroupSession;
import io.castellan.server.ops.records.RangeReader;
import io.castellan.server.ops.records.ReadBound;
import io.castellan.server.ops.records.ReadRange;
import io.castellan.server.ops.records.TopicTracker;
import io.castellan.server.text.NumberAndTimeFormatter;
import java.io.IOException;
import java.io.OutputStream;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Reads and prints the records of {@code consume}: alone, from a group's offsets, or as a member.
 *
 * <p>Invariant: an offset is committed only after the output before it has been written.
 */
final class ConsumeRun {
  /** A member that joins a group may get its partitions only once the others have given them up. */
  private static final long HANDOVER_MS = 10_000;

  private final TopicTracker tracker;
  private final RecordSelector selector;
  private final OutputStream out;
  private final Terminal terminal;
  private long remaining;
  private boolean hinted;
  private boolean incomplete;

  /** The option that chooses a start, until the user has been told that a group overrides it. */
  private @Nullable String startOption;

  ConsumeRun(
      TopicTracker tracker,
      RecordSelector selector,
      OutputStream out,
      Terminal terminal,
      long count,
      @Nullable String startOption) {
    this.tracker = tracker;
    this.selector = selector;
    this.out = out;
    this.terminal = terminal;
    remaining = count;
    this.startOption = startOption;
  }

  /** Returns whether records were lost, or the last ones could not be committed. */
  boolean isIncomplete() {
    return incomplete;
  }

  void readAlone(ReadRange range, ReadBound start) throws IOException, InterruptedException {
    read(range, start::follows, null, () -> false);
  }

  void readFromOffsets(ReadRange range, String group) throws IOException, InterruptedException {
    var bookmark = new GroupBookmark(tracker, group, null);
    var starts = resume(bookmark, group, range.starts(), true);
    read(
        new ReadRange(starts, range.ends(), range.grows(), range.readCommitted()),
        record -> false,
        bookmark,
        () -> false);
  }

  void readAsMember(ReadRange range, String group, List<String> topics)
      throws IOException, InterruptedException {
    // The next owner of a partition must not choose another start.
    boolean commitsStarts = startOption != null;
    try (var session = new GroupSession(tracker, group, topics)) {
      GroupSession.Generation generation;
      GroupBookmark bookmark;
      do {
        generation = session.join();
        terminal.notice(
            "Group %s has given this member %s."
                .formatted(
                    group,
                    NumberAndTimeFormatter.count(generation.partitions().size(), "partition")));
        bookmark = new GroupBookmark(tracker, group, generation);
        var starts =
            resume(bookmark, group, range.startsOf(generation.partitions()), commitsStarts);
        read(
            new ReadRange(starts, range.ends(), false, range.readCommitted()),
            record -> false,
            bookmark,
            generation::isOver);
        if (starts.isEmpty()) {
          generation.awaitEnd(range.ends() == null ? Long.MAX_VALUE : HANDOVER_MS);
        }
      } while (generation.isOver() && remaining > 0 && !terminal.out().checkError());
      incomplete |= bookmark.wasRefused();
    }
  }

  private Map<PartitionId, Long> resume(
      GroupBookmark bookmark, String group, Map<PartitionId, Long> defaults, boolean commits)
      throws InterruptedException {
    Map<PartitionId, Long> starts = bookmark.resume(defaults, commits);
    if (startOption != null && bookmark.hasResumed()) {
      terminal.notice(
          "%s does not apply where group %s has an offset. To move the group, use castellan group seek."
              .formatted(startOption, group));
      startOption = null;
    }
    return starts;
  }

  private void read(
      ReadRange range,
      Predicate<Record> isEarly,
      @Nullable GroupBookmark bookmark,
      BooleanSupplier isRevoked)
      throws IOException, InterruptedException {
    var reader = new RangeReader(tracker, range);
    var sink =
        new RangeReader.Sink() {
          @Override
          public boolean accept(PartitionId id, Record record) throws IOException {
            if (!isEarly.test(record) && selector.offer(id, record)) {
              remaining--;
            }
            return remaining > 0 && !isRevoked.getAsBoolean();
          }

          @Override
          public boolean flush() throws IOException, InterruptedException {
            out.flush();
            if (terminal.out().checkError()) {
              return false;
            }
            if (bookmark != null && bookmark.isDue()) {
              bookmark.save(reader.positions());
            }
            String hint = hinted ? null : selector.hint();
            if (hint != null) {
              hinted = true;
              terminal.notice(hint);
            }
            return !isRevoked.getAsBoolean();
          }
        };
    InterruptedException signal = null;
    try {
      reader.read(sink);
    } catch (InterruptedException e) {
      signal = e;
    } finally {
      out.flush();
    }
    if (bookmark != null && !terminal.out().checkError()) {
      bookmark.save(reader.positions());
    }
    incomplete |= reader.hasLostRecords();
    if (signal != null) {
      throw signal;
    }
  }
}
