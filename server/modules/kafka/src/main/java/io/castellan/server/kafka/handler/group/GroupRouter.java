package io.castellan.server.kafka.handler.group;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.coordinator.CoordinatorResult;
import io.castellan.server.kafka.coordinator.CoordinatorRouter;
import io.castellan.server.kafka.group.GroupCoordinatorShard;
import io.castellan.server.kafka.group.common.GroupKind;
import io.castellan.server.kafka.group.common.ModernGroup;
import io.castellan.server.kafka.group.share.ShareGroup;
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
    /** The flag says whether a group of another type has the ID. */
    void accept(ErrorCode error, boolean isOtherType);
  }

  public static GroupRouter<ShareGroup> ofShareGroups(
      CoordinatorRouter<GroupCoordinatorShard> shards) {
    return new GroupRouter<>(shards, GroupKind.SHARE, ShareGroup.class);
  }

  /** Returns the message that admin tools display, or null if the error code is sufficient. */
  public static @Nullable String message(String groupId, ErrorCode error) {
    return error == ErrorCode.GROUP_ID_NOT_FOUND ? "Group " + groupId + " not found." : null;
  }

  /** Like {@link #message(String, ErrorCode)}, for APIs that report a group of another type. */
  @Nullable String message(String groupId, ErrorCode error, boolean isOtherType) {
    return error == ErrorCode.GROUP_ID_NOT_FOUND && isOtherType
        ? "Group " + groupId + " is not a " + kind.text() + " group."
        : message(groupId, error);
  }

  /** Submits a task to a group, which may be created if it does not exist. */
  public void submit(String groupId, boolean createIfMissing, Task<G> task, ErrorCallback onError) {
    dispatch(groupId, shard -> createIfMissing, task, onError);
  }

  /** Submits an admin's task. The group is created first if no group of any type has that ID. */
  public void submitOrCreate(String groupId, Task<G> task, ErrorCallback onError) {
    dispatch(groupId, shard -> !shard.hasGroup(groupId), task, onError);
  }

  private void dispatch(
      String groupId,
      Predicate<GroupCoordinatorShard> shouldCreate,
      Task<G> task,
      ErrorCallback onError) {
    shards.submit(
        groupId,
        (shard, nowMs, out) ->
            shard.withGroup(
                groupId,
                kind,
                type,
                shouldCreate.test(shard),
                group -> task.run(group, nowMs, out),
                error ->
                    out.respond(
                        isOtherType -> onError.accept(error, isOtherType), shard.hasGroup(groupId)),
                nowMs,
                out),
        error -> onError.accept(error, false));
  }
}
