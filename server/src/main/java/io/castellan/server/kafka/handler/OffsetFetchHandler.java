package io.castellan.server.kafka.handler;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.OffsetFetch;
import io.castellan.server.kafka.Answer;
import io.castellan.server.kafka.Handler;
import io.castellan.server.kafka.RequestContext;
import io.castellan.server.kafka.acl.Operation;
import io.castellan.server.kafka.acl.ResourceType;
import io.castellan.server.kafka.cluster.ClusterImage;
import io.castellan.server.kafka.group.GroupShard;
import io.castellan.server.kafka.group.ZooKeeperOffsets;
import io.castellan.server.kafka.group.base.Group;
import io.castellan.server.kafka.shard.KeyedShards;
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
    implements Handler<OffsetFetch.Request, OffsetFetch.Response> {
  private static final int TOP_LEVEL_ERROR_SINCE = 2;
  private static final int GROUPS_SINCE = 8;
  private static final int IDS_SINCE = 10;

  private final KeyedShards<GroupShard> groups;
  private final Supplier<ClusterImage> cluster;
  private final OldOffsets oldOffsets;

  /**
   * Creates the handler.
   *
   * @param zooKeeper the offset store for version 0
   */
  public OffsetFetchHandler(
      KeyedShards<GroupShard> groups, Supplier<ClusterImage> cluster, ZooKeeperOffsets zooKeeper) {
    this.groups = groups;
    this.cluster = cluster;
    this.oldOffsets = new OldOffsets(zooKeeper, cluster, 0);
  }

  @Override
  public void handle(
      RequestContext context, OffsetFetch.Request request, Answer<OffsetFetch.Response> answer) {
    if (context.version() == 0) {
      oldOffsets.fetch(context, request, answer);
      return;
    }
    if (context.version() >= GROUPS_SINCE) {
      fetchGroups(context, request, answer);
      return;
    }
    ErrorsAt errorsAt =
        context.version() < TOP_LEVEL_ERROR_SINCE ? ErrorsAt.PARTITIONS : ErrorsAt.TOP;
    CommittedOffsets wanted =
        CommittedOffsets.named(
            request.topics(),
            cluster.get(),
            request.requireStable(),
            visible(context, request.topics() != null));
    if (!context.mayWithGroup(Operation.DESCRIBE, request.groupId())) {
      answer.send(failed(wanted, errorsAt, ErrorCode.GROUP_AUTHORIZATION_FAILED));
      return;
    }
    groups.submit(
        request.groupId(),
        (shard, nowMs, out) ->
            out.answer(
                answer::send,
                new OffsetFetch.Response(
                    0, wanted.topics(shard, request.groupId()), ErrorCode.NONE.code(), List.of())),
        error -> answer.send(failed(wanted, errorsAt, error)));
  }

  private static OffsetFetch.Response failed(
      CommittedOffsets wanted, ErrorsAt errorsAt, ErrorCode error) {
    return errorsAt == ErrorsAt.TOP
        ? new OffsetFetch.Response(0, List.of(), error.code(), List.of())
        : new OffsetFetch.Response(0, wanted.topicsWith(error), ErrorCode.NONE.code(), List.of());
  }

  /**
   * Returns the topic authorization check. Denials are logged only for topics that the request
   * lists; others are silently filtered out.
   */
  private static Predicate<String> visible(RequestContext context, boolean named) {
    return topic ->
        named
            ? context.mayWithTopic(Operation.DESCRIBE, topic)
            : context.sees(ResourceType.TOPIC, topic);
  }

  private enum ErrorsAt {
    TOP,
    PARTITIONS
  }

  /** Looks up each group in its own shard, and sends the response after the last one. */
  private void fetchGroups(
      RequestContext context, OffsetFetch.Request request, Answer<OffsetFetch.Response> answer) {
    List<OffsetFetch.Request.Group> groupsWanted = request.groups();
    int count = groupsWanted.size();
    if (count == 0) {
      answer.send(new OffsetFetch.Response(0, List.of(), ErrorCode.NONE.code(), List.of()));
      return;
    }
    if (count > 1
        && groupsWanted.stream().map(OffsetFetch.Request.Group::groupId).distinct().count()
            < count) {
      context.onRepeatedResults();
    }
    boolean byId = context.version() >= IDS_SINCE;
    ClusterImage image = cluster.get();
    AtomicReferenceArray<OffsetFetch.Response.Group> found = new AtomicReferenceArray<>(count);
    AtomicInteger left = new AtomicInteger(count);
    // Duplicate entries of a group share the list of all its offsets, which may be long.
    Map<String, List<OffsetFetch.Response.Topics>> allOffsets = new ConcurrentHashMap<>();
    for (int i = 0; i < count; i++) {
      int place = i;
      OffsetFetch.Request.Group group = groupsWanted.get(i);
      CommittedOffsets wanted =
          CommittedOffsets.inGroup(
              group.topics(),
              image,
              byId,
              request.requireStable(),
              visible(context, group.topics() != null));
      if (!context.mayWithGroup(Operation.DESCRIBE, group.groupId())) {
        short denied = ErrorCode.GROUP_AUTHORIZATION_FAILED.code();
        finish(
            new OffsetFetch.Response.Group(group.groupId(), List.of(), denied),
            place,
            found,
            left,
            answer);
        continue;
      }
      groups.submit(
          group.groupId(),
          (shard, nowMs, out) ->
              out.answer(
                  result -> finish(result, place, found, left, answer),
                  fetch(shard, group, wanted, allOffsets)),
          error ->
              finish(
                  new OffsetFetch.Response.Group(group.groupId(), List.of(), error.code()),
                  place,
                  found,
                  left,
                  answer));
    }
  }

  /**
   * Fetches one group's offsets. A member of a consumer group (KIP-848) must send its current
   * member epoch.
   */
  private static OffsetFetch.Response.Group fetch(
      GroupShard shard,
      OffsetFetch.Request.Group asked,
      CommittedOffsets wanted,
      Map<String, List<OffsetFetch.Response.Topics>> allOffsets) {
    Group group = shard.group(asked.groupId());
    ErrorCode error =
        group == null ? ErrorCode.NONE : group.checkFetch(asked.memberId(), asked.memberEpoch());
    List<OffsetFetch.Response.Topics> topics;
    if (error != ErrorCode.NONE) {
      topics = List.of();
    } else if (asked.topics() == null) {
      topics = allOffsets.computeIfAbsent(asked.groupId(), id -> wanted.groupTopics(shard, id));
    } else {
      topics = wanted.groupTopics(shard, asked.groupId());
    }
    return new OffsetFetch.Response.Group(asked.groupId(), topics, error.code());
  }

  private static void finish(
      OffsetFetch.Response.Group group,
      int place,
      AtomicReferenceArray<OffsetFetch.Response.Group> found,
      AtomicInteger left,
      Answer<OffsetFetch.Response> answer) {
    found.set(place, group);
    if (left.decrementAndGet() == 0) {
      List<OffsetFetch.Response.Group> all = new ArrayList<>();
      for (int i = 0; i < found.length(); i++) {
        all.add(found.get(i));
      }
      answer.send(new OffsetFetch.Response(0, List.of(), ErrorCode.NONE.code(), all));
    }
  }
}
