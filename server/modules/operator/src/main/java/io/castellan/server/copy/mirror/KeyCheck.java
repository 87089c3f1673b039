package io.castellan.server.copy.mirror;

import static io.castellan.server.text.NumberAndTimeFormatter.count;
import static java.util.Objects.requireNonNull;

import io.castellan.kafka.protocol.record.InvalidRecordException;
import io.castellan.server.copy.Acceptance;
import io.castellan.server.copy.ClusterLogs;
import io.castellan.server.copy.CopyReport;
import io.castellan.server.copy.PartitionFailures;
import io.castellan.server.copy.core.Difference;
import io.castellan.server.copy.core.Difference.Kind;
import io.castellan.server.copy.core.OffsetRange;
import io.castellan.server.copy.core.StaleKeys;
import io.castellan.server.copy.core.StaleKeys.PagedLog;
import io.castellan.server.copy.core.TopicSpec;
import io.castellan.server.kafkaclient.ClusterClient;
import io.castellan.server.kafkaclient.ClusterException;
import io.castellan.server.kafkaclient.PartitionId;
import io.castellan.server.kafkaclient.TopicCalls;
import io.castellan.server.net.BlockingTaskThreadPools;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/** Finds the compacted topics whose tombstones expired in the source before they were copied. */
final class KeyCheck {
  private static final int THREADS = 4;

  /** 24 MB for each thread. */
  private static final int MAX_KEYS = 2_000_000;

  private final ClusterLogs source;
  private final ClusterLogs target;

  KeyCheck(ClusterClient source, ClusterClient target) {
    this.source = new ClusterLogs(source, "source");
    this.target = new ClusterLogs(target, "target");
  }

  /** Takes the source's topics. One whose difference is accepted is not read. */
  List<Difference> run(Map<String, TopicSpec> topics, Acceptance acceptance, CopyReport report) {
    List<Difference> found = new ArrayList<>();
    Map<String, TopicSpec> compacted = new TreeMap<>();
    topics.forEach((name, topic) -> {
      Difference skipped = Kind.KEYS.of(name, "The keys of topic " + name + " were not compared.");
      if (hasPolicy(topic, "compact") && acceptance.accepts(skipped)) {
        found.add(skipped);
      } else if (hasPolicy(topic, "compact")) {
        compacted.put(name, topic);
      }
    });
    if (!compacted.isEmpty()) {
      report.line(
          "Reading "
              + count(compacted.size(), "compacted topic")
              + " in both clusters to compare the keys. --accept 'keys:*' skips this.");
      compareAll(compacted, found);
    }
    return found;
  }

  private void compareAll(Map<String, TopicSpec> topics, List<Difference> found) {
    PartitionFailures failures = (id, e) -> found.add(unread(id, e));
    Map<PartitionId, OffsetRange> copies = target.ranges(TopicSpec.partitionsOf(topics), failures);
    Map<PartitionId, Long> ends =
        source.offsets(source.locate(copies.keySet(), failures), TopicCalls.LATEST, true, failures);
    Executor threads = BlockingTaskThreadPools.pool("mirror-keys", THREADS);
    List<CompletableFuture<Optional<Difference>>> results = new ArrayList<>();
    new TreeMap<>(ends)
        .forEach((id, end) -> {
          boolean expires = hasPolicy(requireNonNull(topics.get(id.topic())), "delete");
          long copyEnd = requireNonNull(copies.get(id)).to();
          if (copyEnd > 0) {
            results.add(
                CompletableFuture.supplyAsync(() -> compare(id, copyEnd, end, expires), threads));
          }
        });
    results.forEach(result -> ClusterClient.await(result).ifPresent(found::add));
  }

  private Optional<Difference> compare(
      PartitionId id, long copyEnd, long sourceEnd, boolean expires) {
    try {
      long sourceStart = start(source, id);
      // Either cluster may keep expired records for longer.
      long copyStart = Math.max(start(target, id), expires ? sourceStart : 0);
      var copy = new PagedLog(new OffsetRange(copyStart, copyEnd), from -> target.page(id, from));
      var original =
          new PagedLog(new OffsetRange(sourceStart, sourceEnd), from -> source.page(id, from));
      String text =
          id
              + " keeps keys that the source has deleted, because the mirror was behind by more than delete.retention.ms. Delete the target's topic to copy it again.";
      return StaleKeys.exist(copy, original, MAX_KEYS)
          ? Optional.of(Kind.KEYS.of(id.topic(), text))
          : Optional.empty();
    } catch (ClusterException | InvalidRecordException e) {
      return Optional.of(unread(id, e));
    }
  }

  /** Asks just before the read, because retention goes on while other partitions are read. */
  private static long start(ClusterLogs logs, PartitionId id) {
    PartitionFailures thrown =
        (failed, e) -> {
          throw e;
        };
    return logs.offsets(List.of(id), TopicCalls.EARLIEST, false, thrown).getOrDefault(id, 0L);
  }

  private static Difference unread(PartitionId id, Exception cause) {
    return Kind.KEYS.of(id.topic(), "Cannot compare the keys of " + id + ". " + cause.getMessage());
  }

  private static boolean hasPolicy(TopicSpec topic, String policy) {
    return topic.config().getOrDefault("cleanup.policy", "").contains(policy);
  }
}
