package io.castellan.server.zk;

import io.castellan.server.zk.metrics.ZkConnectionMetrics;

/**
 * Adds up the sizes of the responses and watch events that one connection sends. The server's
 * metrics are updated once per output buffer instead of once per message. Owned by the connection's
 * event loop.
 */
final class ZkResponseSizeRecorder {
  private static final int LENGTH_BYTES = 4;

  private final ZkConnectionMetrics metrics;
  private long responseBytes;
  private long eventBytes;
  private int lastResponseBytes;
  private int minResponseBytes = Integer.MAX_VALUE;
  private int maxResponseBytes;

  ZkResponseSizeRecorder(ZkConnectionMetrics metrics) {
    this.metrics = metrics;
  }

  /**
   * Records the size of a response or watch event that was written to the output buffer. The size
   * includes the length prefix.
   */
  void add(boolean event, int bytes) {
    if (event) {
      eventBytes += bytes;
      return;
    }
    responseBytes += bytes;
    lastResponseBytes = bytes - LENGTH_BYTES;
    minResponseBytes = Math.min(minResponseBytes, lastResponseBytes);
    maxResponseBytes = Math.max(maxResponseBytes, lastResponseBytes);
  }

  /**
   * Adds the accumulated sizes of responses and watch events to the server's metrics, and then
   * resets them. Called when the buffer that holds these frames is sent.
   */
  void publish() {
    metrics.onSent(responseBytes, eventBytes);
    if (responseBytes > 0) {
      metrics.responseSizes().add(lastResponseBytes, minResponseBytes, maxResponseBytes);
    }
    responseBytes = 0;
    eventBytes = 0;
    minResponseBytes = Integer.MAX_VALUE;
    maxResponseBytes = 0;
  }
}
