package io.castellan.server.kafka.handler;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.group.GroupShard;
import io.castellan.server.kafka.group.base.GroupKind;
import io.castellan.server.kafka.group.share.ShareGroup;
import io.castellan.server.kafka.shard.Effects;
import io.castellan.server.kafka.shard.KeyedShards;
import java.util.function.Consumer;
import java.util.function.Predicate;

/** Routes requests to share groups on their coordinator shards. */
record ShareGroups(KeyedShards<GroupShard> shards) {

  /** An operation on a share group. */
  interface Task {
    /** Runs the operation on the group's lane. */
    void run(ShareGroup group, long nowMs, Effects out);
  }

  /**
   * Submits an operation to a group.
   *
   * @param joins whether to create the group if it does not exist
   * @param refused called instead with {@code GROUP_ID_NOT_FOUND} or a coordinator error
   */
  void ask(String groupId, boolean joins, Task task, Consumer<ErrorCode> refused) {
    submit(groupId, shard -> joins, task, refused);
  }

  /**
   * Submits an admin operation, creating the share group only if no group of any type has that ID.
   */
  void askOrMake(String groupId, Task task, Consumer<ErrorCode> refused) {
    submit(groupId, shard -> !shard.knows(groupId), task, refused);
  }

  private void submit(
      String groupId, Predicate<GroupShard> makes, Task task, Consumer<ErrorCode> refused) {
    shards.submit(
        groupId,
        (shard, nowMs, out) ->
            shard.ask(
                groupId,
                GroupKind.SHARE,
                ShareGroup.class,
                makes.test(shard),
                group -> task.run(group, nowMs, out),
                error -> out.answer(refused, error),
                nowMs,
                out),
        refused);
  }
}
