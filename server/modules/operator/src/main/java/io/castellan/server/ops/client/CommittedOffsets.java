package io.castellan.server.ops.client;

import io.castellan.kafka.protocol.message.DescribeShareGroupOffsets;
import io.castellan.kafka.protocol.message.OffsetFetch;
import io.castellan.server.kafkaclient.ClusterException;
import io.castellan.server.kafkaclient.KafkaCall;
import io.castellan.server.kafkaclient.PartitionId;
import io.castellan.server.lag.Position;
import io.castellan.server.ops.OperationException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/**
 * Fetches the committed offsets of many groups, in batches and from their coordinators in parallel.
 * The brokers omit the topics that the user may not describe.
 */
public final class CommittedOffsets {
  /**
   * The maximum number of groups per offset request. It limits the response size and the time that
   * one request occupies a coordinator.
   */
  private static final int GROUPS_PER_REQUEST = 50;

  /**
   * The HTTP status that the console reports if the broker supports no usable version of a Kafka
   * API.
   */
  private static final int UNSUPPORTED = 501;

  private CommittedOffsets() {}

  private record GroupResult(String groupId, short errorCode, Map<PartitionId, Position> offsets) {}

  private record Batch(
      int coordinatorId, List<String> groupIds, CompletableFuture<List<GroupResult>> results) {}

  /**
   * Passes each group's committed offsets to a callback, and each distinct error message once to
   * {@code onFailure}. Only one response per coordinator is held in memory at a time.
   */
  public static void forEach(
      KafkaClusterClient kafka,
      Collection<ListGroupsEntry> groups,
      BiConsumer<String, Map<PartitionId, Position>> onGroup,
      Consumer<String> onFailure) {
    Set<Short> reportedErrors = new HashSet<>();
    Consumer<GroupResult> onResult =
        result -> {
          if (result.errorCode() == 0) {
            onGroup.accept(result.groupId(), result.offsets());
          } else if (reportedErrors.add(result.errorCode())) {
            onFailure.accept(
                ClusterException.describe(
                    result.errorCode(), null, "fetch the offsets of group " + result.groupId()));
          }
        };
    for (boolean share : new boolean[] {false, true}) {
      Map<Integer, List<String>> remaining = new TreeMap<>();
      for (ListGroupsEntry group : groups) {
        if (group.isShareGroup() == share) {
          remaining.computeIfAbsent(group.coordinatorId(), id -> new ArrayList<>()).add(group.id());
        }
      }
      while (!remaining.isEmpty()) {
        for (Batch batch : sendNextBatches(kafka, remaining, share)) {
          try {
            await(kafka, batch, share).forEach(onResult);
          } catch (OperationException e) {
            remaining.remove(batch.coordinatorId());
            onFailure.accept(e.getMessage());
          }
        }
      }
    }
  }

  /**
   * Sends each coordinator one offset request for its next batch of groups, and removes those
   * groups from {@code remaining}.
   */
  private static List<Batch> sendNextBatches(
      KafkaClusterClient kafka, Map<Integer, List<String>> remaining, boolean share) {
    List<Batch> batches = new ArrayList<>();
    remaining.forEach(
        (coordinatorId, groupIds) -> {
          List<String> next = groupIds.subList(0, Math.min(groupIds.size(), GROUPS_PER_REQUEST));
          List<String> ids = List.copyOf(next);
          next.clear();
          KafkaCall<?, List<GroupResult>> call = share ? shareGroupsCall(ids) : batchedCall(ids);
          batches.add(new Batch(coordinatorId, ids, kafka.sendAsync(coordinatorId, call)));
        });
    remaining.values().removeIf(List::isEmpty);
    return batches;
  }

  /** Falls back to one request per group for a broker before Kafka 3.0 (KIP-709). */
  private static List<GroupResult> await(KafkaClusterClient kafka, Batch batch, boolean share) {
    try {
      return KafkaClusterClient.await(batch.results());
    } catch (OperationException e) {
      if (share || e.status() != UNSUPPORTED) {
        throw e;
      }
    }
    List<CompletableFuture<GroupResult>> pending = new ArrayList<>();
    for (String groupId : batch.groupIds()) {
      pending.add(kafka.sendAsync(batch.coordinatorId(), singleGroupCall(groupId)));
    }
    return pending.stream().map(KafkaClusterClient::await).toList();
  }

  /**
   * Builds an OffsetFetch request for several groups. It uses at most version 9, because later
   * versions identify topics only by id.
   */
  private static KafkaCall<?, List<GroupResult>> batchedCall(List<String> groupIds) {
    List<OffsetFetch.Request.Group> groups =
        groupIds.stream().map(id -> new OffsetFetch.Request.Group(id, null, -1, null)).toList();
    return KafkaCall.of(
            new OffsetFetch.Request("", List.of(), groups, false), OffsetFetch.Response.class)
        .versions(8, 9)
        .map(response -> response.groups().stream().map(CommittedOffsets::toResult).toList());
  }

  private static KafkaCall<?, GroupResult> singleGroupCall(String groupId) {
    return KafkaCall.of(
            new OffsetFetch.Request(groupId, null, List.of(), false), OffsetFetch.Response.class)
        .versions(2, 7)
        .map(
            response -> {
              Map<PartitionId, Position> offsets = new HashMap<>();
              for (OffsetFetch.Response.Topic topic : response.topics()) {
                for (OffsetFetch.Response.Partition p : topic.partitions()) {
                  add(offsets, topic.name(), p.partitionIndex(), p.committedOffset(), -1);
                }
              }
              return new GroupResult(groupId, response.errorCode(), offsets);
            });
  }

  private static KafkaCall<?, List<GroupResult>> shareGroupsCall(List<String> groupIds) {
    List<DescribeShareGroupOffsets.Request.Group> groups =
        groupIds.stream().map(id -> new DescribeShareGroupOffsets.Request.Group(id, null)).toList();
    return KafkaCall.of(
            new DescribeShareGroupOffsets.Request(groups), DescribeShareGroupOffsets.Response.class)
        .map(response -> response.groups().stream().map(CommittedOffsets::toResult).toList());
  }

  private static GroupResult toResult(OffsetFetch.Response.Group group) {
    Map<PartitionId, Position> offsets = new HashMap<>();
    for (OffsetFetch.Response.Topics topic : group.topics()) {
      for (OffsetFetch.Response.Partitions p : topic.partitions()) {
        add(offsets, topic.name(), p.partitionIndex(), p.committedOffset(), -1);
      }
    }
    return new GroupResult(group.groupId(), group.errorCode(), offsets);
  }

  private static GroupResult toResult(DescribeShareGroupOffsets.Response.Group group) {
    Map<PartitionId, Position> offsets = new HashMap<>();
    for (DescribeShareGroupOffsets.Response.Topic topic : group.topics()) {
      for (DescribeShareGroupOffsets.Response.Partition p : topic.partitions()) {
        add(offsets, topic.topicName(), p.partitionIndex(), p.startOffset(), p.lag());
      }
    }
    return new GroupResult(group.groupId(), group.errorCode(), offsets);
  }

  /**
   * Adds a partition's offset unless it is -1, which the broker returns for an error or a missing
   * offset.
   */
  private static void add(
      Map<PartitionId, Position> offsets, String topic, int partition, long offset, long lag) {
    if (offset >= 0) {
      offsets.put(new PartitionId(topic, partition), new Position(offset, lag));
    }
  }
}
