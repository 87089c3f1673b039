package io.castellan.server.kafka.group.common;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.coordinator.CoordinatorRecordsAndResponses;

/**
 * An operation on a group, caused by a request or a timer. Several operations may share one log
 * batch: first each applies its changes, then the target assignment is updated once, then each
 * builds its response.
 */
public interface GroupCoordinatorOperation {
  /** Applies the operation's changes to the group's state. */
  default void apply(long nowMs) {}

  /**
   * Reconciles the member with the target assignment and responds.
   *
   * @param responses collects responses, which are sent once all changes of the batch are committed
   */
  default void respond(long nowMs, CoordinatorRecordsAndResponses responses) {}

  /**
   * Fails the operation because the write failed or the group is closed. Its changes have been
   * undone.
   */
  void reject(ErrorCode error, CoordinatorRecordsAndResponses out);
}
