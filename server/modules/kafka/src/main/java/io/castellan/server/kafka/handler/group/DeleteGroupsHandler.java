package io.castellan.server.kafka.handler.group;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.DeleteGroups;
import io.castellan.server.kafka.coordinator.CoordinatorRouter;
import io.castellan.server.kafka.group.GroupCoordinatorShard;
import io.castellan.server.kafka.network.KafkaApiHandler;
import io.castellan.server.kafka.network.KafkaRequestResponder;
import io.castellan.server.kafka.network.RequestContext;
import io.castellan.server.kafka.security.KafkaAclOperation;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReferenceArray;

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
    if (names.isEmpty()) {
      responder.send(new DeleteGroups.Response(0, List.of()));
      return;
    }
    AtomicReferenceArray<ErrorCode> errors = new AtomicReferenceArray<>(names.size());
    AtomicInteger remaining = new AtomicInteger(names.size());
    for (int i = 0; i < names.size(); i++) {
      int resultIndex = i;
      String groupId = names.get(i);
      if (!context.authorizeGroup(KafkaAclOperation.DELETE, groupId)) {
        finish(
            ErrorCode.GROUP_AUTHORIZATION_FAILED, resultIndex, names, errors, remaining, responder);
        continue;
      }
      groups.submit(
          groupId,
          (shard, nowMs, out) ->
              shard.deleteGroup(
                  groupId,
                  error -> finish(error, resultIndex, names, errors, remaining, responder),
                  nowMs,
                  out),
          error -> finish(error, resultIndex, names, errors, remaining, responder));
    }
  }

  /**
   * Records the result of deleting one group. Sends the DeleteGroups response once all groups have
   * a result.
   */
  private static void finish(
      ErrorCode error,
      int resultIndex,
      List<String> names,
      AtomicReferenceArray<ErrorCode> errors,
      AtomicInteger remaining,
      KafkaRequestResponder<DeleteGroups.Response> responder) {
    errors.set(resultIndex, error);
    if (remaining.decrementAndGet() == 0) {
      List<DeleteGroups.Response.DeletableGroupResult> results = new ArrayList<>();
      for (int i = 0; i < names.size(); i++) {
        results.add(
            new DeleteGroups.Response.DeletableGroupResult(
                names.get(i), errors.get(i).code(), null));
      }
      responder.send(new DeleteGroups.Response(0, results));
    }
  }
}
