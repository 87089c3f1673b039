package io.castellan.server.zk.request;

import io.castellan.zk.protocol.jute.JuteWriter;

/**
 * A response or watch event to be sent to a client. Immutable; created on the ensemble lane and
 * encoded on an event loop.
 */
public interface ZkOutgoingFrame {
  /** Writes the frame without its length prefix. */
  void write(JuteWriter writer);

  /**
   * Returns the approximate memory that the queued frame retains, not counting data shared with the
   * data tree.
   */
  default int retainedBytes() {
    return 0;
  }

  /** Returns whether the frame is a watch event, as opposed to a response. */
  default boolean isEvent() {
    return false;
  }
}
