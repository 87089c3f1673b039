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
 * Which partitions the members of share groups read here, as many members as {@code
 * group.share.max.share.sessions}. A member names its partitions once, and then only what changes;
 * the epoch of its requests rises by one, so that none is missed. Any thread.
 */
public final class ShareSessions {
  /** The epoch of a request that begins a session. */
  public static final int FIRST = 0;

  /** The epoch of a request that ends a session. */
  public static final int LAST = -1;

  /** They are what a session costs. */
  private static final int MAX_PARTITIONS = 100_000;

  /** An estimate of the heap that a partition of a session takes. */
  private static final int PARTITION_BYTES = 64;

  private final int maxSessions;
  private final long maxBytes;
  private final ConcurrentHashMap<Name, Session> sessions = new ConcurrentHashMap<>();

  private record Name(String groupId, String memberId) {}

  /**
   * A session. Immutable.
   *
   * @param epoch of its next request
   */
  private record Session(int epoch, List<ShareKey> partitions, Runnable whenLost) {}

  /**
   * What a request is about.
   *
   * @param error {@code NONE}, or what is wrong with the session
   * @param partitions all that the member reads
   */
  public record Scope(ErrorCode error, List<ShareKey> partitions) {
    private static Scope failed(ErrorCode error) {
      return new Scope(error, List.of());
    }
  }

  /**
   * @param maxSessions how many members there may be
   */
  public ShareSessions(int maxSessions) {
    this(maxSessions, Runtime.getRuntime().maxMemory() / 16);
  }

  /**
   * @param maxBytes the heap that all sessions may take together
   */
  ShareSessions(int maxSessions, long maxBytes) {
    this.maxBytes = maxBytes;
    this.maxSessions = maxSessions;
  }

  /**
   * Begin a session; one that the member has had is over.
   *
   * @param whenLost what its connection runs when it closes, see {@link #end(String, String,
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

  /**
   * Go on with a session.
   *
   * @param epoch of the request
   */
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

  /** Whether a member's session may have so many partitions, beside all other sessions. */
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

  /** End a session, and say what the member has read in it; an error if there is none. */
  public Scope end(String groupId, String memberId) {
    Session ended = sessions.remove(new Name(groupId, memberId));
    return ended == null
        ? Scope.failed(ErrorCode.SHARE_SESSION_NOT_FOUND)
        : new Scope(ErrorCode.NONE, ended.partitions);
  }

  /**
   * End a session whose connection is gone, unless the member has begun another one.
   *
   * @param whenLost the same as when it began
   * @return what the member has read in it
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

  /** What the connection of a member's session runs when it closes; null when it has none. */
  public @Nullable Runnable whenLost(String groupId, String memberId) {
    Session session = sessions.get(new Name(groupId, memberId));
    return session == null ? null : session.whenLost;
  }

  /** Whether some member of a group has one. */
  public boolean has(String groupId) {
    return sessions.keySet().stream().anyMatch(name -> name.groupId.equals(groupId));
  }

  /** How many there are. */
  public int count() {
    return sessions.size();
  }
}
