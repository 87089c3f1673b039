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
  private final Map<Long, Session> sessions = new HashMap<>();
  private final NavigableMap<Long, Set<Session>> byDeadline = new TreeMap<>();
  private final NavigableMap<Long, Set<Session>> localByDeadline = new TreeMap<>();
  private final List<Session> heard = new ArrayList<>();
  private boolean collecting;

  /**
   * Creates an empty tracker.
   *
   * @param tickMs the interval to which deadlines are rounded up
   */
  public SessionTracker(int tickMs) {
    this.tickMs = tickMs;
  }

  /**
   * Starts tracking a global session with its full timeout. If the session is already tracked as
   * local, it becomes global.
   */
  public Session add(long id, int timeoutMs, long nowMs) {
    Session known = sessions.get(id);
    if (known != null) {
      setGlobal(known);
      return known;
    }
    Session session = new Session(id, timeoutMs);
    sessions.put(id, session);
    enter(session, deadline(session, nowMs));
    return session;
  }

  /** Starts tracking a local session with its full timeout. */
  public void addLocal(long id, int timeoutMs, long nowMs) {
    Session session = new Session(id, timeoutMs);
    session.local = true;
    sessions.put(id, session);
    enter(session, deadline(session, nowMs));
  }

  /** Upgrades a local session to a global one. */
  public void setGlobal(Session session) {
    if (session.local) {
      leave(session);
      session.local = false;
      if (!session.closing) {
        enter(session, session.deadlineMs);
      }
    }
  }

  /**
   * Replaces all tracked sessions with the given ones, each with its full timeout and not closing.
   * This undoes closes that a previous leader started but did not commit.
   *
   * @param timeoutsMs the session timeouts by session id
   */
  public void restart(Map<Long, Integer> timeoutsMs, long nowMs) {
    sessions.clear();
    byDeadline.clear();
    localByDeadline.clear();
    heard.clear();
    timeoutsMs.forEach((id, timeoutMs) -> add(id, timeoutMs, nowMs));
  }

  /** Returns the session with the given id, or null. */
  public @Nullable Session find(long id) {
    return sessions.get(id);
  }

  /** Renews the session's deadline after activity from its client. */
  public void touch(Session session, long nowMs) {
    if (collecting && !session.heard && !session.local) {
      session.heard = true;
      heard.add(session);
    }
    long deadlineMs = deadline(session, nowMs);
    if (deadlineMs > session.deadlineMs && !session.closing) {
      leave(session);
      enter(session, deadlineMs);
    }
  }

  /**
   * Sets whether touched sessions are recorded so that they can be reported to the leader, which
   * alone expires global sessions.
   */
  public void collect(boolean collect) {
    takeHeard();
    collecting = collect;
  }

  /** Returns the timeouts of the sessions touched since the last call, by session id. */
  public Map<Long, Integer> takeHeard() {
    Map<Long, Integer> taken = new HashMap<>();
    for (Session session : heard) {
      session.heard = false;
      taken.put(session.id(), session.timeoutMs());
    }
    heard.clear();
    return taken;
  }

  /** Sets the timeout that a reconnecting client negotiated, and touches the session. */
  public void retime(Session session, int timeoutMs, long nowMs) {
    session.timeoutMs = timeoutMs;
    touch(session, nowMs);
  }

  /** Extends every session's deadline by the given time, rounded up to whole ticks. */
  public void postpone(long byMs) {
    long shiftMs = (byMs + tickMs - 1) / tickMs * tickMs;
    List<Set<Session>> buckets = new ArrayList<>(byDeadline.values());
    buckets.addAll(localByDeadline.values());
    byDeadline.clear();
    localByDeadline.clear();
    for (Set<Session> bucket : buckets) {
      for (Session session : bucket) {
        enter(session, session.deadlineMs + shiftMs);
      }
    }
  }

  /** Marks the session as closing, after which it cannot expire. */
  public void setClosing(Session session) {
    if (!session.closing) {
      session.closing = true;
      leave(session);
    }
  }

  /** Stops tracking a closed session. */
  public void remove(long id) {
    Session session = sessions.remove(id);
    if (session != null) {
      setClosing(session);
    }
  }

  /**
   * Returns the expired global sessions. They are returned again until they are marked as closing.
   */
  public List<Session> expired(long nowMs) {
    return expired(byDeadline, nowMs);
  }

  /** Returns the expired local sessions. They are returned again until they are removed. */
  public List<Session> expiredLocal(long nowMs) {
    return expired(localByDeadline, nowMs);
  }

  private static List<Session> expired(NavigableMap<Long, Set<Session>> buckets, long nowMs) {
    List<Session> expired = new ArrayList<>();
    buckets.headMap(nowMs, true).values().forEach(expired::addAll);
    return expired;
  }

  /**
   * Returns the earliest deadline of a global session, or {@link Long#MAX_VALUE} if there is none.
   */
  public long nextDeadlineMs() {
    return byDeadline.isEmpty() ? Long.MAX_VALUE : byDeadline.firstKey();
  }

  /** Returns the interval to which deadlines are rounded up. */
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
  public NavigableMap<Long, Set<Session>> byDeadline() {
    return Collections.unmodifiableNavigableMap(byDeadline);
  }

  private long deadline(Session session, long nowMs) {
    return ((nowMs + session.timeoutMs()) / tickMs + 1) * tickMs;
  }

  private void enter(Session session, long deadlineMs) {
    session.deadlineMs = deadlineMs;
    buckets(session).computeIfAbsent(deadlineMs, at -> new LinkedHashSet<>()).add(session);
  }

  private void leave(Session session) {
    Set<Session> together = buckets(session).get(session.deadlineMs);
    if (together != null && together.remove(session) && together.isEmpty()) {
      buckets(session).remove(session.deadlineMs);
    }
  }

  private NavigableMap<Long, Set<Session>> buckets(Session session) {
    return session.local ? localByDeadline : byDeadline;
  }
}
