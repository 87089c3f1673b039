package io.castellan.server.kafka.tier.metadata;

import io.castellan.kafka.protocol.DecodeException;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.Fetch;
import io.castellan.kafka.protocol.record.EntryReader;
import io.castellan.kafka.protocol.record.InvalidRecordException;
import io.castellan.kafka.protocol.record.Record;
import io.castellan.kafka.protocol.record.RecordBatch;
import io.castellan.kafka.protocol.record.Records;
import io.castellan.server.lane.Lane;
import io.castellan.server.logs.LogCluster;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import org.jspecify.annotations.Nullable;

/**
 * Reads one partition of the metadata topic from its start into a cache. Owned by a lane, but any
 * thread may call {@link #loadedCache}.
 */
final class PartitionReader {
  private static final int MAX_RECORD_BYTES = 1 << 20;

  final int index;
  private final SegmentCache cache = new SegmentCache();
  private final Retry start;
  private final Retry end;
  private final Retry fetches;

  /** The next offset to apply, or -1 while the first is unknown. */
  private long position = -1;

  /** The leader epoch of the last batch that was applied. */
  private int lastEpoch = -1;

  /** The epoch of the last leader that has confirmed that it has the applied records. */
  private int confirmedEpoch = -1;

  /** The high watermark when reading began. */
  private long initialEnd = Long.MAX_VALUE;

  private @Nullable String badRecord;
  private volatile boolean loaded;

  PartitionReader(int index, Lane lane) {
    this.index = index;
    this.start = new Retry(lane);
    this.end = new Retry(lane);
    this.fetches = new Retry(lane);
  }

  /** Returns the cache, or null while it may lack segments. */
  @Nullable SegmentCache loadedCache() {
    return loaded ? cache : null;
  }

  long position() {
    return position;
  }

  /**
   * Returns whether a leader's records before an offset have been applied. A new leader's log may
   * have other records at these offsets, which only a fetch reveals.
   */
  boolean hasReached(long offset, int leaderEpoch) {
    return position >= offset && (lastEpoch < 0 || confirmedEpoch >= leaderEpoch);
  }

  /** Returns what to fetch next, or null if the reader has to wait. */
  Fetch.Request.@Nullable Partition poll(MetadataClient client, LogCluster.Placement placement) {
    if (position < 0) {
      Long first =
          start.poll(
              placement.leader(), to -> client.listOffset(to, index, MetadataClient.EARLIEST));
      Long last =
          end.poll(placement.leader(), to -> client.listOffset(to, index, MetadataClient.LATEST));
      if (first == null || last == null) {
        return null;
      }
      position = first;
      initialEnd = last;
      loaded = position >= initialEnd;
    }
    if (!fetches.isDue()) {
      return null;
    }
    if (placement.leader() < 0) {
      onFailure("the partition has no leader");
      return null;
    }
    return MetadataClient.from(index, placement.leaderEpoch(), position, lastEpoch);
  }

  void onFailure(String reason) {
    fetches.failed(reason);
  }

  /**
   * Applies fetched records. It stops at one that it cannot parse, and makes the cache unavailable,
   * because a segment that is missing from it would look like a gap in the remote log.
   */
  void onFetched(MetadataClient.Fetched fetched) {
    if (fetched.error() != ErrorCode.NONE) {
      onFailure(MetadataClient.describe(fetched.error()));
      return;
    }
    confirmedEpoch = fetched.leaderEpoch();
    long before = position;
    try {
      apply(Unpooled.wrappedBuffer(fetched.batches()));
      if (position > before) {
        badRecord = null; // Another replica had an intact copy.
      }
      fetches.succeeded();
    } catch (InvalidRecordException | DecodeException | IllegalArgumentException e) {
      badRecord =
          "the record at offset %d is damaged, or was written by a newer broker or another program (%s)"
              .formatted(position, e.getMessage());
      onFailure(badRecord);
    }
    loaded = badRecord == null && position >= initialEnd;
  }

  private void apply(ByteBuf buffer) throws InvalidRecordException {
    try (EntryReader reader = new EntryReader(MAX_RECORD_BYTES)) {
      for (Records batches = new Records().wrap(buffer); batches.next(); ) {
        if (batches.lastOffset() < position) {
          continue;
        }
        batches.ensureValid();
        boolean legacy = batches.magic() < RecordBatch.MAGIC;
        lastEpoch = legacy ? -1 : batches.batch().partitionLeaderEpoch();
        if (legacy || !batches.batch().isControl()) {
          for (reader.open(batches); reader.next(); ) {
            apply(reader.record());
          }
        }
        position = batches.lastOffset() + 1;
      }
    }
  }

  private void apply(Record record) {
    if (record.offset() >= position) {
      position = record.offset();
      ByteBuf value = record.value();
      if (value == null) {
        throw new DecodeException("it has no value");
      }
      cache.apply(MetadataEvent.decode(value));
      position++;
    }
  }

  /** Returns why the reader is stuck at a record, or null. */
  @Nullable String badRecord() {
    return badRecord;
  }

  /** Returns the request that is failing, if one is. */
  Retry failing() {
    return start.cause() != null ? start : end.cause() != null ? end : fetches;
  }
}
