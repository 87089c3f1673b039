package io.castellan.server.kafka.sharehost;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.share.ShareKey;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * The share sessions on this broker, limited by {@code group.share.max.share.sessions}. A member
 * sends its partitions once and then only changes. The session epoch increases by one per request,
 * so a missed request is detected. Thread-safe.
 */
public final class ShareSessions {
  /** The epoch of a request that opens a session. */
  public static final int FIRST = 0;

  /** The epoch of a request that closes a session. */
  public static final int LAST = -1;

  /** The maximum number of partitions per session, which bounds its memory. */
  private static final int MAX_PARTITIONS = 100_000;

  /** The estimated heap size of one partition in a session. */
  private static final int PARTITION_BYTES = 64;

  private final int maxSessions;
  private final long maxBytes;
  private final ConcurrentHashMap<Name, Session> sessions = new ConcurrentHashMap<>();

  private record Name(String groupId, String memberId) {}

  /**
   * An immutable share session.
   *
   * @param epoch the expected epoch of the next request
   */
  private record Session(int epoch, List<ShareKey> partitions, Runnable whenLost) {}

  /**
   * The result of a session lookup.
   *
   * @param error {@code NONE}, or the session error
   * @param partitions all partitions in the session
   */
  public record Scope(ErrorCode error, List<ShareKey> partitions) {
    private static Scope failed(ErrorCode error) {
      return new Scope(error, List.of());
    }
  }

  /** Creates a cache that uses at most a sixteenth of the heap. */
  public ShareSessions(int maxSessions) {
    this(maxSessions, Runtime.getRuntime().maxMemory() / 16);
  }

  /**
   * Creates a cache.
   *
   * @param maxBytes the heap limit for all sessions together
   */
  ShareSessions(int maxSessions, long maxBytes) {
    this.maxBytes = maxBytes;
    this.maxSessions = maxSessions;
  }

  /**
   * Opens a session, replacing the member's previous one.
   *
   * @param whenLost the hook that runs when the connection closes; see {@link #end(String, String,
   *     Runnable)}
   */
  public Scope begin(
      String groupId, String memberId, Collection<ShareKey> partitions, Runnable whenLost) {
    List<ShareKey> all = List.copyOf(new LinkedHashSet<>(partitions));
    Name name = new Name(groupId, memberId);
    if (!fits(name, all.size())
        || (sessions.size() >= maxSessions && !sessions.containsKey(name))) {
      return Scope.failed(ErrorCode.SHARE_SESSION_LIMIT_REACHED);
    }
    sessions.put(name, new Session(FIRST + 1, all, whenLost));
    return new Scope(ErrorCode.NONE, all);
  }

  /** Validates the request epoch and applies incremental partition changes to a session. */
  public Scope go(
      String groupId,
      String memberId,
      int epoch,
      Collection<ShareKey> added,
      Collection<ShareKey> forgotten) {
    Scope[] scope = {Scope.failed(ErrorCode.SHARE_SESSION_NOT_FOUND)};
    sessions.computeIfPresent(
        new Name(groupId, memberId),
        (name, session) -> {
          if (session.epoch != epoch) {
            scope[0] = Scope.failed(ErrorCode.INVALID_SHARE_SESSION_EPOCH);
            return session;
          }
          List<ShareKey> partitions = changed(session.partitions, added, forgotten);
          if (partitions.size() > session.partitions.size() && !fits(name, partitions.size())) {
            scope[0] = Scope.failed(ErrorCode.SHARE_SESSION_LIMIT_REACHED);
            return session;
          }
          scope[0] = new Scope(ErrorCode.NONE, partitions);
          int next = epoch == Integer.MAX_VALUE ? FIRST + 1 : epoch + 1;
          return new Session(next, partitions, session.whenLost);
        });
    return scope[0];
  }

  /**
   * Returns whether a session with this many partitions fits within the limits, given all other
   * sessions.
   */
  private boolean fits(Name name, int partitions) {
    long bytes = bytes(name, partitions);
    for (Map.Entry<Name, Session> other : sessions.entrySet()) {
      if (!other.getKey().equals(name)) {
        bytes += bytes(other.getKey(), other.getValue().partitions.size());
      }
    }
    return partitions <= MAX_PARTITIONS && bytes <= maxBytes;
  }

  private static long bytes(Name name, int partitions) {
    return 2L * (name.groupId.length() + name.memberId.length())
        + (long) PARTITION_BYTES * partitions;
  }

  private static List<ShareKey> changed(
      List<ShareKey> before, Collection<ShareKey> added, Collection<ShareKey> forgotten) {
    if (added.isEmpty() && forgotten.isEmpty()) {
      return before;
    }
    Set<ShareKey> after = new LinkedHashSet<>(before);
    forgotten.forEach(after::remove);
    after.addAll(added);
    return after.size() == before.size() && after.containsAll(before)
        ? before
        : new ArrayList<>(after);
  }

  /** Closes a session and returns its partitions, or an error if it does not exist. */
  public Scope end(String groupId, String memberId) {
    Session ended = sessions.remove(new Name(groupId, memberId));
    return ended == null
        ? Scope.failed(ErrorCode.SHARE_SESSION_NOT_FOUND)
        : new Scope(ErrorCode.NONE, ended.partitions);
  }

  /**
   * Closes a session whose connection was lost, unless the member has opened a new one.
   *
   * @param whenLost the hook that the session was opened with
   * @return the partitions of the closed session
   */
  public List<ShareKey> end(String groupId, String memberId, Runnable whenLost) {
    Session[] ended = new Session[1];
    sessions.computeIfPresent(
        new Name(groupId, memberId),
        (name, session) -> {
          if (session.whenLost != whenLost) {
            return session;
          }
          ended[0] = session;
          return null;
        });
    return ended[0] == null ? List.of() : ended[0].partitions;
  }

  /** Returns the disconnect hook of a member's session; null if it has no session. */
  public @Nullable Runnable whenLost(String groupId, String memberId) {
    Session session = sessions.get(new Name(groupId, memberId));
    return session == null ? null : session.whenLost;
  }

  /** Returns whether any member of the group has a session. */
  public boolean has(String groupId) {
    return sessions.keySet().stream().anyMatch(name -> name.groupId.equals(groupId));
  }

  /** Returns the number of sessions. */
  public int count() {
    return sessions.size();
  }
}
