package io.castellan.server.kafka.share.runtime;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.share.partition.SharePartitionKey;
import io.castellan.server.metrics.MBeanNamePrefix;
import io.castellan.server.metrics.MetricRegistry;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/**
 * The share sessions on this broker, limited by {@code group.share.max.share.sessions}. A member
 * sends its partitions once and then only changes. The session epoch increases by one per request,
 * so a missed request is detected. Thread-safe.
 */
public final class ShareSessionCache {
  /** The share session epoch that a client sends to open a new share session. */
  public static final int INITIAL_EPOCH = 0;

  /** The share session epoch that a client sends to close its share session. */
  public static final int FINAL_EPOCH = -1;

  /** The maximum number of partitions per session, which bounds its memory. */
  private static final int MAX_PARTITIONS = 100_000;

  /** The estimated heap size of one partition in a session. */
  private static final int PARTITION_BYTES = 64;

  private final int maxSessions;
  private final long maxBytes;
  private final ConcurrentHashMap<SessionKey, Session> sessions = new ConcurrentHashMap<>();
  private final LongAdder evictions = new LongAdder();

  private record SessionKey(String groupId, String memberId) {}

  /**
   * An immutable share session.
   *
   * @param epoch the expected epoch of the next request
   */
  private record Session(int epoch, List<SharePartitionKey> partitions, Runnable onDisconnect) {}

  /**
   * The result of opening, updating or closing a share session.
   *
   * @param error {@code NONE}, or the share session error
   * @param partitions all partitions in the share session
   */
  public record SessionResult(ErrorCode error, List<SharePartitionKey> partitions) {
    private static SessionResult failed(ErrorCode error) {
      return new SessionResult(error, List.of());
    }
  }

  /** Creates a share session cache that uses at most a sixteenth of the heap. */
  public ShareSessionCache(int maxSessions) {
    this(maxSessions, Runtime.getRuntime().maxMemory() / 16);
  }

  /**
   * Creates a share session cache.
   *
   * @param maxBytes the maximum heap size of all sessions together
   */
  ShareSessionCache(int maxSessions, long maxBytes) {
    this.maxBytes = maxBytes;
    this.maxSessions = maxSessions;
  }

  /**
   * Opens a session, replacing the member's previous one.
   *
   * @param onDisconnect the hook that runs when the connection closes; see {@link #close(String,
   *     String, Runnable)}
   */
  public SessionResult open(
      String groupId,
      String memberId,
      Collection<SharePartitionKey> partitions,
      Runnable onDisconnect) {
    List<SharePartitionKey> all = List.copyOf(new LinkedHashSet<>(partitions));
    SessionKey key = new SessionKey(groupId, memberId);
    if (!fits(key, all.size()) || (sessions.size() >= maxSessions && !sessions.containsKey(key))) {
      return SessionResult.failed(ErrorCode.SHARE_SESSION_LIMIT_REACHED);
    }
    sessions.put(key, new Session(INITIAL_EPOCH + 1, all, onDisconnect));
    return new SessionResult(ErrorCode.NONE, all);
  }

  /**
   * Validates the request's share session epoch, and then adds partitions to the share session or
   * removes them as requested.
   */
  public SessionResult update(
      String groupId,
      String memberId,
      int epoch,
      Collection<SharePartitionKey> added,
      Collection<SharePartitionKey> forgotten) {
    SessionResult[] result = {SessionResult.failed(ErrorCode.SHARE_SESSION_NOT_FOUND)};
    sessions.computeIfPresent(
        new SessionKey(groupId, memberId),
        (key, session) -> {
          if (session.epoch != epoch) {
            result[0] = SessionResult.failed(ErrorCode.INVALID_SHARE_SESSION_EPOCH);
            return session;
          }
          List<SharePartitionKey> partitions = applyChanges(session.partitions, added, forgotten);
          if (partitions.size() > session.partitions.size() && !fits(key, partitions.size())) {
            result[0] = SessionResult.failed(ErrorCode.SHARE_SESSION_LIMIT_REACHED);
            return session;
          }
          result[0] = new SessionResult(ErrorCode.NONE, partitions);
          int next = epoch == Integer.MAX_VALUE ? INITIAL_EPOCH + 1 : epoch + 1;
          return new Session(next, partitions, session.onDisconnect);
        });
    return result[0];
  }

  /**
   * Returns whether a share session with this many partitions would stay within the per-session
   * partition limit and the memory limit for all sessions.
   */
  private boolean fits(SessionKey key, int partitions) {
    long bytes = bytes(key, partitions);
    for (Map.Entry<SessionKey, Session> other : sessions.entrySet()) {
      if (!other.getKey().equals(key)) {
        bytes += bytes(other.getKey(), other.getValue().partitions.size());
      }
    }
    return partitions <= MAX_PARTITIONS && bytes <= maxBytes;
  }

  private static long bytes(SessionKey key, int partitions) {
    return 2L * (key.groupId.length() + key.memberId.length())
        + (long) PARTITION_BYTES * partitions;
  }

  private static List<SharePartitionKey> applyChanges(
      List<SharePartitionKey> before,
      Collection<SharePartitionKey> added,
      Collection<SharePartitionKey> forgotten) {
    if (added.isEmpty() && forgotten.isEmpty()) {
      return before;
    }
    Set<SharePartitionKey> after = new LinkedHashSet<>(before);
    forgotten.forEach(after::remove);
    after.addAll(added);
    return after.size() == before.size() && after.containsAll(before)
        ? before
        : new ArrayList<>(after);
  }

  /**
   * Closes a member's share session and returns the session's partitions. Returns
   * SHARE_SESSION_NOT_FOUND if the member has no session.
   */
  public SessionResult close(String groupId, String memberId) {
    Session closed = sessions.remove(new SessionKey(groupId, memberId));
    return closed == null
        ? SessionResult.failed(ErrorCode.SHARE_SESSION_NOT_FOUND)
        : new SessionResult(ErrorCode.NONE, closed.partitions);
  }

  /**
   * Closes a share session whose connection was lost, unless the member has since opened a new
   * session.
   *
   * @param onDisconnect the callback that was passed when the session was opened, which identifies
   *     the session
   * @return the partitions of the closed session
   */
  public List<SharePartitionKey> close(String groupId, String memberId, Runnable onDisconnect) {
    Session[] closed = new Session[1];
    sessions.computeIfPresent(
        new SessionKey(groupId, memberId),
        (key, session) -> {
          if (!onDisconnect.equals(session.onDisconnect)) {
            return session;
          }
          closed[0] = session;
          evictions.increment();
          return null;
        });
    return closed[0] == null ? List.of() : closed[0].partitions;
  }

  /**
   * Returns the callback that runs when the connection of the member's share session closes, or
   * null if the member has no share session.
   */
  public @Nullable Runnable onDisconnect(String groupId, String memberId) {
    Session session = sessions.get(new SessionKey(groupId, memberId));
    return session == null ? null : session.onDisconnect;
  }

  /** Returns whether any member of the group has a session. */
  public boolean hasSessions(String groupId) {
    return sessions.keySet().stream().anyMatch(key -> key.groupId.equals(groupId));
  }

  /** Returns the number of open share sessions. */
  public int count() {
    return sessions.size();
  }

  public void declareMetrics(MetricRegistry registry) {
    MBeanNamePrefix type = new MBeanNamePrefix("kafka.server", "ShareSessionCache");
    registry.gauge(type.metric("ShareSessionsCount", "Open share sessions"), this::count);
    registry.gauge(
        type.metric("SharePartitionsCount", "Partitions in all share sessions"),
        () -> sessions.values().stream().mapToLong(each -> each.partitions.size()).sum());
    registry.counter(
        type.metric(
            "ShareSessionEvictionsPerSec",
            "Share sessions that ended because their connection did"),
        "evictions",
        evictions::sum);
  }
}
