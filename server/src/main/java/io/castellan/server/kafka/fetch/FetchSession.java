package io.castellan.server.kafka.fetch;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.Fetch;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * An incremental fetch session: the partitions that one client keeps fetching without listing them
 * in every request (KIP-227). A thread must claim the session before reading or changing it; the
 * fields that other threads read for eviction are volatile.
 *
 * <p>Partitions with nothing new for a follower are parked and skipped until they are woken, so the
 * cost of a fetch is proportional to what changed. All partitions are woken periodically.
 */
final class FetchSession {
  /** The epoch of a session's first incremental request. */
  static final int FIRST_EPOCH = 1;

  /** Identifies a partition within a session. */
  record Key(String topic, Uuid topicId, int partition) implements Comparable<Key> {
    /** Keeps hash map lookups fast when a client picks topic names with colliding hash codes. */
    @Override
    public int compareTo(Key other) {
      int order = Integer.compare(partition, other.partition);
      order = order != 0 ? order : topicId.compareTo(other.topicId);
      return order != 0 ? order : topic.compareTo(other.topic);
    }
  }

  private final int id;
  private final boolean follower;
  private final boolean byId;
  private final long createdMs;
  private final AtomicBoolean claimed = new AtomicBoolean();
  private final Map<Key, FetchTarget> targets = new HashMap<>();

  /** The partitions that are not parked, in read order. */
  private final LinkedHashSet<FetchTarget> awake = new LinkedHashSet<>();

  private final TargetNews news = new TargetNews();
  private long allSeenMs;
  private int epoch = FIRST_EPOCH;
  private volatile long usedMs;
  private volatile int size;

  FetchSession(int id, boolean follower, boolean byId, List<FetchTarget> first, long nowMs) {
    this.id = id;
    this.follower = follower;
    this.byId = byId;
    this.createdMs = nowMs;
    this.usedMs = nowMs;
    this.allSeenMs = nowMs;
    first.forEach(
        target -> {
          if (targets.putIfAbsent(keyOf(target), target) == null) {
            add(target);
          }
        });
    this.size = targets.size();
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
  boolean byId() {
    return byId;
  }

  long createdMs() {
    return createdMs;
  }

  long usedMs() {
    return usedMs;
  }

  /** Returns the number of partitions in the session. */
  int size() {
    return size;
  }

  /** Tries to take exclusive access to the session. Returns false if another thread holds it. */
  boolean claim() {
    return claimed.compareAndSet(false, true);
  }

  void unclaim() {
    claimed.set(false);
  }

  /** Returns the session epoch that the next request must carry. */
  int epoch() {
    return epoch;
  }

  void advance(long nowMs) {
    usedMs = nowMs;
    news.onFetch(nowMs);
    epoch = after(epoch);
  }

  static int after(int epoch) {
    return epoch == Integer.MAX_VALUE ? FIRST_EPOCH : epoch + 1;
  }

  /** Applies the added, updated and forgotten partitions of an incremental fetch request. */
  void update(Fetch.Request request) {
    for (Fetch.Request.Topic topic : request.topics()) {
      for (Fetch.Request.Partition wanted : topic.partitions()) {
        Key key = new Key(topic.topic(), topic.topicId(), wanted.partition());
        FetchTarget known = targets.get(key);
        if (known == null) {
          FetchTarget added = new FetchTarget(topic.topic(), topic.topicId(), wanted);
          targets.put(key, added);
          add(added);
        } else {
          known.want(wanted);
          awake.add(known);
        }
      }
    }
    for (Fetch.Request.ForgottenTopic topic : request.forgottenTopicsData()) {
      for (int partition : topic.partitions()) {
        FetchTarget forgotten = targets.remove(new Key(topic.topic(), topic.topicId(), partition));
        if (forgotten != null) {
          awake.remove(forgotten);
          forgotten.forget();
        }
      }
    }
    size = targets.size();
  }

  private void add(FetchTarget target) {
    target.belongTo(news);
    awake.add(target);
  }

  /**
   * Wakes all parked partitions if {@code intervalMs} has passed since they were last all woken.
   */
  void wakeAll(long nowMs, long afterMs) {
    if (nowMs - allSeenMs >= afterMs) {
      allSeenMs = nowMs;
      awake.addAll(targets.values());
    }
  }

  /** Returns the partitions that are not parked, in read order. */
  List<FetchTarget> targets() {
    news.take(
        woken -> {
          if (targets.get(keyOf(woken)) == woken) {
            awake.add(woken);
          }
        });
    return new ArrayList<>(awake);
  }

  /** Parks the partitions, so that fetches skip them until they are woken. */
  void rest(List<FetchTarget> settled) {
    settled.forEach(awake::remove);
  }

  TargetNews news() {
    return news;
  }

  /**
   * Moves a partition that returned records to the end of the read order, so that other partitions
   * are not starved.
   */
  void toTheEnd(FetchTarget target) {
    if (awake.remove(target)) {
      awake.add(target);
    }
  }

  static Key keyOf(FetchTarget target) {
    return new Key(target.topic(), target.topicId(), target.wanted().partition());
  }
}
