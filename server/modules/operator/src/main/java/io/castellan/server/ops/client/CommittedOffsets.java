package io.castellan.server.ops.client;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafkaclient.PartitionId;
import io.castellan.server.kafkaclient.admin.OffsetCalls;
import io.castellan.server.kafkaclient.admin.OffsetCalls.FetchedOffsets;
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

  /** The status of the failure if the broker supports no usable version of a Kafka API. */
  private static final int UNSUPPORTED = 501;

  private CommittedOffsets() {}

  private record Batch(
      int coordinatorId, List<String> groupIds, CompletableFuture<List<FetchedOffsets>> results) {}

  /**
   * Passes each group's committed offsets to a callback, and each distinct error message once to
   * {@code onFailure}. Only one response per coordinator is held in memory at a time.
   */
  public static void forEach(
      KafkaClusterClient kafka,
      Collection<ListGroupsEntry> groups,
      BiConsumer<String, Map<PartitionId, Position>> onGroup,
      Consumer<String> onFailure) {
    Set<ErrorCode> reportedErrors = new HashSet<>();
    Consumer<FetchedOffsets> onResult =
        result -> {
          if (!result.error().failed()) {
            Map<PartitionId, Position> positions = new HashMap<>();
            result
                .offsets()
                .forEach((id, at) -> positions.put(id, new Position(at.offset(), at.lag())));
            onGroup.accept(result.group(), positions);
          } else if (reportedErrors.add(result.error().code())) {
            onFailure.accept(
                result.error().describe("fetch the offsets of group " + result.group()));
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
          var call = share ? OffsetCalls.fetchShare(ids) : OffsetCalls.fetchAll(ids);
          batches.add(new Batch(coordinatorId, ids, kafka.sendAsync(coordinatorId, call)));
        });
    remaining.values().removeIf(List::isEmpty);
    return batches;
  }

  /** Falls back to one request per group for a broker before Kafka 3.0 (KIP-709). */
  private static List<FetchedOffsets> await(KafkaClusterClient kafka, Batch batch, boolean share) {
    try {
      return KafkaClusterClient.await(batch.results());
    } catch (OperationException e) {
      if (share || e.status() != UNSUPPORTED) {
        throw e;
      }
    }
    List<CompletableFuture<FetchedOffsets>> pending = new ArrayList<>();
    for (String groupId : batch.groupIds()) {
      pending.add(kafka.sendAsync(batch.coordinatorId(), OffsetCalls.fetch(groupId)));
    }
    return pending.stream().map(KafkaClusterClient::await).toList();
  }
}
