package io.castellan.server.kafka.group.common;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.coordinator.CoordinatorResult;

/**
 * An operation on a group, caused by a request or a timer. Several operations may share one log
 * write. First, all of them apply their changes. Then the target assignment is updated once.
 * Finally, each operation builds its response.
 */
public interface GroupCoordinatorOperation {
  /** Applies the operation's changes to the group's state. */
  default void apply(long nowMs) {}

  /**
   * Builds the operation's response, after reconciling the requesting member with the target
   * assignment.
   *
   * @param responses collects responses, which are sent once the log write that includes this
   *     operation is committed
   */
  default void respond(long nowMs, CoordinatorResult responses) {}

  /**
   * Fails the operation because the write failed or the group is closed. Its changes have been
   * undone.
   */
  void reject(ErrorCode error, CoordinatorResult out);
}
