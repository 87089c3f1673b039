package io.castellan.server.kafka.tier.metadata;

import io.castellan.kafka.protocol.DecodeException;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.record.InvalidRecordException;
import io.castellan.server.kafkaclient.TopicCalls;
import io.castellan.server.kafkaclient.TopicCalls.Fetched;
import io.castellan.server.kafkaclient.TopicCalls.From;
import io.castellan.server.lane.Lane;
import io.castellan.server.logs.LogCluster;
import org.jspecify.annotations.Nullable;

/**
 * Reads one partition of the metadata topic from its start into a cache. Owned by a lane, but any
 * thread may call {@link #loadedCache}.
 */
final class PartitionReader {
  final int index;
  private final MetadataCursor cursor = new MetadataCursor();
  private final RequestRetry start;
  private final RequestRetry end;
  private final RequestRetry fetches;

  /** The epoch of the last leader that has confirmed that it has the applied records. */
  private int confirmedEpoch = -1;

  /** The high watermark when reading began. */
  private long initialEnd = Long.MAX_VALUE;

  private @Nullable String badRecord;
  private volatile boolean loaded;

  PartitionReader(int index, Lane lane) {
    this.index = index;
    this.start = new RequestRetry(lane);
    this.end = new RequestRetry(lane);
    this.fetches = new RequestRetry(lane);
  }

  /** Returns the cache, or null while it may lack segments. */
  @Nullable SegmentMetadataCache loadedCache() {
    return loaded ? cursor.cache : null;
  }

  long position() {
    return cursor.position;
  }

  /**
   * Returns whether a leader's records before an offset have been applied. A new leader's log may
   * have other records at these offsets, which only a fetch reveals.
   */
  boolean hasReached(long offset, int leaderEpoch) {
    return cursor.position >= offset && (cursor.lastEpoch < 0 || confirmedEpoch >= leaderEpoch);
  }

  /** Returns what to fetch next, or null if the reader has to wait. */
  @Nullable From poll(MetadataClient client, LogCluster.Placement placement) {
    if (cursor.position < 0) {
      Long first =
          start.poll(placement.leader(), to -> client.listOffset(to, index, TopicCalls.EARLIEST));
      Long last =
          end.poll(placement.leader(), to -> client.listOffset(to, index, TopicCalls.LATEST));
      if (first == null || last == null) {
        return null;
      }
      cursor.position = first;
      initialEnd = last;
      loaded = cursor.position >= initialEnd;
    }
    if (!fetches.isDue()) {
      return null;
    }
    if (placement.leader() < 0) {
      onFailure("the partition has no leader");
      return null;
    }
    return MetadataClient.from(index, placement.leaderEpoch(), cursor.position, cursor.lastEpoch);
  }

  void onFailure(String reason) {
    fetches.failed(reason);
  }

  /**
   * Applies fetched records. It stops at one that it cannot parse, and makes the cache unavailable,
   * because a segment that is missing from it would look like a gap in the remote log.
   *
   * @param leaderEpoch that of the request, which a leader in another epoch refuses
   */
  void onFetched(Fetched fetched, int leaderEpoch) {
    if (fetched.error() != ErrorCode.NONE) {
      onFailure(MetadataClient.describe(fetched.error()));
      return;
    }
    confirmedEpoch = leaderEpoch;
    long before = cursor.position;
    try {
      cursor.apply(fetched.batches());
      if (cursor.position > before) {
        badRecord = null; // Another replica had an intact copy.
      }
      fetches.succeeded();
    } catch (InvalidRecordException | DecodeException | IllegalArgumentException e) {
      badRecord =
          "the record at offset %d is damaged, or was written by a newer broker or another program (%s)"
              .formatted(cursor.position, e.getMessage());
      onFailure(badRecord);
    }
    loaded = badRecord == null && cursor.position >= initialEnd;
  }

  /** Returns why the reader is stuck at a record, or null. */
  @Nullable String badRecord() {
    return badRecord;
  }

  /** Returns the request that is failing, if one is. */
  RequestRetry failing() {
    return start.cause() != null ? start : end.cause() != null ? end : fetches;
  }
}
