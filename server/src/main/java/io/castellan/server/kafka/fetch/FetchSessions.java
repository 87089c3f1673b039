package io.castellan.server.kafka.fetch;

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
import org.jspecify.annotations.Nullable;

/**
 * The broker's fetch sessions (KIP-227), limited to {@code
 * max.incremental.fetch.session.cache.slots}. Thread-safe.
 *
 * <p>When the cache is full, the least recently used session is evicted if it has been idle for
 * over two minutes. Otherwise the lowest-priority evictable session is evicted if the new session
 * has a higher priority: followers rank above consumers, then more partitions above fewer. A
 * session is evictable after two minutes, or at once if it is a consumer's and the new session is a
 * follower's.
 */
public final class FetchSessions {
  /** The session id that means no session. */
  public static final int NO_SESSION = 0;

  /** The epoch of a full fetch request that asks for a new session. */
  static final int FULL = 0;

  /** The epoch of a full fetch request that does not want a session. */
  static final int SESSIONLESS = -1;

  /** The age, or idle time, after which a session may be evicted. */
  static final long EVICTABLE_MS = 120_000;

  /** Limit on the total partitions in all sessions. Each costs about 250 bytes of heap. */
  static final int MAX_PARTITIONS =
      (int) Math.min(1 << 20, Runtime.getRuntime().maxMemory() / 2048);

  /** Up to this many partitions, a pairwise duplicate check is cheaper than a hash map. */
  private static final int FEW_PARTITIONS = 64;

  private static final int CONSUMER = -1;

  /** The longest legal topic name. Longer names are never cached. */
  private static final int LONGEST_NAME = 249;

  private final int slots;
  private final Clock clock;
  private final long mostRestMs;
  private final ConcurrentHashMap<Integer, FetchSession> sessions = new ConcurrentHashMap<>();
  private final AtomicBoolean making = new AtomicBoolean();

  /**
   * Creates an empty cache.
   *
   * @param slots the maximum number of sessions
   * @param maxParkMs the longest time that a partition stays parked; see {@link FetchScope#rest}
   */
  public FetchSessions(int slots, Clock clock, long mostRestMs) {
    this.slots = slots;
    this.clock = clock;
    this.mostRestMs = mostRestMs;
  }

  /**
   * Returns the fetch context for a request, looking up and updating its session.
   *
   * @param usesTopicIds whether the request version identifies topics by id
   */
  public FetchScope open(Fetch.Request request, boolean byId) {
    if (request.sessionEpoch() == FULL || request.sessionEpoch() == SESSIONLESS) {
      if (request.sessionId() != NO_SESSION) {
        sessions.remove(request.sessionId());
      }
      return new FetchScope(
          this, ErrorCode.NONE, null, request, byId, targets(request), request.sessionEpoch());
    }
    FetchSession session = sessions.get(request.sessionId());
    if (session == null) {
      return failed(ErrorCode.FETCH_SESSION_ID_NOT_FOUND, request);
    }
    if (!session.claim()) {
      return failed(ErrorCode.INVALID_FETCH_SESSION_EPOCH, request);
    }
    try {
      return resume(session, request, byId);
    } finally {
      session.unclaim();
    }
  }

  private FetchScope resume(FetchSession session, Fetch.Request request, boolean byId) {
    if (session.epoch() != request.sessionEpoch()) {
      return failed(ErrorCode.INVALID_FETCH_SESSION_EPOCH, request);
    }
    if (session.byId() != byId) {
      return failed(ErrorCode.FETCH_SESSION_TOPIC_ID_ERROR, request);
    }
    if (hasImpossibleNames(request)) {
      sessions.remove(session.id(), session);
      // the client falls back to full fetch requests
      return failed(ErrorCode.FETCH_SESSION_ID_NOT_FOUND, request);
    }
    int before = session.size();
    session.update(request);
    if (session.size() > before && partitionCount() > MAX_PARTITIONS) {
      sessions.remove(session.id(), session);
      return failed(ErrorCode.FETCH_SESSION_ID_NOT_FOUND, request);
    }
    if (session.size() == 0) {
      sessions.remove(session.id(), session);
      return new FetchScope(
          this, ErrorCode.NONE, null, request, byId, targets(request), SESSIONLESS);
    }
    long nowMs = clock.monotonicMs();
    session.advance(nowMs);
    session.wakeAll(nowMs, mostRestMs);
    return new FetchScope(
        this, ErrorCode.NONE, session, request, byId, session.targets(), session.epoch());
  }

  private FetchScope failed(ErrorCode error, Fetch.Request request) {
    return new FetchScope(this, error, null, request, false, List.of(), SESSIONLESS);
  }

  private static List<FetchTarget> targets(Fetch.Request request) {
    List<FetchTarget> targets = new ArrayList<>();
    for (Fetch.Request.Topic topic : request.topics()) {
      for (Fetch.Request.Partition wanted : topic.partitions()) {
        targets.add(new FetchTarget(topic.topic(), topic.topicId(), wanted));
      }
    }
    return targets.size() <= FEW_PARTITIONS && !hasRepeats(targets) ? targets : merged(targets);
  }

  private static boolean hasRepeats(List<FetchTarget> targets) {
    for (int i = 1; i < targets.size(); i++) {
      FetchTarget one = targets.get(i);
      for (int j = 0; j < i; j++) {
        FetchTarget other = targets.get(j);
        if (one.wanted().partition() == other.wanted().partition()
            && one.topicId().equals(other.topicId())
            && one.topic().equals(other.topic())) {
          return true;
        }
      }
    }
    return false;
  }

  /**
   * Removes duplicate partitions as Apache Kafka does: the last entry wins and takes the position
   * of the first.
   */
  private static List<FetchTarget> merged(List<FetchTarget> targets) {
    Map<FetchSession.Key, FetchTarget> last = new LinkedHashMap<>(2 * targets.size());
    targets.forEach(target -> last.put(FetchSession.keyOf(target), target));
    return last.size() == targets.size() ? targets : new ArrayList<>(last.values());
  }

  static boolean isFollower(Fetch.Request request) {
    return request.replicaId() > CONSUMER || request.replicaState().replicaId() > CONSUMER;
  }

  /**
   * Creates a session if the cache has or can make space for it.
   *
   * @return the session id, or {@link #NO_SESSION}
   */
  int create(boolean follower, boolean byId, List<FetchTarget> targets) {
    if (slots == 0
        || targets.isEmpty()
        || targets.stream().anyMatch(target -> target.topic().length() > LONGEST_NAME)) {
      return NO_SESSION;
    }
    if (!making.compareAndSet(false, true)) {
      // another thread is creating a session; the client retries with its next request
      return NO_SESSION;
    }
    try {
      long nowMs = clock.monotonicMs();

      int id = freeId();
      if (!hasRoom(follower, targets.size(), id, nowMs)) {
        return NO_SESSION;
      }
      sessions.put(id, new FetchSession(id, follower, byId, targets, nowMs));
      return id;
    } finally {
      making.set(false);
    }
  }

  /**
   * Returns true if a topic name is longer than the legal maximum and would exceed the
   * per-partition memory estimate.
   */
  private static boolean hasImpossibleNames(Fetch.Request request) {
    for (Fetch.Request.Topic topic : request.topics()) {
      if (topic.topic().length() > LONGEST_NAME) {
        return true;
      }
    }
    return false;
  }

  private int freeId() {
    int id;
    do {
      id = ThreadLocalRandom.current().nextInt(1, Integer.MAX_VALUE);
    } while (sessions.containsKey(id));
    return id;
  }

  private boolean hasRoom(boolean follower, int size, int id, long nowMs) {
    if (partitionCount() + size > MAX_PARTITIONS) {
      // Abandoned sessions must not hold the partition budget forever.
      sessions.values().removeIf(session -> nowMs - session.usedMs() > EVICTABLE_MS);
      if (partitionCount() + size > MAX_PARTITIONS) {
        return false;
      }
    }
    if (sessions.size() < slots) {
      return true;
    }
    FetchSession victim = victim(follower, size, id, nowMs);
    return victim != null && sessions.remove(victim.id(), victim);
  }

  private @Nullable FetchSession victim(boolean follower, int size, int id, long nowMs) {
    FetchSession oldest = null;
    FetchSession cheapest = null;
    for (FetchSession session : sessions.values()) {
      if (oldest == null || session.usedMs() < oldest.usedMs()) {
        oldest = session;
      }
      boolean evictable =
          nowMs - session.createdMs() > EVICTABLE_MS || (follower && !session.isFollower());
      if (evictable && (cheapest == null || compare(session, cheapest) < 0)) {
        cheapest = session;
      }
    }
    if (oldest != null && nowMs - oldest.usedMs() > EVICTABLE_MS) {
      return oldest;
    }
    boolean newcomerIsWorthMore =
        cheapest != null
            && compare(follower, size, id, cheapest.isFollower(), cheapest.size(), cheapest.id())
                >= 0;
    return newcomerIsWorthMore ? cheapest : null;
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
