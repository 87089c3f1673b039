package io.castellan.server.copy;

import static java.util.Objects.requireNonNull;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.Fetch;
import io.castellan.kafka.protocol.message.Metadata;
import io.castellan.kafka.protocol.record.InvalidRecordException;
import io.castellan.kafka.protocol.schema.BufferedRecords;
import io.castellan.server.copy.core.Chunk;
import io.castellan.server.copy.core.ChunkBuilder;
import io.castellan.server.copy.core.CopyTail;
import io.castellan.server.copy.core.OffsetRange;
import io.castellan.server.copy.core.StaleKeys.LogPage;
import io.castellan.server.copy.core.TopicSpec;
import io.castellan.server.kafkaclient.ClusterClient;
import io.castellan.server.kafkaclient.ClusterException;
import io.castellan.server.kafkaclient.KafkaCall;
import io.castellan.server.kafkaclient.PartitionId;
import io.castellan.server.kafkaclient.PartitionLeaders;
import io.castellan.server.kafkaclient.PartitionLeaders.Leader;
import io.castellan.server.kafkaclient.RequestBatches;
import io.castellan.server.kafkaclient.TopicCalls;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Looks at the ends of a cluster's logs, for a copy in which each partition fails alone. */
public final class ClusterLogs {
  /** Long enough for a read from remote storage. */
  private static final int FETCH_WAIT_MS = 5_000;

  private static final int PAGE_BYTES = 1 << 20;
  private static final int FETCHES_IN_FLIGHT = 64;
  private static final int THROTTLED_ATTEMPTS = 20;

  /** Makes something of a partition's fetched batches. */
  interface BatchReader<T> {
    T read(ByteBuf batches, List<Fetch.Response.AbortedTransaction> aborted)
        throws InvalidRecordException;
  }

  private final ClusterClient client;
  private final String side;
  private final PartitionLeaders leaders;
  private @Nullable String clusterId;

  /** The side is what messages call the cluster. */
  public ClusterLogs(ClusterClient client, String side) {
    this.client = client;
    this.side = side;
    this.leaders = PartitionLeaders.checkingEpochs(client);
  }

  /**
   * Looks up the leaders, and returns the partitions that have one. The topics' other partitions
   * keep their epochs, so that none follows a new leader before its ends are compared again.
   */
  public Set<PartitionId> locate(Collection<PartitionId> ids, PartitionFailures failures) {
    Set<PartitionId> missing = new HashSet<>(ids);
    Set<PartitionId> found = new HashSet<>();
    Map<String, Short> errors = new HashMap<>();
    Metadata.Response metadata =
        client.metadata(ids.stream().map(PartitionId::topic).collect(Collectors.toSet()));
    clusterId = metadata.clusterId();
    for (var topic : metadata.topics()) {
      String name = String.valueOf(topic.name());
      if (topic.errorCode() != ErrorCode.NONE.code()) {
        errors.put(name, topic.errorCode());
      }
      for (var partition : topic.partitions()) {
        PartitionId id = new PartitionId(name, partition.partitionIndex());
        if (partition.leaderId() >= 0 && missing.remove(id)) {
          leaders.update(topic, partition);
          found.add(id);
        }
      }
    }
    missing.forEach(id ->
        failures.onFailure(
            id,
            failure(
                errors.getOrDefault(id.topic(), ErrorCode.LEADER_NOT_AVAILABLE.code()),
                null,
                "find it in")));
    return found;
  }

  Leader leader(PartitionId id) {
    return leaders.get(id);
  }

  /** Returns the origin of a located partition's topic. */
  String origin(PartitionId id) {
    return TopicSpec.originOf(clusterId, id.topic(), leader(id).topicId());
  }

  public Map<Integer, List<PartitionId>> byLeader(Collection<PartitionId> ids) {
    return leaders.byLeader(ids);
  }

  /** Returns the high watermarks of located partitions. */
  public Map<PartitionId, Long> ends(Collection<PartitionId> ids, PartitionFailures failures) {
    return offsets(ids, TopicCalls.LATEST, false, failures);
  }

  /** Locates partitions, and returns their log start offsets and high watermarks. */
  public Map<PartitionId, OffsetRange> ranges(
      Collection<PartitionId> ids, PartitionFailures failures) {
    Map<PartitionId, Long> starts =
        offsets(locate(ids, failures), TopicCalls.EARLIEST, false, failures);
    Map<PartitionId, OffsetRange> ranges = new TreeMap<>();
    ends(starts.keySet(), failures)
        .forEach((id, end) -> ranges.put(id, new OffsetRange(requireNonNull(starts.get(id)), end)));
    return ranges;
  }

  public Map<PartitionId, Long> offsets(
      Collection<PartitionId> ids,
      long timestamp,
      boolean readCommitted,
      PartitionFailures failures) {
    Map<PartitionId, Long> offsets = new HashMap<>();
    leaders
        .find(
            PartitionLeaders.at(ids, timestamp),
            readCommitted,
            (led, failure) -> led.forEach(id -> failures.onFailure(id, failure)))
        .forEach((id, found) -> {
          if (found.error() == ErrorCode.NONE) {
            offsets.put(id, found.offset());
          } else {
            failures.onFailure(id, failure(found.error().code(), null, "list its offsets in"));
          }
        });
    return offsets;
  }

  /**
   * Returns the fingerprints of the offsets before these ends. Each takes a request, since only the
   * first partition of a response is sure to get a whole batch.
   */
  public Map<PartitionId, Long> fingerprints(
      Map<PartitionId, Long> ends, PartitionFailures failures) {
    Map<PartitionId, Long> fingerprints = new HashMap<>();
    for (List<PartitionId> led : byLeader(ends.keySet()).values()) {
      ClusterException unreachable = null;
      for (List<PartitionId> some : RequestBatches.of(led, FETCHES_IN_FLIGHT)) {
        Map<PartitionId, CompletableFuture<Long>> pending = new HashMap<>();
        for (PartitionId id : some) {
          pending.put(
              id,
              unreachable != null
                  ? CompletableFuture.failedFuture(unreachable)
                  : fingerprint(id, requireNonNull(ends.get(id))));
        }
        for (var each : pending.entrySet()) {
          try {
            PartitionId id = each.getKey();
            fingerprints.put(
                id,
                unthrottled(each.getValue(), () -> fingerprint(id, requireNonNull(ends.get(id)))));
          } catch (ClusterException e) {
            failures.onFailure(each.getKey(), e);
            unreachable = e.error() == ErrorCode.NETWORK_EXCEPTION ? e : unreachable;
          }
        }
      }
    }
    return fingerprints;
  }

  /** Needs no pause, because a broker delays the request after a throttled one (KIP-219). */
  private static <T> T unthrottled(
      CompletableFuture<T> first, Supplier<CompletableFuture<T>> again) {
    for (int attempts = 1; ; attempts++) {
      try {
        return ClusterClient.await(attempts == 1 ? first : again.get());
      } catch (ClusterException e) {
        if (e.error() != ErrorCode.THROTTLING_QUOTA_EXCEEDED || attempts == THROTTLED_ATTEMPTS) {
          throw e;
        }
      }
    }
  }

  private CompletableFuture<Long> fingerprint(PartitionId id, long end) {
    BatchReader<Long> reader =
        (batches, aborted) -> {
          if (!batches.isReadable()) {
            throw unreadable(end - 1);
          }
          Chunk last = ChunkBuilder.build(batches, aborted, new OffsetRange(end - 1, end));
          return CopyTail.fingerprintOf(last.batches(), end - 1);
        };
    return fetch(
        id,
        end - 1,
        1,
        data ->
            data.errorCode() == ErrorCode.OFFSET_OUT_OF_RANGE.code()
                ? CopyTail.UNKNOWN
                : read(data, reader));
  }

  /** Reads a located partition below its last stable offset. Several threads may do so at once. */
  public LogPage page(PartitionId id, long from) {
    BatchReader<Chunk> reader =
        (batches, aborted) ->
            ChunkBuilder.build(batches, aborted, new OffsetRange(from, Long.MAX_VALUE));
    Supplier<CompletableFuture<LogPage>> attempt =
        () ->
            fetch(
                id,
                from,
                PAGE_BYTES,
                data -> new LogPage(read(data, reader), data.lastStableOffset()));
    LogPage page = unthrottled(attempt.get(), attempt);
    if (page.chunk().to() == from) {
      throw unreadable(from);
    }
    return page;
  }

  private ClusterException unreadable(long offset) {
    return failure(ErrorCode.OFFSET_NOT_AVAILABLE.code(), null, "read offset " + offset + " in");
  }

  private <T> CompletableFuture<T> fetch(
      PartitionId id, long offset, int maxBytes, Function<Fetch.Response.PartitionData, T> reader) {
    var from =
        new TopicCalls.From(id.topic(), id.partition(), offset, maxBytes, leader(id).epoch(), -1);
    return send(
        leader(id).id(),
        TopicCalls.fetch(List.of(from), maxBytes, FETCH_WAIT_MS, true)
            .map(response -> reader.apply(onlyPartition(response))));
  }

  private Fetch.Response.PartitionData onlyPartition(Fetch.Response response) {
    return response.responses().stream()
        .flatMap(topic -> topic.partitions().stream())
        .findFirst()
        .orElseThrow(() -> failure(ErrorCode.THROTTLING_QUOTA_EXCEEDED.code(), null, "read it in"));
  }

  /** Thread-safe. Throws the partition's error. */
  <T> T read(Fetch.Response.PartitionData data, BatchReader<T> reader) {
    if (data.errorCode() != ErrorCode.NONE.code()) {
      throw failure(data.errorCode(), null, "read it in");
    }
    try {
      return reader.read(
          data.records() instanceof BufferedRecords records
              ? records.buffer()
              : Unpooled.EMPTY_BUFFER,
          Objects.requireNonNullElse(data.abortedTransactions(), List.of()));
    } catch (InvalidRecordException e) {
      throw failure(ErrorCode.INVALID_RECORD.code(), e.getMessage(), "read it in");
    }
  }

  <T> CompletableFuture<T> send(int brokerId, KafkaCall<?, T> call) {
    return client.submit(brokerId, call, false);
  }

  /**
   * A wrong offset or mark counts as retriable, because the next comparison of the ends finds the
   * cause.
   */
  ClusterException failure(short code, @Nullable String message, String attempt) {
    ErrorCode error = ErrorCode.forCode(code);
    boolean stale = error == ErrorCode.OFFSET_OUT_OF_RANGE || error == ErrorCode.POLICY_VIOLATION;
    return new ClusterException(
        stale ? ErrorCode.OFFSET_NOT_AVAILABLE : error,
        ClusterException.describe(code, message, attempt + " the " + side));
  }
}
