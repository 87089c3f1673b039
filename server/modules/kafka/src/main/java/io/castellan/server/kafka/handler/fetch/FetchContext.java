package io.castellan.server.kafka.handler.fetch;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.Fetch;
import java.util.BitSet;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The partitions that one Fetch request reads, and the request's fetch session, if any. The session
 * determines which partitions the response includes. Owned by the request.
 */
public final class FetchContext {

  /**
   * The parts of a Fetch response that the fetch session determines.
   *
   * @param error {@code NONE}, or a top-level error that replaces all partition data
   * @param sessionId the id of the session, or 0 if there is none
   * @param included the indexes of the partitions to include in the response
   */
  public record Result(ErrorCode error, int sessionId, BitSet included) {}

  private final FetchSessionCache sessions;
  private final ErrorCode error;
  private final @Nullable FetchSession session;
  private final boolean follower;
  private final boolean usesTopicIds;
  private final int epoch;
  private final int maxWaitMs;
  private List<FetchRequestPartition> partitions;

  private FetchContext(
      FetchSessionCache sessions,
      ErrorCode error,
      @Nullable FetchSession session,
      Fetch.Request request,
      boolean usesTopicIds,
      List<FetchRequestPartition> partitions,
      int epoch) {
    this.sessions = sessions;
    this.error = error;
    this.session = session;
    // Store only whether the request came from a follower, not the request itself. A delayed fetch
    // must not keep the whole request in memory.
    this.follower = FetchSessionCache.isFollower(request);
    this.usesTopicIds = usesTopicIds;
    this.partitions = partitions;
    this.epoch = epoch;
    this.maxWaitMs = session == null ? request.maxWaitMs() : session.maxWaitMs(request.maxWaitMs());
  }

  /**
   * Returns the context of a full fetch request, which does not belong to an existing fetch
   * session.
   *
   * @param epoch {@link FetchSessionCache#INITIAL_EPOCH} if the response may open a session
   */
  static FetchContext full(
      FetchSessionCache sessions,
      Fetch.Request request,
      boolean usesTopicIds,
      List<FetchRequestPartition> partitions,
      int epoch) {
    return new FetchContext(
        sessions, ErrorCode.NONE, null, request, usesTopicIds, partitions, epoch);
  }

  /**
   * Returns the context of an incremental fetch request. The caller must hold exclusive access to
   * its fetch session.
   */
  static FetchContext incremental(
      FetchSessionCache sessions, Fetch.Request request, FetchSession session) {
    return new FetchContext(
        sessions,
        ErrorCode.NONE,
        session,
        request,
        session.usesTopicIds(),
        session.activePartitions(),
        session.epoch());
  }

  /** Returns the context of a request that fails with a session error. */
  static FetchContext failed(FetchSessionCache sessions, Fetch.Request request, ErrorCode error) {
    return new FetchContext(
        sessions, error, null, request, false, List.of(), FetchSessionCache.FINAL_EPOCH);
  }

  /** Returns the fetch session error, or {@code NONE}. */
  public ErrorCode error() {
    return error;
  }

  /** Returns the id of the existing session that this request continues, or 0. */
  public int sessionId() {
    return session == null ? FetchSessionCache.NO_SESSION : session.id();
  }

  /** Returns how long the request may wait for records; see {@link FetchSession#maxWaitMs}. */
  int maxWaitMs() {
    return maxWaitMs;
  }

  /** Returns true if the request has neither a session nor partitions. */
  public boolean isEmpty() {
    return session == null && partitions.isEmpty();
  }

  /**
   * Marks the given partitions as idle, because the client is caught up on them. The fetch session
   * then skips them, starting with this request, until {@link FetchRequestPartition#wake} is called
   * or a timeout expires.
   *
   * @return false if nothing was marked, because there is no fetch session or a newer request is
   *     using it
   */
  public boolean park(List<FetchRequestPartition> caughtUp) {
    FetchSession claimed = claim();
    if (claimed == null) {
      return false;
    }
    claimed.park(caughtUp);
    claimed.release();
    return true;
  }

  /**
   * Registers a one-shot listener that runs when new records arrive in a partition that the fetch
   * session is skipping as idle.
   */
  public void onWakeup(Runnable listener) {
    if (session != null) {
      session.wakeups().listen(listener);
    }
  }

  /**
   * Gets a fresh list of the partitions to read from the fetch session. The new list includes idle
   * partitions that have changed in the meantime.
   */
  public void refresh() {
    FetchSession claimed = claim();
    if (claimed != null) {
      partitions = claimed.activePartitions();
      claimed.release();
    }
  }

  /**
   * Takes exclusive access to the fetch session, which the caller must release promptly. Returns
   * null if there is no session or another request has taken it over.
   */
  private @Nullable FetchSession claim() {
    if (session == null || !session.claim()) {
      return null;
    }
    if (session.epoch() != epoch) {
      session.release();
      return null;
    }
    return session;
  }

  /** Returns the partitions to read, in read order. */
  public List<FetchRequestPartition> partitions() {
    return partitions;
  }

  /**
   * Completes the request, creating or updating its session.
   *
   * @param responses one response per partition, in read order
   */
  public Result finish(List<Fetch.Response.PartitionData> responses) {
    BitSet included = new BitSet(responses.size());
    if (session == null) {
      included.set(0, responses.size());
      return new Result(ErrorCode.NONE, openSession(responses), included);
    }
    FetchSession claimed = claim();
    if (claimed == null) {
      return new Result(ErrorCode.INVALID_FETCH_SESSION_EPOCH, session.id(), included);
    }
    try {
      for (int i = 0; i < responses.size(); i++) {
        addIfChanged(claimed, i, responses.get(i), included);
      }
      return new Result(ErrorCode.NONE, session.id(), included);
    } finally {
      claimed.release();
    }
  }

  private void addIfChanged(
      FetchSession claimed, int index, Fetch.Response.PartitionData response, BitSet included) {
    FetchRequestPartition partition = partitions.get(index);
    if (partition.mustRespond(response)) {
      partition.recordSent(response);
      included.set(index);
      if (FetchRequestPartition.recordsBytes(response) > 0) {
        claimed.moveToEnd(partition);
      }
    }
  }

  private int openSession(List<Fetch.Response.PartitionData> responses) {
    if (epoch != FetchSessionCache.INITIAL_EPOCH) {
      return FetchSessionCache.NO_SESSION;
    }
    for (int i = 0; i < responses.size(); i++) {
      partitions.get(i).recordSent(responses.get(i));
    }
    return sessions.create(follower, usesTopicIds, partitions);
  }
}
