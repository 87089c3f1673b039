package io.castellan.server.kafka.fetch;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.Fetch;
import java.util.BitSet;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The partitions that one Fetch request reads, and its link to the fetch session that filters the
 * response. Owned by the request.
 */
public final class FetchScope {

  /**
   * The session's part of a Fetch response.
   *
   * @param error {@code NONE}, or a top-level error that replaces all partition data
   * @param sessionId the id of the session, or 0 if there is none
   * @param included the indexes of the partitions to include in the response
   */
  public record Outcome(ErrorCode error, int sessionId, BitSet included) {}

  private final FetchSessions sessions;
  private final ErrorCode error;
  private final @Nullable FetchSession session;
  private final boolean follower;
  private final boolean byId;
  private final int epoch;
  private List<FetchTarget> targets;

  FetchScope(
      FetchSessions sessions,
      ErrorCode error,
      @Nullable FetchSession session,
      Fetch.Request request,
      boolean byId,
      List<FetchTarget> targets,
      int epoch) {
    this.sessions = sessions;
    this.error = error;
    this.session = session;
    // a delayed fetch must not retain the request
    this.follower = FetchSessions.isFollower(request);

    this.byId = byId;
    this.targets = targets;
    this.epoch = epoch;
  }

  /** Returns the fetch session error, or {@code NONE}. */
  public ErrorCode error() {
    return error;
  }

  /** Returns the id of the existing session that this request continues, or 0. */
  public int sessionId() {
    return session == null ? FetchSessions.NO_SESSION : session.id();
  }

  /** Returns true if the request has neither a session nor partitions. */
  public boolean isEmpty() {
    return session == null && targets.isEmpty();
  }

  /**
   * Parks caught-up partitions, so that this and later requests skip them until {@link
   * FetchTarget#wake} is called or the park timeout expires.
   *
   * @return false if nothing was parked, because there is no session or a newer request has taken
   *     it over
   */
  public boolean rest(List<FetchTarget> settled) {
    FetchSession claimed = claim();
    if (claimed == null) {
      return false;
    }
    claimed.rest(settled);
    claimed.unclaim();
    return true;
  }

  /** Registers a one-shot listener that runs when a parked partition has new records. */
  public void listen(Runnable whenWoken) {
    if (session != null) {
      session.news().listen(whenWoken);
    }
  }

  /** Reloads the partition list to include partitions that have been woken. */
  public void refresh() {
    FetchSession claimed = claim();
    if (claimed != null) {
      targets = claimed.targets();
      claimed.unclaim();
    }
  }

  /**
   * Claims the session, which the caller must release promptly. Returns null if there is no session
   * or another request has taken it over.
   */
  private @Nullable FetchSession claim() {
    if (session == null || !session.claim()) {
      return null;
    }
    if (session.epoch() != epoch) {
      session.unclaim();
      return null;
    }
    return session;
  }

  /** Returns the partitions to read, in read order. */
  public List<FetchTarget> targets() {
    return targets;
  }

  /**
   * Completes the request, creating or updating its session.
   *
   * @param responses one response per partition, in read order
   */
  public Outcome finish(List<Fetch.Response.PartitionData> answers) {
    BitSet included = new BitSet(answers.size());
    if (session == null) {
      included.set(0, answers.size());
      return new Outcome(ErrorCode.NONE, openSession(answers), included);
    }
    FetchSession claimed = claim();
    if (claimed == null) {
      return new Outcome(ErrorCode.INVALID_FETCH_SESSION_EPOCH, session.id(), included);
    }
    try {
      for (int i = 0; i < answers.size(); i++) {
        tell(claimed, i, answers.get(i), included);
      }
      return new Outcome(ErrorCode.NONE, session.id(), included);
    } finally {
      claimed.unclaim();
    }
  }

  private void tell(
      FetchSession to, int index, Fetch.Response.PartitionData answer, BitSet included) {
    FetchTarget target = targets.get(index);
    if (target.isNews(answer)) {
      target.tell(answer);
      included.set(index);
      if (FetchTarget.recordsBytes(answer) > 0) {
        to.toTheEnd(target);
      }
    }
  }

  private int openSession(List<Fetch.Response.PartitionData> answers) {
    if (epoch != FetchSessions.FULL) {
      return FetchSessions.NO_SESSION;
    }
    for (int i = 0; i < answers.size(); i++) {
      targets.get(i).tell(answers.get(i));
    }
    return sessions.create(follower, byId, targets);
  }
}
