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
 * The partitions that one client goes on fetching, so that it need not name them each time
 * (KIP-227). Whoever reads or changes it must have claimed it; what other threads look at for
 * eviction is volatile.
 *
 * <p>Partitions that have nothing new for a follower rest: they are not looked at until they are
 * woken, so that a fetch costs as much as has changed. Now and then all are looked at.
 */
final class FetchSession {
  /** The number of a session's first incremental request. */
  static final int FIRST_EPOCH = 1;

  /** A partition's name within a session. */
  record Key(String topic, Uuid topicId, int partition) implements Comparable<Key> {
    /** Keeps a hash table fast when a client chooses topics whose hash codes collide. */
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

  /** Those that are looked at, in the order in which they get their turn. */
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

  /** Whether its requests name topics by id: that may not change within a session. */
  boolean byId() {
    return byId;
  }

  long createdMs() {
    return createdMs;
  }

  long usedMs() {
    return usedMs;
  }

  /** How many partitions it has. */
  int size() {
    return size;
  }

  /** Takes the session for a moment; false if somebody else has it. */
  boolean claim() {
    return claimed.compareAndSet(false, true);
  }

  void unclaim() {
    claimed.set(false);
  }

  /** The number that the next request must have. */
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

  /** Takes over what a request adds, changes and forgets. */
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

  /** Wakes all, if it was long ago that all were looked at. */
  void wakeAll(long nowMs, long afterMs) {
    if (nowMs - allSeenMs >= afterMs) {
      allSeenMs = nowMs;
      awake.addAll(targets.values());
    }
  }

  /** The partitions that do not rest, in the order in which they get their turn. */
  List<FetchTarget> targets() {
    news.take(
        woken -> {
          if (targets.get(keyOf(woken)) == woken) {
            awake.add(woken);
          }
        });
    return new ArrayList<>(awake);
  }

  /** They are not looked at until they are woken. */
  void rest(List<FetchTarget> settled) {
    settled.forEach(awake::remove);
  }

  TargetNews news() {
    return news;
  }

  /**
   * Moves a partition to the end of the order: it was given records, so that others come first the
   * next time.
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
