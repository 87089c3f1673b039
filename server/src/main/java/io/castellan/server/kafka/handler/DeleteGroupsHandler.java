package io.castellan.server.kafka.handler;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.DeleteGroups;
import io.castellan.server.kafka.Answer;
import io.castellan.server.kafka.Handler;
import io.castellan.server.kafka.RequestContext;
import io.castellan.server.kafka.acl.Operation;
import io.castellan.server.kafka.group.GroupShard;
import io.castellan.server.kafka.shard.KeyedShards;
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
    implements Handler<DeleteGroups.Request, DeleteGroups.Response> {
  private final KeyedShards<GroupShard> groups;

  public DeleteGroupsHandler(KeyedShards<GroupShard> groups) {
    this.groups = groups;
  }

  @Override
  public void handle(
      RequestContext context, DeleteGroups.Request request, Answer<DeleteGroups.Response> answer) {
    // A duplicate group ID is deleted once and appears once in the response.
    List<String> names = request.groupsNames().stream().distinct().toList();
    if (names.isEmpty()) {
      answer.send(new DeleteGroups.Response(0, List.of()));
      return;
    }
    AtomicReferenceArray<ErrorCode> outcome = new AtomicReferenceArray<>(names.size());
    AtomicInteger left = new AtomicInteger(names.size());
    for (int i = 0; i < names.size(); i++) {
      int place = i;
      String groupId = names.get(i);
      if (!context.mayWithGroup(Operation.DELETE, groupId)) {
        finish(ErrorCode.GROUP_AUTHORIZATION_FAILED, place, names, outcome, left, answer);
        continue;
      }
      groups.submit(
          groupId,
          (shard, nowMs, out) ->
              shard.deleteGroup(
                  groupId, error -> finish(error, place, names, outcome, left, answer), nowMs, out),
          error -> finish(error, place, names, outcome, left, answer));
    }
  }

  /** Records one group's result, and sends the response after the last one. */
  private static void finish(
      ErrorCode error,
      int place,
      List<String> names,
      AtomicReferenceArray<ErrorCode> outcome,
      AtomicInteger left,
      Answer<DeleteGroups.Response> answer) {
    outcome.set(place, error);
    if (left.decrementAndGet() == 0) {
      List<DeleteGroups.Response.DeletableGroupResult> results = new ArrayList<>();
      for (int i = 0; i < names.size(); i++) {
        results.add(
            new DeleteGroups.Response.DeletableGroupResult(
                names.get(i), outcome.get(i).code(), null));
      }
      answer.send(new DeleteGroups.Response(0, results));
    }
  }
}
