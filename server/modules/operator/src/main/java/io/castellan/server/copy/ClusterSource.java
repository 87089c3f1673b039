package io.castellan.server.copy;

import static java.util.Objects.requireNonNull;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.Fetch;
import io.castellan.server.copy.core.Chunk;
import io.castellan.server.copy.core.ChunkBuilder;
import io.castellan.server.copy.core.CopyTail;
import io.castellan.server.copy.core.OffsetRange;
import io.castellan.server.copy.core.SourceLog;
import io.castellan.server.copy.core.TopicSpec;
import io.castellan.server.kafkaclient.ClusterClient;
import io.castellan.server.kafkaclient.ClusterException;
import io.castellan.server.kafkaclient.ConsumerFetchSession.Place;
import io.castellan.server.kafkaclient.LeaderFetcher;
import io.castellan.server.kafkaclient.PartitionId;
import io.castellan.server.kafkaclient.PartitionLeaders;
import io.castellan.server.kafkaclient.TopicCalls;
import io.castellan.server.lifecycle.Closer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Reads a cluster as a {@code read_committed} consumer without a group, with one fetch in flight
 * for each leader.
 */
public final class ClusterSource implements BatchSource {
  private static final int MAX_FETCH_BYTES = 4 << 20;
  private static final long ALL_FETCHES_BYTES =
      Math.min(24 << 20, Runtime.getRuntime().maxMemory() / 10);
  private static final long READ_WAIT_MS = 200;

  /** The pause after a small response, so that a trickle of records is not copied one by one. */
  private static final long LINGER_MS = 25;

  private record Result(
      @Nullable Chunk chunk, boolean hasMore, @Nullable ClusterException failure) {}

  private final ClusterLogs logs;

  /** A second client, so that no comparison waits behind a fetch that waits for records. */
  private final ClusterClient fetchClient;

  private final LeaderFetcher<Result> fetcher;
  private final Function<String, @Nullable TopicSpec> topics;
  private final long bytesPerSecond;
  private boolean lingers;

  /** Takes the topics as they were described, so that it does not read another of the same name. */
  public ClusterSource(
      ClusterClient client,
      Function<String, @Nullable TopicSpec> topics,
      long bytesPerSecond,
      Closer resources) {
    this.logs = new ClusterLogs(client, "source");
    this.fetchClient = resources.add(client.copy());
    this.fetcher = new LeaderFetcher<>(fetchClient, true);
    this.topics = topics;
    this.bytesPerSecond = bytesPerSecond;
  }

  @Override
  public Map<PartitionId, SourceLog> open(
      Map<PartitionId, Long> copyEnds, PartitionFailures failures) {
    Set<PartitionId> ids = logs.locate(copyEnds.keySet(), failures);
    fetchClient.metadata(List.of()); // A broker may have a new address.
    for (PartitionId id : List.copyOf(ids)) {
      TopicSpec topic = topics.apply(id.topic());
      if (topic == null || !topic.hasOrigin(logs.origin(id))) {
        ids.remove(id);
        failures.onFailure(
            id,
            new ClusterException(
                ErrorCode.INVALID_TOPIC_EXCEPTION, "The source's topic was recreated."));
      }
    }
    Map<PartitionId, Long> starts = logs.offsets(ids, TopicCalls.EARLIEST, false, failures);
    Map<PartitionId, Long> stables =
        logs.offsets(starts.keySet(), TopicCalls.LATEST, true, failures);
    Map<PartitionId, Long> ends = logs.ends(stables.keySet(), failures);
    Map<PartitionId, Long> overlaps = new HashMap<>();
    Map<PartitionId, Long> fingerprints = new HashMap<>();
    ends.forEach((id, end) -> {
      long copyEnd = requireNonNull(copyEnds.get(id));
      if (copyEnd > end || copyEnd <= requireNonNull(starts.get(id))) {
        fingerprints.put(id, CopyTail.UNKNOWN);
      } else if (copyEnd > requireNonNull(stables.get(id))) {
        failures.onFailure(
            id,
            ClusterException.unavailable(
                "The source has an open transaction before the copy's end."));
      } else {
        overlaps.put(id, copyEnd);
      }
    });
    fingerprints.putAll(logs.fingerprints(overlaps, failures));
    Map<PartitionId, SourceLog> opened = new HashMap<>();
    fingerprints.forEach((id, fingerprint) ->
        opened.put(
            id,
            new SourceLog(
                requireNonNull(starts.get(id)),
                requireNonNull(stables.get(id)),
                requireNonNull(ends.get(id)),
                fingerprint)));
    return opened;
  }

  @Override
  public Map<PartitionId, Chunk> read(
      Map<PartitionId, OffsetRange> wanted, PartitionFailures failures)
      throws InterruptedException {
    TimeUnit.MILLISECONDS.sleep(lingers ? LINGER_MS : 0);
    Map<Integer, List<PartitionId>> byLeader = logs.byLeader(wanted.keySet());
    int maxBytes =
        (int)
            Math.min(
                MAX_FETCH_BYTES, 1 + Math.min(ALL_FETCHES_BYTES, bytesPerSecond) / byLeader.size());
    byLeader.forEach((broker, ids) -> {
      if (!fetcher.isFetching(broker)) {
        fetch(broker, ids, wanted, maxBytes);
      }
    });
    Map<PartitionId, Chunk> chunks = new HashMap<>();
    lingers = true;
    for (var response = fetcher.poll(READ_WAIT_MS); response != null; response = fetcher.poll(0)) {
      for (var each : results(response).entrySet()) {
        PartitionId id = each.getKey();
        Result result = each.getValue();
        OffsetRange range = wanted.get(id);
        if (range == null || !place(id, range).equals(response.places().get(id))) {
          continue; // The partition has failed since the fetch was sent.
        }
        lingers &= !result.hasMore;
        if (result.failure != null) {
          failures.onFailure(id, result.failure);
        } else if (result.chunk != null && result.chunk.to() > range.from()) {
          chunks.put(id, result.chunk);
        }
      }
    }
    lingers &=
        chunks.values().stream().mapToLong(chunk -> chunk.batches().readableBytes()).sum()
            < maxBytes / 4;
    return chunks;
  }

  private static Map<PartitionId, Result> results(LeaderFetcher.Response<Result> response) {
    return response.failure() == null
        ? response.results()
        : response.places().keySet().stream()
            .collect(Collectors.toMap(id -> id, id -> new Result(null, false, response.failure())));
  }

  private Place place(PartitionId id, OffsetRange range) {
    PartitionLeaders.Leader leader = logs.leader(id);
    return new Place(leader.topicId(), leader.epoch(), range.from());
  }

  private void fetch(
      int broker, List<PartitionId> ids, Map<PartitionId, OffsetRange> wanted, int maxBytes) {
    Map<PartitionId, OffsetRange> ranges = new HashMap<>();
    Map<PartitionId, Place> places = new HashMap<>();
    ids.forEach(id -> ranges.put(id, wanted.get(id)));
    ranges.forEach((id, range) -> places.put(id, place(id, range)));
    fetcher.fetch(
        broker, places, maxBytes, (id, data) -> convert(data, requireNonNull(ranges.get(id))));
  }

  private Result convert(Fetch.Response.PartitionData data, OffsetRange range) {
    try {
      Chunk chunk =
          logs.read(data, (batches, aborted) -> ChunkBuilder.build(batches, aborted, range));
      return new Result(
          chunk, range.from() < chunk.to() && chunk.to() < data.lastStableOffset(), null);
    } catch (ClusterException e) {
      return new Result(null, false, e);
    }
  }
}
