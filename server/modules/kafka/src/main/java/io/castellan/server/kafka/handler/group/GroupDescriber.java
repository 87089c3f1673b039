package io.castellan.server.kafka.handler.group;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.handler.AuthorizedOperations;
import io.castellan.server.kafka.handler.OrderedAsyncResultCollector;
import io.castellan.server.kafka.handler.RequestDeduplicator;
import io.castellan.server.kafka.network.RequestContext;
import io.castellan.server.kafka.security.KafkaAclOperation;
import io.castellan.server.kafka.security.ResourceType;
import java.util.List;
import java.util.function.BiFunction;
import java.util.function.Consumer;

/**
 * Describes one group of a DescribeGroups, ConsumerGroupDescribe, ShareGroupDescribe or
 * StreamsGroupDescribe request.
 *
 * @param <R> the response's entry for a group
 */
public interface GroupDescriber<R> {
  /**
   * Describes a group that the client may describe.
   *
   * @param operations the client's authorized operations on the group, as the response reports them
   * @param callback called once, on any thread
   */
  void describe(String groupId, int operations, Consumer<R> callback);

  /** Authorizes and describes each distinct group, and returns one entry per requested ID. */
  static <R> void describeAll(
      RequestContext context,
      List<String> groupIds,
      boolean includeOperations,
      BiFunction<String, ErrorCode, R> errorResult,
      GroupDescriber<R> describer,
      Consumer<List<R>> done) {
    RequestDeduplicator<String> deduplicator = RequestDeduplicator.of(groupIds);
    List<String> ids = deduplicator.distinct();
    OrderedAsyncResultCollector<R> outcomes =
        new OrderedAsyncResultCollector<>(
            ids.size(), all -> done.accept(deduplicator.expand(context, all)));
    for (int i = 0; i < ids.size(); i++) {
      int slot = i;
      String groupId = ids.get(i);
      if (!context.authorizeGroup(KafkaAclOperation.DESCRIBE, groupId)) {
        outcomes.set(slot, errorResult.apply(groupId, ErrorCode.GROUP_AUTHORIZATION_FAILED));
        continue;
      }
      int operations =
          includeOperations
              ? AuthorizedOperations.forResource(context, ResourceType.GROUP, groupId)
              : AuthorizedOperations.OMITTED;
      describer.describe(groupId, operations, result -> outcomes.set(slot, result));
    }
  }
}
