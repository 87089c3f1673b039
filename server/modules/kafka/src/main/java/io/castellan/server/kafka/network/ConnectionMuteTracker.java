package io.castellan.server.kafka.network;

import io.castellan.server.net.ResponseQueue;

/**
 * Counts the reasons for which reading from a connection is paused, and resumes reading when none
 * is left. Owned by the connection's event loop.
 */
final class ConnectionMuteTracker {
  private final ResponseQueue responses;
  private int activePauses;

  ConnectionMuteTracker(ResponseQueue responses) {
    this.responses = responses;
  }

  void pause() {
    activePauses++;
    responses.pause(true);
  }

  /**
   * Removes one reason for pausing reads from the connection. Reading resumes if no reason is left.
   */
  void resume() {
    activePauses--;
    responses.pause(activePauses > 0);
  }
}
