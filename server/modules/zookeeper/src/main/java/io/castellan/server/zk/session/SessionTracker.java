package io.castellan.server.zk.session;

import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Tracks live sessions and their expiry times. Owned by the ensemble lane. Only the leader expires
 * global sessions, while each server expires its own local sessions.
 *
 * <p>Deadlines are rounded up to the next tick, and sessions with the same deadline expire
 * together. Most requests therefore do not move their session to another bucket, and a session may
 * live up to one tick longer than its timeout, as in Apache ZooKeeper.
 */
public final class SessionTracker {
  private final int tickMs;
  private final Map<Long, SessionTrackerEntry> sessions = new HashMap<>();
  private final NavigableMap<Long, Set<SessionTrackerEntry>> byDeadline = new TreeMap<>();
  private final NavigableMap<Long, Set<SessionTrackerEntry>> localByDeadline = new TreeMap<>();
  private final List<SessionTrackerEntry> touched = new ArrayList<>();
  private boolean collectingTouches;

  /**
   * Creates an empty tracker.
   *
   * @param tickMs the interval to which deadlines are rounded up
   */
  public SessionTracker(int tickMs) {
    this.tickMs = tickMs;
  }

  /**
   * Starts tracking a global session, whose timeout starts now. If the session is already tracked
   * as local, it becomes global.
   */
  public SessionTrackerEntry add(long id, int timeoutMs, long nowMs) {
    SessionTrackerEntry existing = sessions.get(id);
    if (existing != null) {
      setGlobal(existing);
      return existing;
    }
    SessionTrackerEntry session = new SessionTrackerEntry(id, timeoutMs);
    sessions.put(id, session);
    addToBucket(session, deadline(session, nowMs));
    return session;
  }

  /** Starts tracking a local session, whose timeout starts now. */
  public void addLocal(long id, int timeoutMs, long nowMs) {
    SessionTrackerEntry session = new SessionTrackerEntry(id, timeoutMs);
    session.local = true;
    sessions.put(id, session);
    addToBucket(session, deadline(session, nowMs));
  }

  /** Upgrades a local session to a global one. */
  public void setGlobal(SessionTrackerEntry session) {
    if (session.local) {
      removeFromBucket(session);
      session.local = false;
      if (!session.closing) {
        addToBucket(session, session.deadlineMs);
      }
    }
  }

  /**
   * Replaces all tracked sessions with the given ones and restarts their timeouts. No session is
   * marked as closing afterwards, which undoes any closeSession that a previous leader started but
   * did not commit.
   *
   * @param timeoutsMs the session timeouts by session id
   */
  public void restart(Map<Long, Integer> timeoutsMs, long nowMs) {
    sessions.clear();
    byDeadline.clear();
    localByDeadline.clear();
    touched.clear();
    timeoutsMs.forEach((id, timeoutMs) -> add(id, timeoutMs, nowMs));
  }

  /** Returns the session with the given id, or null. */
  public @Nullable SessionTrackerEntry find(long id) {
    return sessions.get(id);
  }

  /** Renews the session's deadline after activity from its client. */
  public void touch(SessionTrackerEntry session, long nowMs) {
    if (collectingTouches && !session.touched && !session.local) {
      session.touched = true;
      touched.add(session);
    }
    long deadlineMs = deadline(session, nowMs);
    if (deadlineMs > session.deadlineMs && !session.closing) {
      removeFromBucket(session);
      addToBucket(session, deadlineMs);
    }
  }

  /**
   * Sets whether touched sessions are recorded so that they can be reported to the leader, which
   * alone expires global sessions.
   */
  public void collectTouches(boolean collect) {
    drainTouched();
    collectingTouches = collect;
  }

  /** Returns the timeouts of the sessions touched since the last call, by session id. */
  public Map<Long, Integer> drainTouched() {
    Map<Long, Integer> timeoutsById = new HashMap<>();
    for (SessionTrackerEntry session : touched) {
      session.touched = false;
      timeoutsById.put(session.id(), session.timeoutMs());
    }
    touched.clear();
    return timeoutsById;
  }

  /** Sets the timeout that a reconnecting client negotiated, and touches the session. */
  public void updateTimeout(SessionTrackerEntry session, int timeoutMs, long nowMs) {
    session.timeoutMs = timeoutMs;
    touch(session, nowMs);
  }

  /** Extends every session's deadline by the given time, rounded up to whole ticks. */
  public void extendAll(long delayMs) {
    long shiftMs = (delayMs + tickMs - 1) / tickMs * tickMs;
    List<Set<SessionTrackerEntry>> buckets = new ArrayList<>(byDeadline.values());
    buckets.addAll(localByDeadline.values());
    byDeadline.clear();
    localByDeadline.clear();
    for (Set<SessionTrackerEntry> bucket : buckets) {
      for (SessionTrackerEntry session : bucket) {
        addToBucket(session, session.deadlineMs + shiftMs);
      }
    }
  }

  /** Marks the session as closing, after which it cannot expire. */
  public void setClosing(SessionTrackerEntry session) {
    if (!session.closing) {
      session.closing = true;
      removeFromBucket(session);
    }
  }

  /** Stops tracking a closed session. */
  public void remove(long id) {
    SessionTrackerEntry session = sessions.remove(id);
    if (session != null) {
      setClosing(session);
    }
  }

  /**
   * Returns the expired global sessions. They are returned again until they are marked as closing.
   */
  public List<SessionTrackerEntry> expired(long nowMs) {
    return expired(byDeadline, nowMs);
  }

  /** Returns the expired local sessions. They are returned again until they are removed. */
  public List<SessionTrackerEntry> expiredLocal(long nowMs) {
    return expired(localByDeadline, nowMs);
  }

  private static List<SessionTrackerEntry> expired(
      NavigableMap<Long, Set<SessionTrackerEntry>> buckets, long nowMs) {
    List<SessionTrackerEntry> expired = new ArrayList<>();
    buckets.headMap(nowMs, true).values().forEach(expired::addAll);
    return expired;
  }

  /** Returns the tick length. Session expiry deadlines are rounded up to a multiple of it. */
  public int tickMs() {
    return tickMs;
  }

  /** Returns the number of local sessions. */
  public int localCount() {
    return localByDeadline.values().stream().mapToInt(Set::size).sum();
  }

  /** Returns the number of tracked sessions. */
  public int count() {
    return sessions.size();
  }

  /** Returns the global sessions that can expire, keyed by monotonic deadline in milliseconds. */
  public NavigableMap<Long, Set<SessionTrackerEntry>> byDeadline() {
    return Collections.unmodifiableNavigableMap(byDeadline);
  }

  private long deadline(SessionTrackerEntry session, long nowMs) {
    return ((nowMs + session.timeoutMs()) / tickMs + 1) * tickMs;
  }

  private void addToBucket(SessionTrackerEntry session, long deadlineMs) {
    session.deadlineMs = deadlineMs;
    buckets(session).computeIfAbsent(deadlineMs, at -> new LinkedHashSet<>()).add(session);
  }

  private void removeFromBucket(SessionTrackerEntry session) {
    Set<SessionTrackerEntry> bucket = buckets(session).get(session.deadlineMs);
    if (bucket != null && bucket.remove(session) && bucket.isEmpty()) {
      buckets(session).remove(session.deadlineMs);
    }
  }

  private NavigableMap<Long, Set<SessionTrackerEntry>> buckets(SessionTrackerEntry session) {
    return session.local ? localByDeadline : byDeadline;
  }
}
