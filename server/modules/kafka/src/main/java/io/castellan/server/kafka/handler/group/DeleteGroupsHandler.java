package io.castellan.server.kafka.handler.group;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.DeleteGroups;
import io.castellan.kafka.protocol.message.DeleteGroups.Response.DeletableGroupResult;
import io.castellan.server.kafka.coordinator.CoordinatorRouter;
import io.castellan.server.kafka.group.GroupCoordinatorShard;
import io.castellan.server.kafka.handler.OrderedAsyncResultCollector;
import io.castellan.server.kafka.network.KafkaApiHandler;
import io.castellan.server.kafka.network.KafkaRequestResponder;
import io.castellan.server.kafka.network.RequestContext;
import io.castellan.server.kafka.security.KafkaAclOperation;
import java.util.List;
import java.util.function.Consumer;

/**
 * Handles DeleteGroups: deletes empty groups and their offsets, and responds once the deletion is
 * in the log.
 *
 * <p>Versions 0 to 3. A group with members gets NON_EMPTY_GROUP, and an unknown group
 * GROUP_ID_NOT_FOUND.
 */
public final class DeleteGroupsHandler
    implements KafkaApiHandler<DeleteGroups.Request, DeleteGroups.Response> {
  private final CoordinatorRouter<GroupCoordinatorShard> groups;

  public DeleteGroupsHandler(CoordinatorRouter<GroupCoordinatorShard> groups) {
    this.groups = groups;
  }

  @Override
  public void handle(
      RequestContext context,
      DeleteGroups.Request request,
      KafkaRequestResponder<DeleteGroups.Response> responder) {
    // A duplicate group ID is deleted once and appears once in the response.
    List<String> names = request.groupsNames().stream().distinct().toList();
    OrderedAsyncResultCollector<DeletableGroupResult> results =
        new OrderedAsyncResultCollector<>(
            names.size(), all -> responder.send(new DeleteGroups.Response(0, all)));
    for (int i = 0; i < names.size(); i++) {
      int slot = i;
      String groupId = names.get(i);
      Consumer<ErrorCode> done =
          error -> results.set(slot, new DeletableGroupResult(groupId, error.code(), null));
      if (context.authorizeGroup(KafkaAclOperation.DELETE, groupId)) {
        groups.submit(
            groupId, (shard, nowMs, out) -> shard.deleteGroup(groupId, done, nowMs, out), done);
      } else {
        done.accept(ErrorCode.GROUP_AUTHORIZATION_FAILED);
      }
    }
  }
}
