package io.castellan.server.kafka.zk.controller;

import io.castellan.server.lane.Lane;

/**
 * Limits how often the children of a znode with many children are listed. A ZooKeeper child watch
 * does not say what changed, so each change costs a listing of all children, and creating N of them
 * would take time proportional to N squared.
 *
 * <p>After a listing, the next one waits 30 ms per thousand children, and serves all requests made
 * in the meantime. With fewer than a thousand children, nothing waits. Owned by the controller
 * lane.
 */
final class ZnodeGetChildrenThrottle {
  private static final int PAUSE_MS_PER_THOUSAND_CHILDREN = 30;

  private final Lane lane;
  private final Runnable listing;
  private long pauseMs;
  private boolean paused;
  private boolean deferred;

  /**
   * Creates a throttle for the listings of one znode's children.
   *
   * @param listing the task that lists the children and reports their number to {@link #onListed}
   */
  ZnodeGetChildrenThrottle(Lane lane, Runnable listing) {
    this.lane = lane;
    this.listing = listing;
  }

  /**
   * Lists the child znodes now. If the previous listing was too recent, postpones the listing until
   * the throttling delay ends.
   */
  void request() {
    if (paused) {
      deferred = true;
      return;
    }
    if (pauseMs > 0) {
      paused = true;
      var _ = lane.schedule(pauseMs, this::endPause);
    }
    listing.run();
  }

  /**
   * If a listing of the child znodes has been postponed, runs it now and returns true. Otherwise
   * returns false.
   */
  boolean flush() {
    if (!deferred) {
      return false;
    }
    deferred = false;
    listing.run();
    return true;
  }

  void onListed(int childCount) {
    pauseMs = (long) (childCount / 1000) * PAUSE_MS_PER_THOUSAND_CHILDREN;
  }

  private void endPause() {
    paused = false;
    if (deferred) {
      deferred = false;
      request();
    }
  }
}
