package io.castellan.server.kafka.network;

import io.castellan.server.net.ResponseQueue;

/**
 * Counts the reasons for which reading from a connection is paused, and resumes reading when none
 * is left. Owned by the connection's event loop.
 */
final class SocketReadPauseCounter {
  private final ResponseQueue replies;
  private int activePauses;

  SocketReadPauseCounter(ResponseQueue replies) {
    this.replies = replies;
  }

  void pause() {
    activePauses++;
    replies.pause(true);
  }

  /** Ends one pause. Reading resumes if it was the last. */
  void resume() {
    activePauses--;
    replies.pause(activePauses > 0);
  }
}
