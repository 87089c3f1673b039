package io.castellan.server.copy;

import io.castellan.server.config.RetryBackoff;
import io.castellan.server.kafkaclient.ClusterException;
import io.castellan.server.kafkaclient.PartitionId;
import org.jspecify.annotations.Nullable;

/**
 * The progress of one partition. The copier's thread owns it, and others may call its public
 * methods.
 */
public final class CopyCursor {
  private static final RetryBackoff BACKOFF = new RetryBackoff(100, 5_000);

  /** A partition is waiting before its ends have been compared, and again after any failure. */
  public enum State {
    WAITING,
    COPYING,
    STOPPED
  }

  public final PartitionId id;
  volatile State state = State.WAITING;
  volatile String problem = "The source sends no records.";

  /** The acknowledged end of the copy, or -1. */
  volatile long copied = -1;

  volatile long sourceStart;
  volatile long sourceEnd;

  /** The end of the copy once the writes in flight have succeeded. */
  long written;

  long limit = Long.MAX_VALUE;
  int writesInFlight;
  int failures;
  long retryAtMs = Long.MIN_VALUE;

  /** How the source has contradicted the copy. It stands until the fingerprints match again. */
  @Nullable String conflict;

  CopyCursor(PartitionId id) {
    this.id = id;
  }

  public State state() {
    return state;
  }

  public long copied() {
    return copied;
  }

  /** Returns the offset at which the copy is complete. */
  public long limit() {
    return limit;
  }

  public long sourceStart() {
    return sourceStart;
  }

  /** Returns the offsets that are left to copy, as far as the source's end is known. */
  public long lag() {
    return Math.max(0, sourceEnd - Math.max(sourceStart, copied));
  }

  long next() {
    return Math.max(written, sourceStart);
  }

  /** Returns whether it has reached its limit, or is stopped. Only the copier's thread asks. */
  public boolean isOver() {
    return isDone() || state == State.STOPPED;
  }

  boolean isDone() {
    return copied >= limit && state != State.STOPPED;
  }

  void fail(ClusterException failure, long nowMs) {
    if (state != State.STOPPED || !failure.error().isRetriable()) {
      problem = failure.getMessage();
      state = failure.error().isRetriable() ? State.WAITING : State.STOPPED;
    }
    retryAtMs = nowMs + (state == State.STOPPED ? BACKOFF.maxMs() : BACKOFF.delayMs(++failures));
  }

  @Override
  public String toString() {
    return id + (state == State.STOPPED ? " is stopped. " : " is waiting. ") + problem;
  }
}
