package io.castellan.server.kafka.handler.group;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.coordinator.CoordinatorResult;
import io.castellan.server.kafka.coordinator.CoordinatorRouter;
import io.castellan.server.kafka.coordinator.CoordinatorRuntime;
import io.castellan.server.kafka.group.GroupCoordinatorShard;
import io.castellan.server.kafka.group.common.GroupException;
import io.castellan.server.kafka.group.common.GroupKind;
import io.castellan.server.kafka.group.common.MemberAssignment;
import io.castellan.server.kafka.group.common.ModernGroup;
import io.castellan.server.kafka.group.share.ShareGroup;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Routes requests to the groups of one type on their coordinator shards. */
public record GroupRouter<G extends ModernGroup<?, ?>>(
    CoordinatorRouter<GroupCoordinatorShard> shards, GroupKind kind, Class<G> type) {

  /** Runs on the lane of the coordinator shard that owns the group. */
  public interface Task<G> {
    void run(G group, long nowMs, CoordinatorResult out);
  }

  /** Called instead of the task with {@code GROUP_ID_NOT_FOUND} or a coordinator error. */
  public interface ErrorCallback {
    void accept(ErrorCode error, @Nullable String message);
  }

  public static GroupRouter<ShareGroup> ofShareGroups(
      CoordinatorRouter<GroupCoordinatorShard> shards) {
    return new GroupRouter<>(shards, GroupKind.SHARE, ShareGroup.class);
  }

  /** Returns the message that admin tools display, or null if the error code is sufficient. */
  public static @Nullable String message(String groupId, ErrorCode error) {
    return error == ErrorCode.GROUP_ID_NOT_FOUND ? "Group " + groupId + " not found." : null;
  }

  /** Submits a member's heartbeat. One that joins creates the group. */
  public void submitHeartbeat(
      String groupId, int memberEpoch, Task<G> task, Consumer<GroupException> onError) {
    dispatch(
        groupId,
        shard -> memberEpoch == MemberAssignment.JOIN_EPOCH,
        task,
        (error, message) ->
            onError.accept(
                new GroupException(
                    error,
                    message != null ? message : heartbeatMessage(groupId, memberEpoch, error))));
  }

  private @Nullable String heartbeatMessage(String groupId, int memberEpoch, ErrorCode error) {
    String name = kind.text();
    return error == ErrorCode.GROUP_ID_NOT_FOUND && memberEpoch >= 0
        ? Character.toUpperCase(name.charAt(0))
            + name.substring(1)
            + " group "
            + groupId
            + " not found."
        : message(groupId, error);
  }

  /** Submits a task to a group, which may be created if it does not exist. */
  public void submit(String groupId, boolean createIfMissing, Task<G> task, ErrorCallback onError) {
    dispatch(groupId, shard -> createIfMissing, task, withMessage(groupId, onError));
  }

  /** Submits an admin's task. The group is created first if no group of any type has that ID. */
  public void submitOrCreate(String groupId, Task<G> task, ErrorCallback onError) {
    dispatch(groupId, shard -> !shard.hasGroup(groupId), task, withMessage(groupId, onError));
  }

  /** Submits the task of a describe request. */
  public void submitDescribe(String groupId, Task<G> task, ErrorCallback onError) {
    dispatch(
        groupId,
        shard -> false,
        task,
        (error, message) -> {
          // Old consumers commit offsets under the empty ID. If they have, it is reported as a
          // group of another type, so that the client falls back to DescribeGroups.
          boolean invalid =
              groupId.isEmpty() && error == ErrorCode.GROUP_ID_NOT_FOUND && message == null;
          withMessage(groupId, onError)
              .accept(invalid ? ErrorCode.INVALID_GROUP_ID : error, message);
        });
  }

  private static ErrorCallback withMessage(String groupId, ErrorCallback onError) {
    return (error, message) ->
        onError.accept(error, message != null ? message : message(groupId, error));
  }

  private void dispatch(
      String groupId,
      Predicate<GroupCoordinatorShard> shouldCreate,
      Task<G> task,
      ErrorCallback onError) {
    Consumer<ErrorCode> onUnavailable = error -> onError.accept(error, null);
    shards.submit(
        groupId,
        new CoordinatorRuntime.Task<>() {
          @Override
          public void run(GroupCoordinatorShard shard, long nowMs, CoordinatorResult out) {
            if (shard.group(groupId) instanceof ModernGroup<?, ?> current
                && current.writeQueue.postpone(
                    (laterMs, next) -> run(shard, laterMs, next), onUnavailable)) {
              return;
            }
            shard.withGroup(
                groupId,
                kind,
                type,
                shouldCreate.test(shard),
                group -> task.run(group, nowMs, out),
                refusal ->
                    out.respond(code -> onError.accept(code, refusal.getMessage()), refusal.code()),
                nowMs,
                out);
          }
        },
        onUnavailable);
  }
}
