package io.castellan.server.zk;

import io.castellan.server.zk.metrics.ConnectionMetrics;

/**
 * Accumulates the sizes of the frames that one connection sends, and updates the server's metrics
 * once per buffer. Owned by the connection's event loop.
 */
final class SentFrames {
  private static final int LENGTH_BYTES = 4;

  private final ConnectionMetrics metrics;
  private long answerBytes;
  private long eventBytes;
  private int lastAnswer;
  private int minAnswer = Integer.MAX_VALUE;
  private int maxAnswer;

  SentFrames(ConnectionMetrics metrics) {
    this.metrics = metrics;
  }

  /** Records a frame that was written to the buffer. The size includes the length prefix. */
  void add(boolean event, int bytes) {
    if (event) {
      eventBytes += bytes;
      return;
    }
    answerBytes += bytes;
    lastAnswer = bytes - LENGTH_BYTES;
    minAnswer = Math.min(minAnswer, lastAnswer);
    maxAnswer = Math.max(maxAnswer, lastAnswer);
  }

  /**
   * Adds the accumulated sizes to the server's metrics and resets them. Called when the buffer is
   * sent.
   */
  void publish() {
    metrics.onSent(answerBytes, eventBytes);
    if (answerBytes > 0) {
      metrics.responseSizes().add(lastAnswer, minAnswer, maxAnswer);
    }
    answerBytes = 0;
    eventBytes = 0;
    minAnswer = Integer.MAX_VALUE;
    maxAnswer = 0;
  }
}
