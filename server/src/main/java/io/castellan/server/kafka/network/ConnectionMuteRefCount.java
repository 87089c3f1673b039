package io.castellan.server.kafka.network;

import io.castellan.server.net.ResponseQueue;

/**
 * Counts the reasons for which reading from a connection is paused, and resumes reading when none
 * is left. Owned by the connection's event loop.
 */
final class ConnectionMuteRefCount {
  private final ResponseQueue responses;
  private int activePauses;

  ConnectionMuteRefCount(ResponseQueue responses) {
    this.responses = responses;
  }

  void pause() {
    activePauses++;
    responses.pause(true);
  }

  /** Ends one pause. Reading resumes if it was the last. */
  void resume() {
    activePauses--;
    responses.pause(activePauses > 0);
  }
}
