package io.castellan.server.kafka.handler.fetch;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.ListOffsets;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.handler.ClusterMetadataLookup;
import io.castellan.server.kafka.handler.LocalPartitionLookup;
import io.castellan.server.kafka.log.FetchIsolation;
import io.castellan.server.kafka.log.LogView;
import io.castellan.server.kafka.log.RemoteLog;
import io.castellan.server.kafka.log.segment.TimestampAndOffset;
import io.castellan.server.kafka.network.KafkaApiHandler;
import io.castellan.server.kafka.network.KafkaRequestResponder;
import io.castellan.server.kafka.network.RequestContext;
import io.castellan.server.kafka.partition.HostedPartitionRegistry;
import io.castellan.server.kafka.partition.PartitionHandle;
import io.castellan.server.kafka.partition.PartitionRole;
import io.castellan.server.kafka.security.KafkaAclOperation;
import io.castellan.server.lane.Clock;
import io.castellan.server.logs.LogCluster;
import io.castellan.server.storage.StorageException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Handles ListOffsets: finds offsets by timestamp or at the ends of a partition.
 *
 * <p>Versions 0 to 11. A timestamp yields the first record at or after it. Negative values select
 * the latest offset (-1: the high watermark, or the last stable offset for read_committed), the
 * earliest offset (-2), the record with the largest timestamp (-3, version 7), the earliest local
 * offset (-4, version 8), or a tiered storage offset (-5, version 9; -6, version 11). Version 0
 * returns a list of segment base offsets instead.
 */
public final class ListOffsetsHandler
    implements KafkaApiHandler<ListOffsets.Request, ListOffsets.Response> {

  private static final int CONSUMER_REPLICA_ID = -1;

  /**
   * The special replica ID sent by tools that compare replicas. Requests with this ID are served by
   * followers as well as by the leader.
   */
  private static final int DEBUGGING_REPLICA_ID = -2;

  private final LocalPartitionLookup partitions;
  private final Clock clock;
  private final LongAdder remoteSearches;

  /**
   * Creates the handler.
   *
   * @param registry the partitions that this broker hosts
   * @param cluster looks up the other partitions
   */
  public ListOffsetsHandler(
      HostedPartitionRegistry registry, ClusterMetadataLookup cluster, Clock clock) {
    this.partitions = new LocalPartitionLookup(registry, cluster);
    this.clock = clock;
    this.remoteSearches = registry.topicStats().remoteSearches;
  }

  @Override
  public void handle(
      RequestContext context,
      ListOffsets.Request request,
      KafkaRequestResponder<ListOffsets.Response> responder) {
    Map<Executor, List<Supplier<CompletableFuture<?>>>> diskLookups = new HashMap<>();
    ListOffsets.Response response = find(context, request, diskLookups);
    if (diskLookups.isEmpty()) {
      responder.send(response);
      return;
    }
    var _ =
        allOf(
                diskLookups.entrySet().stream()
                    .map(dir ->
                        CompletableFuture.supplyAsync(
                                () -> allOf(dir.getValue().stream().map(Supplier::get)),
                                dir.getKey())
                            .thenCompose(lookups -> lookups)))
            .whenComplete((done, failure) -> {
              if (failure == null) {
                responder.send(response);
              } else {
                responder.fail(context, failure);
              }
            });
  }

  private static CompletableFuture<Void> allOf(Stream<CompletableFuture<?>> futures) {
    return CompletableFuture.allOf(futures.toArray(CompletableFuture[]::new));
  }

  /**
   * Builds the response, with placeholders for the partitions whose lookups may block on disk.
   *
   * @param diskLookups receives the tasks that replace the placeholders, grouped by the disk read
   *     threads of their log directory, so that a stalled disk occupies no thread of another disk
   */
  private ListOffsets.Response find(
      RequestContext context,
      ListOffsets.Request request,
      Map<Executor, List<Supplier<CompletableFuture<?>>>> diskLookups) {
    boolean allowsFollower = request.replicaId() == DEBUGGING_REPLICA_ID;
    Set<TopicPartition> duplicates = findDuplicates(request);
    List<ListOffsets.Response.TopicResponse> topics = new ArrayList<>(request.topics().size());
    for (ListOffsets.Request.Topic topic : request.topics()) {
      List<ListOffsets.Response.PartitionResponse> partitionResponses =
          new ArrayList<>(topic.partitions().size());

      boolean allowed =
          LogCluster.isPrivate(topic.name())
              ? request.replicaId() >= 0 && !context.isBarredFrom(topic.name())
              : context.authorizeTopic(KafkaAclOperation.DESCRIBE, topic.name());
      for (ListOffsets.Request.Partition requested : topic.partitions()) {
        if (!allowed) {
          partitionResponses.add(errorResult(requested, ErrorCode.TOPIC_AUTHORIZATION_FAILED));
          continue;
        }
        if (duplicates.contains(new TopicPartition(topic.name(), requested.partitionIndex()))) {
          partitionResponses.add(errorResult(requested, ErrorCode.INVALID_REQUEST));
          continue;
        }
        LocalPartitionLookup.Result found =
            request.replicaId() < 0
                ? partitions.findReadable(topic.name(), requested.partitionIndex(), allowsFollower)
                : partitions.findForReplica(
                    topic.name(),
                    requested.partitionIndex(),
                    request.replicaId(),
                    requested.currentLeaderEpoch());
        PartitionHandle partition = found.partition();
        if (!OffsetLookup.isSupported(context.version(), requested.timestamp())) {
          partitionResponses.add(errorResult(requested, ErrorCode.UNSUPPORTED_VERSION));
        } else if (partition == null) {
          partitionResponses.add(
              errorResult(
                  requested,
                  partitions.errorInEpoch(
                      found,
                      topic.name(),
                      requested.partitionIndex(),
                      requested.currentLeaderEpoch())));
        } else if (context.version() == 0 || OffsetLookup.isSearch(requested.timestamp())) {
          int index = partitionResponses.size();
          partitionResponses.add(errorResult(requested, ErrorCode.UNKNOWN_SERVER_ERROR));
          diskLookups
              .computeIfAbsent(partition.diskReadExecutor(), executor -> new ArrayList<>())
              .add(() ->
                  find(context, request, partition, requested)
                      .thenAccept(result -> partitionResponses.set(index, result)));
        } else {
          partitionResponses.add(find(context, request, partition, requested).join());
        }
      }
      topics.add(new ListOffsets.Response.TopicResponse(topic.name(), partitionResponses));
    }
    return new ListOffsets.Response(0, topics);
  }

  private static Set<TopicPartition> findDuplicates(ListOffsets.Request request) {
    Set<TopicPartition> seen = new HashSet<>();
    Set<TopicPartition> duplicates = new HashSet<>();
    for (ListOffsets.Request.Topic topic : request.topics()) {
      for (ListOffsets.Request.Partition requested : topic.partitions()) {
        TopicPartition partition = new TopicPartition(topic.name(), requested.partitionIndex());
        if (!seen.add(partition)) {
          duplicates.add(partition);
        }
      }
    }
    return duplicates;
  }

  private static FetchIsolation isolation(ListOffsets.Request request) {
    if (request.replicaId() != CONSUMER_REPLICA_ID) {
      return FetchIsolation.LOG_END;
    }
    return request.isolationLevel() == 1
        ? FetchIsolation.TXN_COMMITTED
        : FetchIsolation.HIGH_WATERMARK;
  }

  /** Returns a future that is incomplete only while tiered storage is being searched. */
  private CompletableFuture<ListOffsets.Response.PartitionResponse> find(
      RequestContext context,
      ListOffsets.Request request,
      PartitionHandle partition,
      ListOffsets.Request.Partition requested) {
    PartitionRole role = partition.role();
    // The role may have changed while the lookup waited for a disk thread.
    ErrorCode error =
        (role.isFollower() && request.replicaId() == DEBUGGING_REPLICA_ID)
                || role.follows(request.replicaId(), requested.currentLeaderEpoch())
            ? ErrorCode.NONE
            : role.error();
    error = error == ErrorCode.NONE ? role.checkLeaderEpoch(requested.currentLeaderEpoch()) : error;
    if (error != ErrorCode.NONE) {
      return CompletableFuture.completedFuture(errorResult(requested, error));
    }
    FetchIsolation isolation = isolation(request);
    LogView view = partition.view();
    try {
      if (context.version() == 0) {
        return CompletableFuture.completedFuture(
            new ListOffsets.Response.PartitionResponse(
                requested.partitionIndex(),
                ErrorCode.NONE.code(),
                view.segmentOffsetsBefore(
                    requested.timestamp(),
                    requested.maxNumOffsets(),
                    isolation,
                    clock.wallClockMs()),
                -1,
                -1,
                -1));
      }
      CompletableFuture<TimestampAndOffset> lookup =
          OffsetLookup.find(
              view, requested.timestamp(), isolation, role.leaderEpoch(), request.timeoutMs());
      if (role.isLeader() && partition.isIncomplete()) {
        // The search may have skipped the records that were just lost.
        return CompletableFuture.completedFuture(
            errorResult(requested, ErrorCode.NOT_LEADER_OR_FOLLOWER));
      }
      if (!lookup.isDone()) {
        remoteSearches.increment();
        var _ = lookup.whenComplete((offset, failure) -> remoteSearches.decrement());
      }
      return lookup
          .thenApply(offset -> result(context.version(), requested, view, isolation, offset))
          .exceptionally(failure ->
              errorResult(
                  requested,
                  failure.getCause() instanceof TimeoutException
                      ? ErrorCode.REQUEST_TIMED_OUT
                      : RemoteLog.errorOf(failure.getCause())));
    } catch (StorageException e) {
      return CompletableFuture.completedFuture(
          errorResult(requested, partition.onReadFailure(view, e)));
    }
  }

  private static ListOffsets.Response.PartitionResponse result(
      int version,
      ListOffsets.Request.Partition requested,
      LogView view,
      FetchIsolation isolation,
      TimestampAndOffset offset) {
    boolean atEnd =
        requested.timestamp() == OffsetLookup.LATEST
            || (offset.offset() < 0 && requested.timestamp() >= OffsetLookup.MAX_TIMESTAMP);
    if (atEnd && isolation != FetchIsolation.LOG_END && view.isHighWatermarkBehindEpochStart()) {
      // A new leader's high watermark may be lower than its predecessor's, so return an error
      // instead of a latest offset that goes backwards (KIP-207).
      return errorResult(requested, notAvailable(version));
    }
    return new ListOffsets.Response.PartitionResponse(
        requested.partitionIndex(),
        ErrorCode.NONE.code(),
        List.of(),
        offset.timestamp(),
        offset.offset(),
        version < 4 ? -1 : offset.leaderEpoch());
  }

  private static ErrorCode notAvailable(int version) {
    return version < 5 ? ErrorCode.LEADER_NOT_AVAILABLE : ErrorCode.OFFSET_NOT_AVAILABLE;
  }

  private static ListOffsets.Response.PartitionResponse errorResult(
      ListOffsets.Request.Partition requested, ErrorCode error) {
    return new ListOffsets.Response.PartitionResponse(
        requested.partitionIndex(), error.code(), List.of(), -1, -1, -1);
  }
}
