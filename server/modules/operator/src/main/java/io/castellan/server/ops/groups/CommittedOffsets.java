package io.castellan.server.ops.groups;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.failure.OperationException;
import io.castellan.server.failure.OperationException.Kind;
import io.castellan.server.kafkaclient.ClusterClient;
import io.castellan.server.kafkaclient.PartitionId;
import io.castellan.server.kafkaclient.admin.AdminError;
import io.castellan.server.kafkaclient.admin.OffsetCalls;
import io.castellan.server.kafkaclient.admin.OffsetCalls.FetchedOffsets;
import io.castellan.server.lag.Position;
import io.castellan.server.ops.client.KafkaClusterClient;
import java.util.ArrayList;
import java.util.Collection;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/**
 * Fetches the committed offsets of many groups, in batches and from their coordinators in parallel.
 * The brokers omit the topics that the user may not describe.
 */
final class CommittedOffsets {
  /**
   * The maximum number of groups per offset request. It limits the response size and the time that
   * one request occupies a coordinator.
   */
  private static final int GROUPS_PER_REQUEST = 50;

  /** The status of the failure if the broker supports no usable version of a Kafka API. */
  private CommittedOffsets() {}

  private record Batch(
      int coordinatorId, List<String> groupIds, CompletableFuture<List<FetchedOffsets>> results) {}

  /**
   * Passes each group's committed offsets to a callback. Only one response per coordinator is held
   * in memory at a time.
   */
  static void forEach(
      KafkaClusterClient kafka,
      Collection<ListedGroup> groups,
      BiConsumer<String, Map<PartitionId, Position>> onGroup,
      Consumer<GroupFailure> onFailure) {
    Map<ErrorCode, String> messages = new EnumMap<>(ErrorCode.class);
    for (boolean share : new boolean[] {false, true}) {
      Map<Integer, List<String>> remaining = new TreeMap<>();
      for (ListedGroup group : groups) {
        if ((group.type() == GroupType.SHARE) == share) {
          remaining.computeIfAbsent(group.coordinatorId(), id -> new ArrayList<>()).add(group.id());
        }
      }
      while (!remaining.isEmpty()) {
        for (Batch batch : sendNextBatches(kafka, remaining, share)) {
          try {
            for (FetchedOffsets result : await(kafka, batch, share)) {
              failures(result, messages).forEach(onFailure);
              if (!result.error().failed()) {
                onGroup.accept(result.group(), positions(result));
              }
            }
          } catch (OperationException e) {
            remaining.remove(batch.coordinatorId());
            onFailure.accept(GroupFailure.unavailable(e.getMessage()));
          }
        }
      }
    }
  }

  private static Map<PartitionId, Position> positions(FetchedOffsets result) {
    Map<PartitionId, Position> positions = new HashMap<>();
    result.offsets().forEach((id, at) -> positions.put(id, new Position(at.offset(), at.lag())));
    return positions;
  }

  /** All groups with one error get the first one's message, so that a list has few warnings. */
  private static List<GroupFailure> failures(
      FetchedOffsets result, Map<ErrorCode, String> messages) {
    Map<String, AdminError> errors = new LinkedHashMap<>();
    if (result.error().failed()) {
      errors.put("group " + result.group(), result.error());
    }
    result
        .failures()
        .forEach((id, error) -> {
          // A deleted topic has no lag.
          if (!error.is(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION)) {
            errors.put(result.group() + " in " + id, error);
          }
        });
    List<GroupFailure> failures = new ArrayList<>();
    errors.forEach((subject, error) -> {
      String message =
          messages.computeIfAbsent(
              error.code(), code -> error.describe("fetch the offsets of " + subject));
      failures.add(new GroupFailure(subject, error.code(), message));
    });
    return failures;
  }

  /**
   * Sends each coordinator one offset request for its next batch of groups, and removes those
   * groups from {@code remaining}.
   */
  private static List<Batch> sendNextBatches(
      KafkaClusterClient kafka, Map<Integer, List<String>> remaining, boolean share) {
    List<Batch> batches = new ArrayList<>();
    remaining.forEach((coordinatorId, groupIds) -> {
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
      return ClusterClient.await(batch.results());
    } catch (OperationException e) {
      if (e.kind() != Kind.UNSUPPORTED) {
        throw e;
      }
    }
    if (share) {
      var error = new AdminError(ErrorCode.UNSUPPORTED_VERSION, null);
      return batch.groupIds().stream()
          .map(id -> new FetchedOffsets(id, error, Map.of(), Map.of()))
          .toList();
    }
    List<CompletableFuture<FetchedOffsets>> pending = new ArrayList<>();
    for (String groupId : batch.groupIds()) {
      pending.add(kafka.sendAsync(batch.coordinatorId(), OffsetCalls.fetch(groupId)));
    }
    return pending.stream().map(ClusterClient::await).toList();
  }
}
