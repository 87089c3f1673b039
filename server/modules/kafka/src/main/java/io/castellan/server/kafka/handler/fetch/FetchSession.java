package io.castellan.server.kafka.handler.fetch;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.Fetch;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * An incremental fetch session: the partitions that one client keeps fetching without listing them
 * in every request (KIP-227). A thread must take exclusive access to the session before reading or
 * changing it. The fields that other threads read for eviction are volatile.
 *
 * <p>Partitions with nothing new are marked as idle ("parked") and skipped until they change, so
 * the cost of a fetch is proportional to what changed. Idle partitions are also read again
 * periodically.
 */
final class FetchSession {
  /** The epoch of a session's first incremental request. */
  static final int FIRST_EPOCH = 1;

  private static final long NEVER = Long.MIN_VALUE;

  /** Identifies a partition within a fetch session. */
  record Key(String topic, Uuid topicId, int partition) implements Comparable<Key> {
    // The generated equals and hashCode are slow until the JIT has optimized their method handles.
    @Override
    public boolean equals(@Nullable Object other) {
      return other instanceof Key key
          && partition == key.partition
          && topicId.equals(key.topicId)
          && topic.equals(key.topic);
    }

    @Override
    public int hashCode() {
      return 31 * (31 * topic.hashCode() + topicId.hashCode()) + partition;
    }

    /**
     * Orders keys, which keeps hash map lookups fast when a client picks topic names with colliding
     * hash codes.
     */
    @Override
    public int compareTo(Key other) {
      int order = Integer.compare(partition, other.partition);
      order = order != 0 ? order : topicId.compareTo(other.topicId);
      return order != 0 ? order : topic.compareTo(other.topic);
    }
  }

  private final int id;
  private final boolean follower;
  private final boolean usesTopicIds;
  private final long createdMs;
  private final AtomicBoolean claimed = new AtomicBoolean();
  private final Map<Key, FetchRequestPartition> partitions = new HashMap<>();

  /**
   * The partitions that the next fetch reads, in read order. Partitions that are skipped as idle
   * are not included.
   */
  private final LinkedHashSet<FetchRequestPartition> active = new LinkedHashSet<>();

  private final FetchSessionDirtyPartitions wakeups = new FetchSessionDirtyPartitions();
  private long lastWakeAllMs;

  /** When a consumer last removed a partition on which it has a backlog. */
  private long backlogRemovedMs = NEVER;

  private int epoch = FIRST_EPOCH;
  private volatile long lastUsedMs;
  private volatile int size;

  FetchSession(
      int id,
      boolean follower,
      boolean usesTopicIds,
      List<FetchRequestPartition> initialPartitions,
      long nowMs) {
    this.id = id;
    this.follower = follower;
    this.usesTopicIds = usesTopicIds;
    this.createdMs = nowMs;
    this.lastUsedMs = nowMs;
    this.lastWakeAllMs = nowMs;
    initialPartitions.forEach(partition -> {
      if (partitions.putIfAbsent(keyOf(partition), partition) == null) {
        add(partition);
      }
    });
    this.size = partitions.size();
  }

  int id() {
    return id;
  }

  boolean isFollower() {
    return follower;
  }

  /**
   * Returns true if the session's requests use topic ids, which must not change within a session.
   */
  boolean usesTopicIds() {
    return usesTopicIds;
  }

  long createdMs() {
    return createdMs;
  }

  long lastUsedMs() {
    return lastUsedMs;
  }

  /** Returns the number of partitions in the session. */
  int size() {
    return size;
  }

  /** Tries to take exclusive access to the session. Returns false if another thread holds it. */
  boolean claim() {
    return claimed.compareAndSet(false, true);
  }

  void release() {
    claimed.set(false);
  }

  /** Returns the session epoch that the next request must carry. */
  int epoch() {
    return epoch;
  }

  void advance(long nowMs) {
    lastUsedMs = nowMs;
    wakeups.onFetch(nowMs);
    epoch = nextEpoch(epoch);
  }

  static int nextEpoch(int epoch) {
    return epoch == Integer.MAX_VALUE ? FIRST_EPOCH : epoch + 1;
  }

  /** Applies the added, updated and forgotten partitions of an incremental fetch request. */
  void update(Fetch.Request request, long nowMs) {
    for (Fetch.Request.Topic topic : request.topics()) {
      for (Fetch.Request.Partition requested : topic.partitions()) {
        Key key = new Key(topic.topic(), topic.topicId(), requested.partition());
        FetchRequestPartition existing = partitions.get(key);
        if (existing == null) {
          FetchRequestPartition added =
              new FetchRequestPartition(topic.topic(), topic.topicId(), requested);
          partitions.put(key, added);
          add(added);
        } else {
          existing.updateRequest(requested);
          active.add(existing);
        }
      }
    }
    for (Fetch.Request.ForgottenTopic topic : request.forgottenTopicsData()) {
      for (int partition : topic.partitions()) {
        FetchRequestPartition forgotten =
            partitions.remove(new Key(topic.topic(), topic.topicId(), partition));
        if (forgotten != null) {
          active.remove(forgotten);
          forgotten.detachFromSession();
          if (!follower && forgotten.hasBacklog()) {
            backlogRemovedMs = nowMs;
          }
        }
      }
    }
    size = partitions.size();
  }

  /**
   * Returns how long the current request may wait for records, which can be less than it asks for.
   *
   * <p>The Java consumer of Kafka 3.9 removes a partition from its session while it has records of
   * that partition buffered, and it has one fetch in flight per broker. A fetch of the remaining,
   * idle partitions would hold up the backlog for all of {@code fetch.max.wait.ms} (KAFKA-17182).
   * The wait is therefore no longer than the time since the removal. It doubles with each empty
   * response, so a partition that was paused or revoked costs about ten of those.
   */
  int maxWaitMs(int requestedMs) {
    return backlogRemovedMs == NEVER
        ? requestedMs
        : (int) Math.min(requestedMs, Math.max(1, lastUsedMs - backlogRemovedMs));
  }

  private void add(FetchRequestPartition partition) {
    partition.attachToSession(wakeups);
    active.add(partition);
  }

  /**
   * Makes the next fetch read all partitions, including those skipped as idle. Takes effect at most
   * once per {@code intervalMs}.
   */
  void wakeAll(long nowMs, long intervalMs) {
    if (nowMs - lastWakeAllMs >= intervalMs) {
      lastWakeAllMs = nowMs;
      active.addAll(partitions.values());
    }
  }

  /**
   * Returns the partitions that the next fetch reads, in read order, leaving out those that are
   * skipped as idle.
   */
  List<FetchRequestPartition> activePartitions() {
    wakeups.drain(woken -> {
      if (partitions.get(keyOf(woken)) == woken) {
        active.add(woken);
      }
    });
    return new ArrayList<>(active);
  }

  /** Marks the partitions as idle, so that fetches skip them until they change. */
  void park(List<FetchRequestPartition> caughtUp) {
    caughtUp.forEach(active::remove);
  }

  FetchSessionDirtyPartitions wakeups() {
    return wakeups;
  }

  /**
   * Moves a partition that returned records to the end of the read order, so that other partitions
   * are not starved.
   */
  void moveToEnd(FetchRequestPartition partition) {
    if (active.remove(partition)) {
      active.add(partition);
    }
  }

  static Key keyOf(FetchRequestPartition partition) {
    return new Key(partition.topic(), partition.topicId(), partition.request().partition());
  }
}
