package io.castellan.server.ops.records;

import static java.util.Objects.requireNonNull;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.Fetch;
import io.castellan.kafka.protocol.record.BatchDecompressor;
import io.castellan.kafka.protocol.record.EntryReader;
import io.castellan.kafka.protocol.record.InvalidRecordException;
import io.castellan.kafka.protocol.record.Record;
import io.castellan.kafka.protocol.record.Records;
import io.castellan.server.failure.OperationException;
import io.castellan.server.failure.OperationException.Kind;
import io.castellan.server.kafkaclient.ClusterException;
import io.castellan.server.kafkaclient.ConsumerFetchSession;
import io.castellan.server.kafkaclient.LeaderFetcher;
import io.castellan.server.kafkaclient.LeaderFetcher.Response;
import io.castellan.server.kafkaclient.PartitionId;
import io.castellan.server.kafkaclient.PartitionLeaders;
import io.castellan.server.kafkaclient.TopicCalls;
import io.castellan.server.lane.Clock;
import java.io.IOException;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * One pass of a consumer without a group over some partitions. It has one fetch in flight for each
 * leader, also while the sink works. Not thread-safe.
 *
 * <p>Invariant: the sink gets each record of the range once, in the order of its partition, unless
 * {@link #hasLostRecords} or the read fails.
 */
public final class RangeReader {
  /** The largest batch, and the largest record after decompression. */
  private static final int MAX_BATCH_BYTES =
      (int) Math.min(1 << 30, Runtime.getRuntime().maxMemory() / 5);

  private static final int FETCH_BYTES = 2 << 20;
  private static final int ALL_FETCHES_BYTES = 16 << 20;
  private static final long POLL_MS = 50;

  /** Failures that are further apart belong to different outages. */
  private static final long OUTAGE_GAP_MS = 10_000;

  /** Receives the records. */
  public interface Sink {
    /**
     * Takes a record, which is valid only during the call. Returns false if it wants no further
     * one.
     */
    boolean accept(PartitionId id, Record record) throws IOException;

    /** Called before the reader waits, and at its end. Returns false to stop the reader. */
    default boolean flush() throws IOException, InterruptedException {
      return true;
    }
  }

  /** The leader epochs in which a partition's latest batch was appended, and fetched. */
  private record Epochs(int appended, int fetched) {}

  private final TopicTracker tracker;
  private final ReadRange range;

  /** The offsets before which the sink has had everything. */
  private final Map<PartitionId, Long> positions;

  /** Where to fetch the partitions that have not reached their ends. */
  private final Map<PartitionId, Long> fetchOffsets = new HashMap<>();

  private final Map<PartitionId, Epochs> epochs = new HashMap<>();

  /** The partitions that have failed, and wait for new metadata. */
  private final Set<PartitionId> paused = new HashSet<>();

  private final LeaderFetcher<TopicCalls.Fetched> fetcher;
  private @Nullable ClusterException lastError;
  private int failures;
  private long failingSinceMs;
  private long retryAtMs;
  private boolean lostRecords;

  public RangeReader(TopicTracker tracker, ReadRange range) {
    this.tracker = tracker;
    this.range = range;
    fetcher = new LeaderFetcher<>(tracker.cluster(), range.readCommitted());
    positions = new HashMap<>(range.starts());
    positions.forEach(this::fetchFrom);
  }

  /**
   * Reads until the end of the range, or until the sink stops it. Without an end, it outlasts any
   * outage.
   */
  public void read(Sink sink) throws IOException, InterruptedException {
    try (var decompressor = new BatchDecompressor();
        var records = new EntryReader(MAX_BATCH_BYTES, decompressor)) {
      long progressMs = Clock.SYSTEM.monotonicMs();
      sendFetches();
      while (!fetchOffsets.isEmpty()) {
        Response<TopicCalls.Fetched> response = fetcher.poll(POLL_MS);
        Map<PartitionId, List<FetchedBatch>> fetched =
            response == null ? Map.of() : onResponse(response);
        if (refreshIfDue() || response != null) {
          sendFetches();
        }
        boolean wantsMore = deliver(fetched, records, sink);
        if (!sink.flush() || !wantsMore) {
          return;
        }
        long nowMs = Clock.SYSTEM.monotonicMs();
        if (!fetched.isEmpty()) {
          progressMs = nowMs;
        } else if (range.ends() != null
            && !fetchOffsets.isEmpty()
            && nowMs - progressMs > tracker.timeoutMs()) {
          PartitionId id = Collections.min(fetchOffsets.keySet());
          throw OperationException.unavailable(
              "Gave up at offset "
                  + fetchOffsets.get(id)
                  + " of "
                  + id
                  + ". "
                  + (lastError == null
                      ? "Its leader returns no records."
                      : lastError.getMessage()));
        }
      }
    }
  }

  /** Returns the offsets at which a later reader would go on. */
  public Map<PartitionId, Long> positions() {
    return Collections.unmodifiableMap(positions);
  }

  /** Returns whether records of the range were deleted before they could be read. */
  public boolean hasLostRecords() {
    return lostRecords;
  }

  private void fetchFrom(PartitionId id, long offset) {
    if (offset < range.end(id)) {
      fetchOffsets.put(id, offset);
    } else {
      fetchOffsets.remove(id);
    }
  }

  private boolean refreshIfDue() {
    if (paused.isEmpty() ? !tracker.isOld() : Clock.SYSTEM.monotonicMs() < retryAtMs) {
      return false;
    }
    paused.clear();
    tracker.refresh();
    if (range.grows()) {
      for (PartitionId id : tracker.partitions()) {
        if (positions.putIfAbsent(id, 0L) == null) {
          fetchFrom(id, 0);
        }
      }
    }
    return true;
  }

  private void sendFetches() {
    Map<Integer, Map<PartitionId, ConsumerFetchSession.Place>> wanted = new HashMap<>();
    fetchOffsets.forEach((id, offset) -> {
      PartitionLeaders.Leader leader = tracker.leader(id);
      if (!leader.exists()) {
        pause(id, TopicTracker.noLeader(id));
      } else if (!paused.contains(id) && !fetcher.isFetching(leader.id())) {
        // After an unclean election, the same offsets may have other records (KIP-320).
        Epochs last = epochs.get(id);
        int lastEpoch = last == null || last.fetched == leader.epoch() ? -1 : last.appended;
        wanted
            .computeIfAbsent(leader.id(), broker -> new HashMap<>())
            .put(
                id,
                new ConsumerFetchSession.Place(
                    leader.topicId(), leader.epoch(), offset, lastEpoch));
      }
    });
    int fetches = fetcher.inFlight() + wanted.size();
    wanted.forEach((broker, places) ->
        fetcher.fetch(
            broker, places, Math.min(FETCH_BYTES, ALL_FETCHES_BYTES / fetches), RangeReader::copy));
  }

  private static TopicCalls.Fetched copy(PartitionId id, Fetch.Response.PartitionData data) {
    if (data.records() != null && data.records().sizeInBytes() > MAX_BATCH_BYTES) {
      throw new OperationException(
          Kind.TOO_LARGE,
          "Partition "
              + id
              + " has a batch of "
              + data.records().sizeInBytes()
              + " bytes, more than a fifth of the heap. Raise -Xmx in CASTELLAN_TOOL_OPTS.");
    }
    return TopicCalls.copyPartition(data);
  }

  private Map<PartitionId, List<FetchedBatch>> onResponse(Response<TopicCalls.Fetched> response)
      throws InterruptedException {
    ClusterException failure = response.failure();
    if (failure != null) {
      response.places().keySet().forEach(id -> pause(id, failure));
    }
    Map<PartitionId, List<FetchedBatch>> fetched = new TreeMap<>();
    for (var each : response.results().entrySet()) {
      PartitionId id = each.getKey();
      TopicCalls.Fetched result = each.getValue();
      ConsumerFetchSession.Place place = requireNonNull(response.places().get(id));
      long offset = place.offset();
      if (offset != fetchOffsets.getOrDefault(id, -1L)) {
        continue; // A new leader has answered first.
      }
      if (result.truncated()) {
        onOutOfRange(id, offset);
      } else if (result.error() != ErrorCode.NONE) {
        pause(id, ClusterException.of(result.error().code(), null, "read " + id));
      } else {
        var batches =
            FetchedBatch.split(
                result.batches(), offset, range.readCommitted() ? result.aborted() : null);
        if (!batches.isEmpty()) {
          fetched.put(id, batches);
          FetchedBatch last = batches.get(batches.size() - 1);
          epochs.put(id, new Epochs(last.leaderEpoch(), place.leaderEpoch()));
          fetchFrom(id, last.lastOffset() + 1);
        }
      }
    }
    return fetched;
  }

  private void onOutOfRange(PartitionId id, long offset) throws InterruptedException {
    long start = requireNonNull(tracker.offsets(List.of(id), TopicCalls.EARLIEST, false).get(id));
    if (offset < start) {
      long next = Math.min(start, range.end(id));
      lostRecords = true;
      tracker.notice(
          "Offsets "
              + offset
              + " to "
              + (next - 1)
              + " of "
              + id
              + " were deleted before they were read.");
      epochs.remove(id);
      positions.put(id, next);
      fetchFrom(id, next);
      return;
    }
    // Even if the log has grown past the offset by now, it has other records there.
    throw OperationException.conflict(
        "Partition "
            + id
            + " has lost records before offset "
            + offset
            + ". The log was truncated, or the topic was created again.");
  }

  private void pause(PartitionId id, ClusterException error) {
    if (!error.error().isRetriable()) {
      throw error;
    }
    if (paused.isEmpty()) {
      long nowMs = Clock.SYSTEM.monotonicMs();
      if (lastError == null || nowMs - retryAtMs > OUTAGE_GAP_MS) {
        failures = 0;
        failingSinceMs = nowMs;
      }
      retryAtMs = nowMs + TopicTracker.BACKOFF.delayMs(++failures);
      tracker.announce(error, failingSinceMs);
    }
    lastError = error;
    paused.add(id);
  }

  private boolean deliver(
      Map<PartitionId, List<FetchedBatch>> fetched, EntryReader records, Sink sink)
      throws IOException {
    for (var each : fetched.entrySet()) {
      for (FetchedBatch batch : each.getValue()) {
        try {
          if (!deliver(each.getKey(), batch, records, sink)) {
            return false;
          }
        } catch (InvalidRecordException e) {
          throw unreadable(each.getKey(), batch, e.getMessage());
        }
      }
    }
    return true;
  }

  private boolean deliver(PartitionId id, FetchedBatch batch, EntryReader records, Sink sink)
      throws IOException, InvalidRecordException {
    long from = requireNonNull(positions.get(id));
    long end = range.end(id);
    if (from >= end) {
      return true;
    } else if (batch.content() == null) {
      throw unreadable(id, batch, batch.problem());
    }
    Records entry = new Records().wrap(batch.content());
    entry.next();
    entry.ensureValid();
    if (!batch.control() && batch.transaction() != TransactionStatus.ABORTED) {
      for (records.open(entry); records.next(); ) {
        Record record = records.record();
        if (record.offset() >= from && record.offset() < end && !sink.accept(id, record)) {
          positions.put(id, record.offset() + 1);
          return false;
        }
      }
    }
    // Compaction may have removed the batch's last records, or all of them.
    positions.put(id, Math.min(end, batch.lastOffset() + 1));
    return true;
  }

  private static OperationException unreadable(
      PartitionId id, FetchedBatch batch, @Nullable String reason) {
    return OperationException.unprocessable(
        "Cannot read offsets "
            + batch.firstOffset()
            + " to "
            + batch.lastOffset()
            + " of "
            + id
            + ". "
            + reason);
  }
}
