package io.castellan.server.copy.mirror;

import static java.util.Objects.requireNonNull;

import io.castellan.server.copy.BatchSource;
import io.castellan.server.copy.ClusterLogs;
import io.castellan.server.copy.CopyReport;
import io.castellan.server.copy.PartitionFailures;
import io.castellan.server.copy.core.Chunk;
import io.castellan.server.copy.core.OffsetRange;
import io.castellan.server.copy.core.SourceLog;
import io.castellan.server.copy.core.TopicSpec;
import io.castellan.server.kafkaclient.PartitionId;
import io.castellan.server.kafkaclient.TopicCalls;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the topics that record an application's progress behind its output. It is the copier's
 * source, and shows those topics only as far as they have passed a {@link PositionGate}.
 */
final class PositionTopics implements BatchSource {
  private static final long IDLE_MS = 20;

  /** Each kind of topic waits for the earlier kinds. */
  enum Role {
    /**
     * A repartition topic is one too. Only its start is a position, which moves with the groups.
     */
    OUTPUT,
    CHANGELOG,
    /** Connect's source offsets, by their customary name, and the topics of {@code --positions}. */
    OFFSETS;

    static Role of(String name, Predicate<String> hasPositions) {
      if (hasPositions.test(name)) {
        return OFFSETS;
      }
      return name.endsWith("-changelog") ? CHANGELOG : OUTPUT;
    }
  }

  private record Limit(String origin, long offset) {}

  private final BatchSource source;
  private final Supplier<Map<String, TopicSpec>> followed;
  private final Predicate<String> hasPositions;
  private final Map<PartitionId, Limit> limits = new ConcurrentHashMap<>();

  PositionTopics(
      BatchSource source,
      Supplier<Map<String, TopicSpec>> followed,
      Predicate<String> hasPositions) {
    this.source = source;
    this.followed = followed;
    this.hasPositions = hasPositions;
  }

  @Override
  public Map<PartitionId, SourceLog> open(
      Map<PartitionId, Long> copyEnds, PartitionFailures failures) throws IOException {
    return source.open(copyEnds, failures);
  }

  @Override
  public Map<PartitionId, Chunk> read(
      Map<PartitionId, OffsetRange> wanted, PartitionFailures failures)
      throws IOException, InterruptedException {
    Map<PartitionId, OffsetRange> allowed = new HashMap<>();
    wanted.forEach((id, range) -> {
      if (roleOf(id.topic()) == Role.OUTPUT) {
        allowed.put(id, range);
      } else if (range.from() < limitOf(id)) {
        allowed.put(id, new OffsetRange(range.from(), limitOf(id)));
      }
    });
    if (allowed.isEmpty()) {
      TimeUnit.MILLISECONDS.sleep(IDLE_MS);
      return Map.of();
    }
    return source.read(allowed, failures);
  }

  private Role roleOf(String name) {
    return Role.of(name, hasPositions);
  }

  private long limitOf(PartitionId id) {
    Limit limit = limits.get(id);
    TopicSpec topic = followed.get().get(id.topic());
    return limit != null && topic != null && topic.hasOrigin(limit.origin) ? limit.offset : 0;
  }

  /** Returns the task that moves the limits of one kind of topic, on any one thread at a time. */
  PeriodicUpdate.Task gate(Role role, MirrorLogs logs, CopyReport report) {
    var gate =
        new PositionGate<Map<PartitionId, Limit>>(logs, name -> roleOf(name).compareTo(role) < 0);
    var overdue =
        new OverdueNotice(role == Role.CHANGELOG ? "Changelogs" : "Topics with offsets", report);
    return () -> {
      pass(gate);
      if (gate.isHolding()) {
        gate.refresh();
        overdue.check(gate);
      } else {
        overdue.reset();
        gate.begin(() -> advanced(role, logs));
        pass(gate);
      }
      return List.of();
    };
  }

  private void pass(PositionGate<Map<PartitionId, Limit>> gate) {
    var passed = gate.poll();
    if (passed != null) {
      limits.keySet().removeIf(id -> !followed.get().containsKey(id.topic()));
      limits.putAll(passed.positions());
    }
  }

  /**
   * Returns the last stable offsets that have moved, or null if none has. A later record may belong
   * to a transaction whose output is yet to be written.
   */
  private @Nullable Map<PartitionId, Limit> advanced(Role role, MirrorLogs mirror) {
    Map<String, TopicSpec> topics = new HashMap<>(followed.get());
    topics.keySet().removeIf(name -> roleOf(name) != role);
    if (topics.isEmpty()) {
      return null;
    }
    ClusterLogs logs = new ClusterLogs(mirror.source(), "source");
    PartitionFailures leftToCopier = (id, e) -> {};
    Map<PartitionId, Limit> moved = new HashMap<>();
    logs.offsets(
            logs.locate(TopicSpec.partitionsOf(topics), leftToCopier),
            TopicCalls.LATEST,
            true,
            leftToCopier)
        .forEach((id, stable) -> {
          if (stable != limitOf(id)) {
            moved.put(id, new Limit(requireNonNull(topics.get(id.topic())).origin(), stable));
          }
        });
    return moved.isEmpty() ? null : moved;
  }
}
