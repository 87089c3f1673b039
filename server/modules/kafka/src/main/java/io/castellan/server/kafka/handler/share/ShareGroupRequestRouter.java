package io.castellan.server.kafka.handler.share;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.coordinator.CoordinatorResult;
import io.castellan.server.kafka.coordinator.CoordinatorRouter;
import io.castellan.server.kafka.group.GroupCoordinatorShard;
import io.castellan.server.kafka.group.common.GroupKind;
import io.castellan.server.kafka.group.share.ShareGroup;
import java.util.function.Consumer;
import java.util.function.Predicate;

/** Routes requests to share groups on their coordinator shards. */
record ShareGroupRequestRouter(CoordinatorRouter<GroupCoordinatorShard> shards) {

  /** A task that the group coordinator runs on a share group. */
  interface Task {
    /** Runs this task on the lane of the coordinator shard that owns the share group. */
    void run(ShareGroup group, long nowMs, CoordinatorResult out);
  }

  /**
   * Submits an operation to a group.
   *
   * @param createIfMissing whether to create the group if it does not exist
   * @param onError called instead with {@code GROUP_ID_NOT_FOUND} or a coordinator error
   */
  void submit(String groupId, boolean createIfMissing, Task task, Consumer<ErrorCode> onError) {
    dispatch(groupId, shard -> createIfMissing, task, onError);
  }

  /**
   * Submits an admin operation to a share group. The group is created first if no group of any type
   * has that ID.
   */
  void submitOrCreate(String groupId, Task task, Consumer<ErrorCode> onError) {
    dispatch(groupId, shard -> !shard.hasGroup(groupId), task, onError);
  }

  private void dispatch(
      String groupId,
      Predicate<GroupCoordinatorShard> shouldCreate,
      Task task,
      Consumer<ErrorCode> onError) {
    shards.submit(
        groupId,
        (shard, nowMs, out) ->
            shard.withGroup(
                groupId,
                GroupKind.SHARE,
                ShareGroup.class,
                shouldCreate.test(shard),
                group -> task.run(group, nowMs, out),
                error -> out.respond(onError, error),
                nowMs,
                out),
        onError);
  }
}
