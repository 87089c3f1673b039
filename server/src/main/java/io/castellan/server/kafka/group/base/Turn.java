package io.castellan.server.kafka.group.base;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.shard.Effects;

/**
 * An operation on a group, caused by a request or a timer. Several operations may share one log
 * batch: first each applies its changes, then the target assignment is updated once, then each
 * builds its response.
 */
public interface Turn {
  /** Applies the operation's changes to the group's state. */
  default void change(long nowMs) {}

  /**
   * Reconciles the member with the target assignment and responds.
   *
   * @param answers collects responses, which are sent once all changes of the batch are committed
   */
  default void answer(long nowMs, Effects answers) {}

  /**
   * Fails the operation because the write failed or the group is closed. Its changes have been
   * undone.
   */
  void refuse(ErrorCode error, Effects out);
}
