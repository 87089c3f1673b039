package io.castellan.server.ops.groups;

import io.castellan.server.failure.OperationException;

/**
 * A group as a {@link GroupAdmin} lists it.
 *
 * @param state empty if the listing does not include the state, so that the group must be described
 * @param coordinatorId -1 for a group in ZooKeeper
 */
public record ListedGroup(
    String id, GroupType type, String protocolType, String state, int coordinatorId) {
  public static final String EMPTY_STATE = "Empty";

  /** Returns the exception that rejects an operation because the group still has members. */
  public OperationException stillActive(String attempt) {
    return OperationException.conflict(
        "Cannot "
            + attempt
            + " group "
            + id
            + " while it has members. Stop all its clients, wait until its state is Empty, and try"
            + " again. A static or crashed member leaves only when its session times out.");
  }
}
