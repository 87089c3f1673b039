package io.castellan.server.lane;

/**
 * Finds out whether a lane is blocked: busy, but without {@linkplain Lane#progress progress}. Time
 * is counted in checks, so that a pause of the whole JVM is not mistaken for that. One other thread
 * checks, and any may read the result.
 */
public final class LaneWatch {
  private final Lane lane;
  private final long checksUntilBlocked;
  private long progress;
  private long checksWithoutProgress;
  private volatile boolean blocked;

  public LaneWatch(Lane lane, long checksUntilBlocked) {
    this.lane = lane;
    this.checksUntilBlocked = checksUntilBlocked;
  }

  /** Looks at the lane, and returns {@link #isBlocked}. Call it at a fixed interval. */
  public boolean check() {
    long before = progress;
    progress = lane.progress();
    checksWithoutProgress = lane.isBusy() && progress == before ? checksWithoutProgress + 1 : 0;
    blocked = checksWithoutProgress >= checksUntilBlocked;
    return blocked;
  }

  public boolean isBlocked() {
    return blocked;
  }
}
