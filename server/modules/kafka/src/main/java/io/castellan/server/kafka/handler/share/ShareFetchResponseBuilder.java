package io.castellan.server.kafka.handler.share;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.ShareFetch;
import io.castellan.kafka.protocol.schema.RecordsPayload;
import io.castellan.server.kafka.handler.ClusterMetadataLookup;
import io.castellan.server.kafka.handler.CurrentLeaderHintCollector;
import io.castellan.server.kafka.handler.LocalPartitionLookup;
import io.castellan.server.kafka.handler.fetch.ZeroCopyFetchRecords;
import io.castellan.server.kafka.log.LogSegmentSlice;
import io.castellan.server.kafka.share.partition.SharePartitionKey;
import io.castellan.server.kafka.share.runtime.SharePartitionFetchResult;
import io.netty.buffer.Unpooled;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Accumulates the partition results of one ShareFetch response. It owns the batches until {@link
 * #response} passes them on. Owned by the request.
 */
final class ShareFetchResponseBuilder {

  private record PartitionResult(@Nullable String topic, SharePartitionFetchResult fetchResult) {}

  private final CurrentLeaderHintCollector hints;
  private final int lockMs;
  private final Map<SharePartitionKey, PartitionResult> results = new LinkedHashMap<>();
  private Map<SharePartitionKey, AcknowledgeResult> acknowledgeResults = Map.of();
  private Collection<SharePartitionKey> alwaysIncluded = List.of();
  private long records;
  private long bytes;

  ShareFetchResponseBuilder(CurrentLeaderHintCollector hints, int lockMs) {
    this.hints = hints;
    this.lockMs = lockMs;
  }

  /**
   * Sets the results of the member's acknowledgements. Their partitions are always included in the
   * response.
   */
  void setAcknowledgeResults(Map<SharePartitionKey, AcknowledgeResult> outcomes) {
    acknowledgeResults = outcomes;
  }

  /**
   * Includes these partitions in the response even if they have no records. The first response of a
   * share session must list every partition.
   */
  void includeAll(Collection<SharePartitionKey> partitions) {
    alwaysIncluded = partitions;
  }

  /** Adds a partition's result, unless it has neither records nor an error. */
  void add(SharePartitionKey key, @Nullable String topic, SharePartitionFetchResult fetchResult) {
    LogSegmentSlice slice = fetchResult.slice();
    if (slice != null || fetchResult.error() != ErrorCode.NONE) {
      results.put(key, new PartitionResult(topic, fetchResult));
      records += fetchResult.count();
      bytes += slice == null ? 0 : slice.sizeInBytes();
    }
  }

  /** Returns the number of acquired records. */
  long records() {
    return records;
  }

  /** Returns the total size of the batches. */
  long bytes() {
    return bytes;
  }

  /**
   * Returns whether any partition has records or an error, so that the response should be sent now.
   */
  boolean hasResults() {
    return !results.isEmpty();
  }

  /** Counts the bytes of each partition towards its topic's outgoing traffic, or its error. */
  void recordMetrics(LocalPartitionLookup partitions) {
    for (PartitionResult result : results.values()) {
      LogSegmentSlice slice = result.fetchResult.slice();
      if (slice != null) {
        partitions.metrics(result.topic).onShareFetched(slice.sizeInBytes());
      } else {
        partitions.metrics(result.topic).onShareFetchFailed();
      }
    }
  }

  /** Builds the ShareFetch response, which takes ownership of the fetched record batches. */
  ShareFetch.Response response() {
    Map<SharePartitionKey, PartitionResult> all = new LinkedHashMap<>(results);
    PartitionResult empty =
        new PartitionResult(null, SharePartitionFetchResult.empty(ErrorCode.NONE));
    acknowledgeResults.keySet().forEach(key -> all.putIfAbsent(key, empty));
    alwaysIncluded.forEach(key -> all.putIfAbsent(key, empty));
    Map<Uuid, List<ShareFetch.Response.PartitionData>> topics = new LinkedHashMap<>();
    all.forEach((key, entry) ->
        topics
            .computeIfAbsent(key.topicId(), id -> new ArrayList<>())
            .add(toPartitionData(key, entry)));
    return new ShareFetch.Response(
        0,
        ErrorCode.NONE.code(),
        null,
        lockMs,
        topics.entrySet().stream()
            .map(topic ->
                new ShareFetch.Response.ShareFetchableTopicResponse(
                    topic.getKey(), topic.getValue()))
            .toList(),
        hints.endpoints(ShareFetch.Response.NodeEndpoint::new));
  }

  private ShareFetch.Response.PartitionData toPartitionData(
      SharePartitionKey key, PartitionResult entry) {
    SharePartitionFetchResult fetchResult = entry.fetchResult;
    LogSegmentSlice slice = fetchResult.slice();
    ClusterMetadataLookup.Leader leader =
        fetchResult.error() == ErrorCode.NOT_LEADER_OR_FOLLOWER && entry.topic != null
            ? hints.leader(entry.topic, key.partition())
            : null;
    // Clients read the leader only with this error, and would take 0 for a broker's id.
    int noLeader = fetchResult.error() == ErrorCode.NOT_LEADER_OR_FOLLOWER ? -1 : 0;
    AcknowledgeResult acknowledged = acknowledgeResults.getOrDefault(key, AcknowledgeResult.NONE);
    return new ShareFetch.Response.PartitionData(
        key.partition(),
        fetchResult.error().code(),
        null,
        acknowledged.error().code(),
        acknowledged.message(),
        leader == null
            ? new ShareFetch.Response.LeaderIdAndEpoch(noLeader, noLeader)
            : new ShareFetch.Response.LeaderIdAndEpoch(leader.id(), leader.leaderEpoch()),
        slice == null ? RecordsPayload.of(Unpooled.EMPTY_BUFFER) : new ZeroCopyFetchRecords(slice),
        fetchResult.acquired().stream()
            .map(records ->
                new ShareFetch.Response.AcquiredRecords(
                    records.firstOffset(), records.lastOffset(), records.deliveryCount()))
            .toList());
  }
}
