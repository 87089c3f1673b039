package io.castellan.server.console.web;

import io.castellan.server.lane.Clock;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The console's open sessions, by secret key. Sessions expire, and their number is bounded because
 * each holds connections. Thread-safe.
 */
final class SessionStore implements AutoCloseable {
  static final int MAX_SESSIONS = 200;
  static final long IDLE_TIMEOUT_MS = TimeUnit.MINUTES.toMillis(30);
  static final long MAX_LIFETIME_MS = TimeUnit.HOURS.toMillis(8);

  private record Entry(UserSession session, long createdMs, long lastUsedMs) {
    String user() {
      return Objects.requireNonNullElse(
          session.user() == null ? session.amqpUser() : session.user(), "");
    }
  }

  private final Clock clock;

  /** The sessions, with the least recently used first. */
  private final Map<String, Entry> entries = new LinkedHashMap<>(16, 0.75f, true);

  SessionStore(Clock clock) {
    this.clock = clock;
  }

  /**
   * Returns the console session with this key and resets its idle timeout. Returns null if the
   * session is unknown or has expired.
   */
  @Nullable UserSession find(String key) {
    removeExpired();
    synchronized (this) {
      Entry entry =
          entries.computeIfPresent(
              key, (k, old) -> new Entry(old.session(), old.createdMs(), clock.monotonicMs()));
      return entry == null ? null : entry.session();
    }
  }

  /**
   * Stores a console session. If that exceeds the session limit, another session is closed.
   *
   * @return the given session, or the existing one if another thread has just stored a session
   *     under the same key
   */
  UserSession add(String key, UserSession session) {
    Entry existing;
    UserSession evicted;
    synchronized (this) {
      long now = clock.monotonicMs();
      existing = entries.putIfAbsent(key, new Entry(session, now, now));
      evicted = entries.size() > MAX_SESSIONS ? evict() : null;
    }
    if (existing != null) {
      session.close();
      return existing.session();
    }
    if (evicted != null) {
      evicted.close();
    }
    return session;
  }

  /**
   * Evicts the least recently used session of the user who has the most sessions. A script that
   * keeps logging in therefore does not log out other users.
   */
  private UserSession evict() {
    Map<String, Integer> counts = new HashMap<>();
    entries.values().forEach(entry -> counts.merge(entry.user(), 1, Integer::sum));
    Integer most = Collections.max(counts.values());
    Entry oldest =
        entries.values().stream()
            .filter(entry -> most.equals(counts.get(entry.user())))
            .findFirst()
            .orElseThrow();
    entries.values().remove(oldest);
    return oldest.session();
  }

  void remove(UserSession session) {
    removeIf(entry -> entry.session() == session);
  }

  void removeExpired() {
    long now = clock.monotonicMs();
    removeIf(entry ->
        now - entry.lastUsedMs() > IDLE_TIMEOUT_MS || now - entry.createdMs() > MAX_LIFETIME_MS);
  }

  /** Closes the removed sessions outside the lock, because closing a connection may block. */
  private void removeIf(Predicate<Entry> condition) {
    List<UserSession> removed = new ArrayList<>();
    synchronized (this) {
      entries.values().removeIf(entry -> condition.test(entry) && removed.add(entry.session()));
    }
    removed.forEach(UserSession::close);
  }

  @Override
  public void close() {
    removeIf(entry -> true);
  }
}
