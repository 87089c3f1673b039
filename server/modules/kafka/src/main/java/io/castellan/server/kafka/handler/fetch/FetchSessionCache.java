package io.castellan.server.kafka.handler.fetch;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.Fetch;
import io.castellan.server.lane.Clock;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/**
 * The broker's fetch sessions (KIP-227), limited to {@code
 * max.incremental.fetch.session.cache.slots}. Thread-safe.
 *
 * <p>When the cache is full, the least recently used session is evicted if it has been idle for
 * over two minutes. Otherwise a new session can replace the evictable session with the lowest
 * priority, but only if the new session's priority is higher.
 *
 * <p>Follower sessions have priority over consumer sessions. Among sessions of one kind, those with
 * more partitions have priority.
 *
 * <p>A session becomes evictable two minutes after its creation. As an exception, a new follower
 * session can evict a consumer session of any age.
 */
public final class FetchSessionCache {
  /** The session id that means no session. */
  public static final int NO_SESSION = 0;

  /** The epoch of a full fetch request that asks for a new session. */
  static final int INITIAL_EPOCH = 0;

  /** The epoch of a full fetch request that does not want a session. */
  static final int FINAL_EPOCH = -1;

  /** The minimum age or idle time after which a fetch session may be evicted from the cache. */
  static final long MIN_EVICTION_AGE_MS = 120_000;

  /** Limit on the total partitions in all sessions. Each costs about 400 bytes of heap. */
  static final int MAX_PARTITIONS =
      (int) Math.min(1 << 20, Runtime.getRuntime().maxMemory() / 2048);

  /** Up to this many partitions, a pairwise duplicate check is cheaper than a hash map. */
  private static final int LINEAR_SCAN_MAX_PARTITIONS = 64;

  private static final int CONSUMER_REPLICA_ID = -1;

  /** The longest legal topic name. Longer names are never cached. */
  private static final int MAX_TOPIC_NAME_LENGTH = 249;

  /**
   * How long a consumer's idle partition goes unread. Only that read finds a revoked ACL, a new log
   * start offset or a better replica.
   */
  static final long MAX_CONSUMER_PARK_MS = 1000;

  private final int slots;
  private final Clock clock;
  private final long maxParkMs;
  private final ConcurrentHashMap<Integer, FetchSession> sessions = new ConcurrentHashMap<>();
  private final LongAdder evictions = new LongAdder();
  private final AtomicBoolean creating = new AtomicBoolean();

  /**
   * Creates an empty cache.
   *
   * @param slots the maximum number of sessions
   * @param maxParkMs the longest time for which a follower's session skips an idle partition; see
   *     {@link FetchContext#park}
   */
  public FetchSessionCache(int slots, Clock clock, long maxParkMs) {
    this.slots = slots;
    this.clock = clock;
    this.maxParkMs = maxParkMs;
  }

  /**
   * Returns the fetch context for a request, looking up and updating its session.
   *
   * @param usesTopicIds whether the request version identifies topics by id
   */
  public FetchContext newContext(Fetch.Request request, boolean usesTopicIds) {
    if (request.sessionEpoch() == INITIAL_EPOCH || request.sessionEpoch() == FINAL_EPOCH) {
      if (request.sessionId() != NO_SESSION) {
        remove(sessions.get(request.sessionId()));
      }
      return FetchContext.full(
          this, request, usesTopicIds, requestedPartitions(request), request.sessionEpoch());
    }
    FetchSession session = sessions.get(request.sessionId());
    if (session == null) {
      return FetchContext.failed(this, request, ErrorCode.FETCH_SESSION_ID_NOT_FOUND);
    }
    if (!session.claim()) {
      return FetchContext.failed(this, request, ErrorCode.INVALID_FETCH_SESSION_EPOCH);
    }
    try {
      return resume(session, request, usesTopicIds);
    } finally {
      session.release();
    }
  }

  private FetchContext resume(FetchSession session, Fetch.Request request, boolean usesTopicIds) {
    if (session.epoch() != request.sessionEpoch()) {
      return FetchContext.failed(this, request, ErrorCode.INVALID_FETCH_SESSION_EPOCH);
    }
    if (session.usesTopicIds() != usesTopicIds) {
      return FetchContext.failed(this, request, ErrorCode.FETCH_SESSION_TOPIC_ID_ERROR);
    }
    if (hasOversizedTopicName(request)) {
      remove(session);
      // FETCH_SESSION_ID_NOT_FOUND makes the client fall back to full fetch requests.
      return FetchContext.failed(this, request, ErrorCode.FETCH_SESSION_ID_NOT_FOUND);
    }
    int before = session.size();
    long nowMs = clock.monotonicMs();
    session.update(request, nowMs);
    if (session.size() > before && partitionCount() > MAX_PARTITIONS) {
      remove(session);
      return FetchContext.failed(this, request, ErrorCode.FETCH_SESSION_ID_NOT_FOUND);
    }
    if (session.size() == 0) {
      remove(session);
      return FetchContext.full(
          this, request, usesTopicIds, requestedPartitions(request), FINAL_EPOCH);
    }
    session.advance(nowMs);
    session.wakeAll(nowMs, session.isFollower() ? maxParkMs : MAX_CONSUMER_PARK_MS);
    return FetchContext.incremental(this, request, session);
  }

  private static List<FetchRequestPartition> requestedPartitions(Fetch.Request request) {
    List<FetchRequestPartition> partitions = new ArrayList<>();
    for (Fetch.Request.Topic topic : request.topics()) {
      for (Fetch.Request.Partition requested : topic.partitions()) {
        partitions.add(new FetchRequestPartition(topic.topic(), topic.topicId(), requested));
      }
    }
    return partitions.size() <= LINEAR_SCAN_MAX_PARTITIONS && !hasDuplicates(partitions)
        ? partitions
        : deduplicate(partitions);
  }

  private static boolean hasDuplicates(List<FetchRequestPartition> partitions) {
    for (int i = 1; i < partitions.size(); i++) {
      FetchRequestPartition partition = partitions.get(i);
      for (int j = 0; j < i; j++) {
        FetchRequestPartition earlier = partitions.get(j);
        if (partition.request().partition() == earlier.request().partition()
            && partition.topicId().equals(earlier.topicId())
            && partition.topic().equals(earlier.topic())) {
          return true;
        }
      }
    }
    return false;
  }

  /**
   * Removes duplicate partitions from a fetch request as Apache Kafka does: a partition keeps the
   * list position of its first entry and the values of its last entry.
   */
  private static List<FetchRequestPartition> deduplicate(List<FetchRequestPartition> partitions) {
    Map<FetchSession.Key, FetchRequestPartition> last = new LinkedHashMap<>(2 * partitions.size());
    partitions.forEach(partition -> last.put(FetchSession.keyOf(partition), partition));
    return last.size() == partitions.size() ? partitions : new ArrayList<>(last.values());
  }

  static boolean isFollower(Fetch.Request request) {
    return request.replicaId() > CONSUMER_REPLICA_ID
        || request.replicaState().replicaId() > CONSUMER_REPLICA_ID;
  }

  /**
   * Creates a session if the cache has or can make space for it.
   *
   * @return the session id, or {@link #NO_SESSION}
   */
  int create(boolean follower, boolean usesTopicIds, List<FetchRequestPartition> partitions) {
    if (slots == 0
        || partitions.isEmpty()
        || partitions.stream()
            .anyMatch(partition -> partition.topic().length() > MAX_TOPIC_NAME_LENGTH)) {
      return NO_SESSION;
    }
    if (!creating.compareAndSet(false, true)) {
      // Another thread is creating a fetch session, so serve this request without one. The client
      // will ask for a session again in its next request.
      return NO_SESSION;
    }
    try {
      long nowMs = clock.monotonicMs();

      int id = freeId();
      if (!makeSpace(follower, partitions.size(), id, nowMs)) {
        return NO_SESSION;
      }
      sessions.put(id, new FetchSession(id, follower, usesTopicIds, partitions, nowMs));
      return id;
    } finally {
      creating.set(false);
    }
  }

  /**
   * Returns true if the request has a topic name longer than the legal maximum. Caching such a name
   * would exceed the memory budgeted per session partition.
   */
  private static boolean hasOversizedTopicName(Fetch.Request request) {
    for (Fetch.Request.Topic topic : request.topics()) {
      if (topic.topic().length() > MAX_TOPIC_NAME_LENGTH) {
        return true;
      }
    }
    return false;
  }

  private boolean remove(@Nullable FetchSession session) {
    if (session == null) {
      return false;
    }
    session.wakeups().close();
    return sessions.remove(session.id(), session);
  }

  private int freeId() {
    int id;
    do {
      id = ThreadLocalRandom.current().nextInt(1, Integer.MAX_VALUE);
    } while (sessions.containsKey(id));
    return id;
  }

  private boolean makeSpace(boolean follower, int size, int id, long nowMs) {
    if (partitionCount() + size > MAX_PARTITIONS) {
      // Evict idle sessions, so that abandoned ones do not count against the limit on cached
      // partitions forever.
      sessions.values().stream()
          .filter(session -> nowMs - session.lastUsedMs() > MIN_EVICTION_AGE_MS)
          .forEach(this::evict);
      if (partitionCount() + size > MAX_PARTITIONS) {
        return false;
      }
    }
    if (sessions.size() < slots) {
      return true;
    }
    FetchSession victim = findEvictionCandidate(follower, size, id, nowMs);
    return evict(victim);
  }

  private boolean evict(@Nullable FetchSession session) {
    boolean removed = remove(session);
    evictions.add(removed ? 1 : 0);
    return removed;
  }

  /** Returns the number of sessions that had to make room for another. */
  long evictions() {
    return evictions.sum();
  }

  private @Nullable FetchSession findEvictionCandidate(
      boolean follower, int size, int id, long nowMs) {
    FetchSession oldest = null;
    FetchSession lowestPriority = null;
    for (FetchSession session : sessions.values()) {
      if (oldest == null || session.lastUsedMs() < oldest.lastUsedMs()) {
        oldest = session;
      }
      boolean evictable =
          nowMs - session.createdMs() > MIN_EVICTION_AGE_MS || (follower && !session.isFollower());
      if (evictable && (lowestPriority == null || compare(session, lowestPriority) < 0)) {
        lowestPriority = session;
      }
    }
    if (oldest != null && nowMs - oldest.lastUsedMs() > MIN_EVICTION_AGE_MS) {
      return oldest;
    }
    boolean newSessionHasPriority =
        lowestPriority != null
            && compare(
                    follower,
                    size,
                    id,
                    lowestPriority.isFollower(),
                    lowestPriority.size(),
                    lowestPriority.id())
                >= 0;
    return newSessionHasPriority ? lowestPriority : null;
  }

  private static int compare(FetchSession a, FetchSession b) {
    return compare(a.isFollower(), a.size(), a.id(), b.isFollower(), b.size(), b.id());
  }

  private static int compare(
      boolean followerA, int sizeA, int idA, boolean followerB, int sizeB, int idB) {
    if (followerA != followerB) {
      return followerA ? 1 : -1;
    }
    return sizeA != sizeB ? Integer.compare(sizeA, sizeB) : Integer.compare(idA, idB);
  }

  /** Returns the number of cached sessions. */
  public int count() {
    return sessions.size();
  }

  /** Returns the total number of partitions in all sessions. */
  public int partitionCount() {
    int count = 0;
    for (FetchSession session : sessions.values()) {
      count += session.size();
    }
    return count;
  }
}
