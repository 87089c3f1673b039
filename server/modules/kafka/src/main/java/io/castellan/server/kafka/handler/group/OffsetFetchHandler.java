package io.castellan.server.kafka.handler.group;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.OffsetFetch;
import io.castellan.server.kafka.coordinator.CoordinatorRouter;
import io.castellan.server.kafka.group.GroupCoordinatorShard;
import io.castellan.server.kafka.group.LegacyZkOffsetStorage;
import io.castellan.server.kafka.group.common.Group;
import io.castellan.server.kafka.metadata.ClusterImage;
import io.castellan.server.kafka.network.KafkaApiHandler;
import io.castellan.server.kafka.network.KafkaRequestResponder;
import io.castellan.server.kafka.network.RequestContext;
import io.castellan.server.kafka.security.KafkaAclOperation;
import io.castellan.server.kafka.security.ResourceType;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Handles OffsetFetch: returns groups' committed offsets.
 *
 * <p>Versions 0 to 10. Version 0 reads from ZooKeeper. Before version 2 the topics must be listed
 * and errors are reported per partition. Version 8 fetches several groups at once, and version 10
 * uses topic IDs. A partition without a committed offset gets -1 and no error. From version 7 a
 * client can require stable offsets, and gets {@code UNSTABLE_OFFSET_COMMIT} while an open
 * transaction may change them.
 */
public final class OffsetFetchHandler
    implements KafkaApiHandler<OffsetFetch.Request, OffsetFetch.Response> {
  private static final int TOP_LEVEL_ERROR_SINCE = 2;
  private static final int GROUPS_SINCE = 8;
  private static final int IDS_SINCE = 10;

  private final CoordinatorRouter<GroupCoordinatorShard> groups;
  private final Supplier<ClusterImage> cluster;
  private final LegacyZkOffsetsHandler zkOffsets;

  /**
   * Creates the handler.
   *
   * @param zooKeeper the offset store for version 0
   */
  public OffsetFetchHandler(
      CoordinatorRouter<GroupCoordinatorShard> groups,
      Supplier<ClusterImage> cluster,
      LegacyZkOffsetStorage zooKeeper) {
    this.groups = groups;
    this.cluster = cluster;
    this.zkOffsets = new LegacyZkOffsetsHandler(zooKeeper, cluster, 0);
  }

  @Override
  public void handle(
      RequestContext context,
      OffsetFetch.Request request,
      KafkaRequestResponder<OffsetFetch.Response> responder) {
    if (context.version() == 0) {
      zkOffsets.fetch(context, request, responder);
      return;
    }
    if (context.version() >= GROUPS_SINCE) {
      fetchGroups(context, request, responder);
      return;
    }
    ErrorPlacement errorPlacement =
        context.version() < TOP_LEVEL_ERROR_SINCE ? ErrorPlacement.PARTITIONS : ErrorPlacement.TOP;
    OffsetFetchPartitionSelector query =
        OffsetFetchPartitionSelector.forSingleGroup(
            request.topics(),
            cluster.get(),
            request.requireStable(),
            topicFilter(context, request.topics() != null));
    if (!context.authorizeGroup(KafkaAclOperation.DESCRIBE, request.groupId())) {
      responder.send(errorResponse(query, errorPlacement, ErrorCode.GROUP_AUTHORIZATION_FAILED));
      return;
    }
    groups.submit(
        request.groupId(),
        (shard, nowMs, out) ->
            out.respond(
                responder::send,
                new OffsetFetch.Response(
                    0, query.topics(shard, request.groupId()), ErrorCode.NONE.code(), List.of())),
        error -> responder.send(errorResponse(query, errorPlacement, error)));
  }

  private static OffsetFetch.Response errorResponse(
      OffsetFetchPartitionSelector query, ErrorPlacement errorPlacement, ErrorCode error) {
    return errorPlacement == ErrorPlacement.TOP
        ? new OffsetFetch.Response(0, List.of(), error.code(), List.of())
        : new OffsetFetch.Response(
            0, query.topicsWithError(error), ErrorCode.NONE.code(), List.of());
  }

  /**
   * Returns a predicate that tests whether the client may describe a topic. A denial is logged only
   * if the request named its topics. If it asked for all offsets, unauthorized topics are omitted
   * silently.
   */
  private static Predicate<String> topicFilter(RequestContext context, boolean topicsListed) {
    return topic ->
        topicsListed
            ? context.authorizeTopic(KafkaAclOperation.DESCRIBE, topic)
            : context.canDescribe(ResourceType.TOPIC, topic);
  }

  private enum ErrorPlacement {
    TOP,
    PARTITIONS
  }

  /**
   * Fetches each group's offsets from the coordinator shard that owns the group. Sends the
   * OffsetFetch response once all groups have a result.
   */
  private void fetchGroups(
      RequestContext context,
      OffsetFetch.Request request,
      KafkaRequestResponder<OffsetFetch.Response> responder) {
    List<OffsetFetch.Request.Group> requestedGroups = request.groups();
    int count = requestedGroups.size();
    if (count == 0) {
      responder.send(new OffsetFetch.Response(0, List.of(), ErrorCode.NONE.code(), List.of()));
      return;
    }
    if (count > 1
        && requestedGroups.stream().map(OffsetFetch.Request.Group::groupId).distinct().count()
            < count) {
      context.onRepeatedResults();
    }
    boolean byId = context.version() >= IDS_SINCE;
    ClusterImage image = cluster.get();
    AtomicReferenceArray<OffsetFetch.Response.Group> results = new AtomicReferenceArray<>(count);
    AtomicInteger remaining = new AtomicInteger(count);
    // A request may list the same group several times, each time asking for all of its offsets.
    // Those results share one list to save memory.
    Map<String, List<OffsetFetch.Response.Topics>> allOffsets = new ConcurrentHashMap<>();
    for (int i = 0; i < count; i++) {
      int resultIndex = i;
      OffsetFetch.Request.Group group = requestedGroups.get(i);
      OffsetFetchPartitionSelector query =
          OffsetFetchPartitionSelector.forBatchedGroup(
              group.topics(),
              image,
              byId,
              request.requireStable(),
              topicFilter(context, group.topics() != null));
      if (!context.authorizeGroup(KafkaAclOperation.DESCRIBE, group.groupId())) {
        short denied = ErrorCode.GROUP_AUTHORIZATION_FAILED.code();
        finish(
            new OffsetFetch.Response.Group(group.groupId(), List.of(), denied),
            resultIndex,
            results,
            remaining,
            responder);
        continue;
      }
      groups.submit(
          group.groupId(),
          (shard, nowMs, out) ->
              out.respond(
                  result -> finish(result, resultIndex, results, remaining, responder),
                  fetch(shard, group, query, allOffsets)),
          error ->
              finish(
                  new OffsetFetch.Response.Group(group.groupId(), List.of(), error.code()),
                  resultIndex,
                  results,
                  remaining,
                  responder));
    }
  }

  /**
   * Fetches one group's offsets. A member of a consumer group (KIP-848) must send its current
   * member epoch.
   */
  private static OffsetFetch.Response.Group fetch(
      GroupCoordinatorShard shard,
      OffsetFetch.Request.Group requestedGroup,
      OffsetFetchPartitionSelector query,
      Map<String, List<OffsetFetch.Response.Topics>> allOffsets) {
    Group group = shard.group(requestedGroup.groupId());
    ErrorCode error =
        group == null
            ? ErrorCode.NONE
            : group.validateOffsetFetch(requestedGroup.memberId(), requestedGroup.memberEpoch());
    List<OffsetFetch.Response.Topics> topics;
    if (error != ErrorCode.NONE) {
      topics = List.of();
    } else if (requestedGroup.topics() == null) {
      topics =
          allOffsets.computeIfAbsent(requestedGroup.groupId(), id -> query.groupTopics(shard, id));
    } else {
      topics = query.groupTopics(shard, requestedGroup.groupId());
    }
    return new OffsetFetch.Response.Group(requestedGroup.groupId(), topics, error.code());
  }

  private static void finish(
      OffsetFetch.Response.Group group,
      int resultIndex,
      AtomicReferenceArray<OffsetFetch.Response.Group> results,
      AtomicInteger remaining,
      KafkaRequestResponder<OffsetFetch.Response> responder) {
    results.set(resultIndex, group);
    if (remaining.decrementAndGet() == 0) {
      List<OffsetFetch.Response.Group> all = new ArrayList<>();
      for (int i = 0; i < results.length(); i++) {
        all.add(results.get(i));
      }
      responder.send(new OffsetFetch.Response(0, List.of(), ErrorCode.NONE.code(), all));
    }
  }
}
