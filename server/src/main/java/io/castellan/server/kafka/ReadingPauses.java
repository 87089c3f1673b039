package io.castellan.server.kafka;

import io.castellan.server.net.ReplyQueue;

/**
 * Counts the reasons for which reading from a connection is paused, and resumes reading when none
 * is left. Owned by the connection's event loop.
 */
final class ReadingPauses {
  private final ReplyQueue replies;
  private int reasons;

  ReadingPauses(ReplyQueue replies) {
    this.replies = replies;
  }

  void begin() {
    reasons++;
    replies.pause(true);
  }

  /** Ends one pause. Reading resumes if it was the last. */
  void end() {
    reasons--;
    replies.pause(reasons > 0);
  }
}
