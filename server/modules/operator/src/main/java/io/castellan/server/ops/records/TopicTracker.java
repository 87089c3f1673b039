package io.castellan.server.ops.records;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.Metadata;
import io.castellan.server.config.RetryBackoff;
import io.castellan.server.failure.OperationException;
import io.castellan.server.kafkaclient.ClusterClient;
import io.castellan.server.kafkaclient.ClusterException;
import io.castellan.server.kafkaclient.PartitionId;
import io.castellan.server.kafkaclient.PartitionLeaders;
import io.castellan.server.kafkaclient.PartitionLeaders.Leader;
import io.castellan.server.kafkaclient.TopicCalls;
import io.castellan.server.lane.Clock;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Follows the topics that a reader or a writer uses: it keeps their leaders current, notices a
 * deletion, and decides how long to wait out a failure. Not thread-safe.
 */
public final class TopicTracker {
  static final RetryBackoff BACKOFF = new RetryBackoff(20, 1_000);

  /** A failure that lasts this long is announced, so that the command does not seem to hang. */
  private static final long NOTICE_MS = 5_000;

  /** A broker may not yet know a topic that was just created. */
  private static final long CREATION_MS = 500;

  /** Nor may one that has just started, so only a longer absence is taken for a deletion. */
  private static final long DELETION_MS = 5_000;

  private static final long MAX_AGE_MS = 10_000;

  private final ClusterClient cluster;
  private final Set<String> topics;
  private final long timeoutMs;
  private final Consumer<String> notices;
  private final PartitionLeaders leaders;
  private final Map<String, Long> missingSinceMs = new HashMap<>();
  private long refreshedMs;
  private long noticedMs = Long.MIN_VALUE;

  /**
   * Looks up topics, and fails without retries if the cluster cannot be reached.
   *
   * @param timeoutMs how long later failures are retried
   */
  public TopicTracker(
      ClusterClient cluster, Collection<String> topics, long timeoutMs, Consumer<String> notices)
      throws InterruptedException {
    this.cluster = cluster;
    this.leaders = PartitionLeaders.checkingEpochs(cluster);
    this.topics = Set.copyOf(topics);
    this.timeoutMs = timeoutMs;
    this.notices = notices;
    update(cluster.metadata(this.topics));
    for (String topic : topics) {
      var first = new PartitionId(topic, 0);
      retrying(() -> {
        if (!partitions().contains(first)) {
          refresh();
        }
        if (!partitions().contains(first)) {
          throw noLeader(first);
        }
        return first;
      });
    }
  }

  /** Returns all partitions of the topics. Their number only grows. */
  public Set<PartitionId> partitions() {
    return leaders.partitions();
  }

  /** Fails unless a partition exists. */
  public PartitionId require(String topic, int partition) {
    var id = new PartitionId(topic, partition);
    if (!partitions().contains(id)) {
      long count = partitions().stream().filter(each -> each.topic().equals(topic)).count();
      throw OperationException.notFound(
          "Topic "
              + topic
              + " has no partition "
              + partition
              + ". Its last is "
              + (count - 1)
              + ".");
    }
    return id;
  }

  ClusterClient cluster() {
    return cluster;
  }

  long timeoutMs() {
    return timeoutMs;
  }

  Leader leader(PartitionId id) {
    return leaders.get(id);
  }

  boolean isOld() {
    return Clock.SYSTEM.monotonicMs() - refreshedMs > MAX_AGE_MS;
  }

  /** Looks the leaders up again, or keeps the old ones if no broker responds. */
  void refresh() {
    try {
      update(cluster.metadata(topics));
    } catch (ClusterException e) {
      refreshedMs = Clock.SYSTEM.monotonicMs();
      missingSinceMs.clear();
      if (!e.error().isRetriable()) {
        throw e;
      }
    }
  }

  private void update(Metadata.Response metadata) {
    refreshedMs = Clock.SYSTEM.monotonicMs();
    for (var topic : metadata.topics()) {
      String name = String.valueOf(topic.name());
      var first = new PartitionId(name, 0);
      boolean isKnown = partitions().contains(first);
      ErrorCode error = ErrorCode.forCode(topic.errorCode());
      if (error == ErrorCode.UNKNOWN_TOPIC_OR_PARTITION) {
        long missingMs = refreshedMs - missingSinceMs.computeIfAbsent(name, key -> refreshedMs);
        if (missingMs > (isKnown ? DELETION_MS : CREATION_MS)) {
          throw OperationException.notFound(
              "Topic "
                  + name
                  + (isKnown
                      ? " was deleted."
                      : " does not exist. Create it with castellan topic create."));
        }
        continue;
      }
      missingSinceMs.remove(name);
      if (!error.isRetriable()) {
        ClusterException.check(topic.errorCode(), null, "describe topic " + name);
      }
      Uuid id = topic.topicId();
      Uuid knownId = leaders.get(first).topicId();
      if (!knownId.isZero() && !id.isZero() && !id.equals(knownId)) {
        throw OperationException.conflict("Topic " + name + " was deleted and created again.");
      }
      leaders.update(topic);
    }
  }

  /**
   * Returns each partition's offset for a time or a constant of {@link TopicCalls}, or -1 if no
   * record is that late.
   */
  Map<PartitionId, Long> offsets(Collection<PartitionId> ids, long timestamp, boolean readCommitted)
      throws InterruptedException {
    Map<PartitionId, Long> offsets = new HashMap<>();
    return retrying(() -> {
      Map<PartitionId, Long> asked = PartitionLeaders.at(ids, timestamp);
      asked.keySet().removeAll(offsets.keySet());
      for (PartitionId id : asked.keySet()) {
        if (!leader(id).exists()) {
          throw noLeader(id);
        }
      }
      leaders
          .find(
              asked,
              readCommitted,
              (led, failure) -> {
                throw failure;
              })
          .forEach((id, found) -> {
            ClusterException.check(found.error().code(), null, "find the offsets of " + id);
            offsets.put(id, found.offset());
          });
      return offsets;
    });
  }

  /** Repeats an idempotent operation, with new metadata, until it succeeds or the time is up. */
  <T> T retrying(Supplier<T> operation) throws InterruptedException {
    long startMs = Clock.SYSTEM.monotonicMs();
    for (int failures = 1; ; failures++) {
      try {
        return operation.get();
      } catch (ClusterException e) {
        if (!e.error().isRetriable() || Clock.SYSTEM.monotonicMs() - startMs > timeoutMs) {
          throw e;
        }
        announce(e, startMs);
      }
      TimeUnit.MILLISECONDS.sleep(BACKOFF.delayMs(failures));
      refresh();
    }
  }

  /** Tells the user, once for each outage, of a failure that is being retried. */
  void announce(ClusterException failure, long sinceMs) {
    long nowMs = Clock.SYSTEM.monotonicMs();
    if (nowMs - sinceMs > NOTICE_MS && sinceMs > noticedMs) {
      noticedMs = nowMs;
      notice(failure.getMessage() + " Trying again.");
    }
  }

  void notice(String text) {
    notices.accept(text);
  }

  static ClusterException noLeader(PartitionId id) {
    return new ClusterException(
        ErrorCode.LEADER_NOT_AVAILABLE, "Partition " + id + " has no leader.");
  }
}
