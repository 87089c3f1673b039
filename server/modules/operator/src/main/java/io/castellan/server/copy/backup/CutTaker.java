package io.castellan.server.copy.backup;

import static java.util.Objects.requireNonNull;

import io.castellan.server.copy.CopyReport;
import io.castellan.server.copy.TopicChoice;
import io.castellan.server.copy.backup.BackupSource.Bound;
import io.castellan.server.copy.core.Difference;
import io.castellan.server.copy.core.Difference.Kind;
import io.castellan.server.copy.core.OffsetRange;
import io.castellan.server.kafkaclient.ClusterException;
import io.castellan.server.kafkaclient.PartitionId;
import io.castellan.server.lane.Clock;
import java.io.IOException;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Fixes where each partition starts and ends in a backup, before its records are read.
 *
 * <p><b>The rule:</b> whatever was written before a stored position was committed is in the backup.
 * A restored application may then repeat work, as after a crash, but skips none.
 *
 * <p>A cut reads causes before their effects:
 *
 * <ol>
 *   <li>The log start offsets. One that an application has raised is a position too.
 *   <li>The groups' offsets.
 *   <li>For each {@link Stage} in turn, the high watermarks. It then waits until every transaction
 *       below them has ended.
 * </ol>
 *
 * <p>Take a position that is in the cut, and a record that was acknowledged before that position
 * was committed. The position was committed when its step ended: a group's offset is not visible
 * earlier, and for a record the step has waited. So the record lies below the high watermark that
 * any later step reads. The last stable offset would not do, because another producer's open
 * transaction holds it back.
 *
 * <p>The ends within one stage are read in one round of requests, which is not atomic. So the rule
 * holds for a position in a topic only if its stage is earlier than that of the output.
 */
final class CutTaker {
  private static final long NOTICE_MS = 1_000;

  /** The order in which topics get their ends. */
  enum Stage {
    /** Topics in which applications keep their progress, such as Connect's source offsets. */
    POSITIONS,
    /** Compacted topics. A table of the ids that an application has seen is a position too. */
    STATE,
    RECORDS,
    /** Last, so that every record has its schema. */
    SCHEMAS
  }

  /** The partitions that are being cut. Their set shrinks when topics are deleted. */
  interface Partitions {
    Map<PartitionId, PartitionBackup> all();

    Stage stageOf(String topic);

    /** Drops those of the topics that have been deleted. */
    void dropDeleted(Set<String> topics);

    /** Drops a partition that gives no offsets. */
    void drop(PartitionId id, ClusterException cause);
  }

  private final BackupSource source;
  private final Partitions partitions;
  private final BackupPasses passes;
  private final BackupRun.Request request;
  private final Clock clock;
  private final CopyReport report;

  /** The offsets behind the transactions that did not end in time. */
  private final Map<PartitionId, OffsetRange> heldBack = new TreeMap<>();

  CutTaker(
      BackupSource source,
      Partitions partitions,
      BackupPasses passes,
      BackupRun.Request request,
      Clock clock,
      CopyReport report) {
    this.source = source;
    this.partitions = partitions;
    this.passes = passes;
    this.request = request;
    this.clock = clock;
    this.report = report;
  }

  /**
   * Takes a cut, which replaces any earlier one.
   *
   * <p>Kafka Streams deletes a repartition topic's records as soon as it has processed them, which
   * may be just after the commit that the cut waits for. So a fetch waits for those records all the
   * time, and gets them when the application does.
   */
  void take(Runnable onGroupsRead) throws IOException, InterruptedException {
    List<PartitionId> purged = select(TopicChoice::isRepartition);
    offsets(purged, Bound.LAST_STABLE).forEach((id, stable) -> partition(id).readTo(stable));
    passes.copy(purged);
    fixStarts(partitions.all().keySet());
    passes.beginFollowing(purged);
    source.readState();
    onGroupsRead.run();
    for (Stage stage : Stage.values()) {
      fixEnds(select(topic -> partitions.stageOf(topic) == stage));
    }
    passes.endFollowing();
  }

  /** Adds new partitions of the stage {@code RECORDS}, whose ends cannot be too late. */
  void extend(Collection<PartitionId> ids) throws IOException, InterruptedException {
    fixStarts(ids);
    fixEnds(ids);
    fixEnds(select(topic -> partitions.stageOf(topic) == Stage.SCHEMAS));
  }

  private List<PartitionId> select(Predicate<String> topics) {
    return partitions.all().keySet().stream().filter(id -> topics.test(id.topic())).toList();
  }

  private void fixStarts(Collection<PartitionId> ids) throws InterruptedException {
    offsets(ids, Bound.START).forEach((id, start) -> partition(id).startAt(start));
  }

  private void fixEnds(Collection<PartitionId> ids) throws IOException, InterruptedException {
    Map<PartitionId, Long> open = offsets(ids, Bound.HIGH_WATERMARK);
    open.forEach(passes::followTo);
    long beganAtMs = clock.monotonicMs();
    while (true) {
      long waitedMs = clock.monotonicMs() - beganAtMs;
      offsets(open.keySet(), Bound.LAST_STABLE)
          .forEach((id, stable) -> {
            if (settles(id, stable, requireNonNull(open.get(id)), waitedMs)) {
              open.remove(id);
            }
          });
      open.keySet().retainAll(partitions.all().keySet());
      if (open.isEmpty()) {
        return;
      } else if (waitedMs >= NOTICE_MS) {
        report.notice(
            "Waiting for the open transactions in topic "
                + Collections.min(open.keySet()).topic()
                + ".");
      }
      if (!passes.follow()) {
        source.pause();
      }
    }
  }

  /** Gives a partition its end, unless it is still worth waiting for a transaction. */
  private boolean settles(PartitionId id, long stable, long end, long waitedMs) {
    OffsetRange earlier = heldBack.get(id);
    if (stable >= end) {
      heldBack.remove(id);
    } else if (waitedMs >= request.transactionWaitMs()
        || (earlier != null && earlier.from() == stable)) {
      heldBack.put(id, new OffsetRange(stable, end));
    } else {
      return false;
    }
    partition(id).readTo(Math.min(stable, end));
    return true;
  }

  /** Asks all partitions again after a failure, so that their offsets are of about one instant. */
  private Map<PartitionId, Long> offsets(Collection<PartitionId> ids, Bound bound)
      throws InterruptedException {
    long deadlineMs = clock.monotonicMs() + request.patienceMs();
    while (true) {
      List<PartitionId> due = ids.stream().filter(partitions.all()::containsKey).toList();
      Map<PartitionId, ClusterException> failures = new TreeMap<>();
      Map<PartitionId, Long> offsets = new HashMap<>();
      try {
        offsets.putAll(due.isEmpty() ? Map.of() : source.offsets(due, bound, failures::put));
      } catch (ClusterException e) {
        due.forEach(id -> failures.put(id, e));
      }
      if (failures.isEmpty()) {
        return offsets;
      }
      partitions.dropDeleted(
          failures.keySet().stream().map(PartitionId::topic).collect(Collectors.toSet()));
      boolean isLate = clock.monotonicMs() >= deadlineMs;
      failures.forEach((id, failure) -> {
        if (isLate || !failure.error().isRetriable()) {
          partitions.drop(id, failure);
        }
      });
      if (failures.keySet().stream().anyMatch(partitions.all()::containsKey)) {
        source.pause();
      }
    }
  }

  private PartitionBackup partition(PartitionId id) {
    return requireNonNull(partitions.all().get(id));
  }

  /** Returns the partitions for which the last cut has not kept the rule. */
  List<Difference> differences() {
    return heldBack.entrySet().stream()
        .filter(each -> partitions.all().containsKey(each.getKey()))
        .map(each ->
            Kind.RECORDS.of(
                each.getKey().topic(),
                "An open transaction holds back offsets %d to %d of %s, so a restored application may skip them. Raise --wait, or see castellan transaction list."
                    .formatted(each.getValue().from(), each.getValue().to() - 1, each.getKey())))
        .toList();
  }
}
