package io.castellan.server.console.messages;

import io.castellan.server.console.schemas.RegistryAccess;
import io.castellan.server.console.web.UserSession;
import io.castellan.server.failure.OperationException;
import io.castellan.server.kafkaclient.PartitionId;
import io.castellan.server.ops.OffsetTimestampParser;
import io.castellan.server.ops.client.KafkaClusterClient;
import io.castellan.server.ops.records.ExactKey;
import io.castellan.server.ops.records.RecordDecoder;
import io.castellan.server.ops.records.RecordFilter;
import io.castellan.server.ops.records.RecordFormats;
import io.castellan.server.ops.schemas.RegistryClient;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Reads topics for the message searches, exports and live tails of all console users. Thread-safe.
 */
final class TopicMessageReader {
  /**
   * Limits concurrent topic scans, to bound their heap usage and to keep worker threads free for
   * other console pages.
   */
  private static final int MAX_CONCURRENT_SCANS = 2;

  private static final int MAX_WAIT_SECONDS = 20;

  /**
   * When the console follows a topic without a filter and falls behind by more than this many
   * offsets, it skips to the newest records.
   */
  private static final int MAX_LIVE_BACKLOG = 1_000;

  /** How much of a topic is read to learn how its keys are partitioned. */
  private static final int SAMPLED_PARTITIONS = 8;

  private static final int SAMPLED_RECORDS = 100;
  private static final int SAMPLED_KEY_BYTES = 1_024;

  private final Semaphore scans = new Semaphore(MAX_CONCURRENT_SCANS, true);
  private final CursorCodec cursors = new CursorCodec();

  /**
   * The result of one request to read a topic.
   *
   * @param cursor the position at which the next request continues
   * @param keyPartition the only partition that was read, because it has the query's exact key
   */
  record Step(
      TopicScanResult scan,
      int partitionCount,
      TopicScanProgress progress,
      String cursor,
      @Nullable Integer keyPartition,
      List<String> warnings) {}

  /** Reads the next records that a query selects. */
  Step read(
      KafkaClusterClient kafka,
      MessageBrowserQuery query,
      RecordFilter filter,
      RecordDecoder decoder,
      int limit,
      int maxFieldBytes) {
    Map<Integer, Long> positions =
        query.cursor() == null ? new HashMap<>() : cursors.decode(query.cursor());
    TopicOffsets offsets = TopicOffsets.fetch(kafka, query.topic(), query.partition());
    boolean live = query.start() == MessageBrowserQuery.Start.LIVE;
    boolean newestFirst =
        query.start() == MessageBrowserQuery.Start.NEWEST || (live && query.cursor() == null);
    Set<String> warnings = new LinkedHashSet<>(offsets.warnings());
    List<PartitionOffsetRange> ranges =
        ranges(kafka, query, offsets, positions, newestFirst, warnings);
    Integer keyPartition = keyPartition(kafka, query, offsets, positions);
    if (keyPartition != null) {
      ranges = ranges.stream().filter(range -> range.partition() == keyPartition).toList();
    }
    long backlog = size(ranges);
    if (live && !newestFirst && !query.hasFilter() && backlog > MAX_LIVE_BACKLOG) {
      ranges = newestOf(ranges, limit);
    }

    TopicScanResult scan =
        scan(
            kafka,
            offsets,
            ranges,
            new TopicScanOptions(
                newestFirst, filter, decoder, query.uncommitted(), limit, maxFieldBytes));
    warnings.addAll(decoder.warnings());

    boolean startsTail = live && newestFirst;
    for (PartitionOffsetRange range : startsTail ? ranges : scan.remaining()) {
      positions.put(range.partition(), newestFirst ? range.to() : range.from());
    }
    Map<String, List<Integer>> partitionsByError = new TreeMap<>();
    scan.errors()
        .forEach((partition, error) ->
            partitionsByError.computeIfAbsent(error, e -> new ArrayList<>()).add(partition));
    partitionsByError.forEach(
        (error, partitions) -> warnings.add(TopicOffsets.describe(partitions, error)));
    long unstable =
        offsets.available().stream().mapToLong(b -> b.highWatermark() - b.lastStableOffset()).sum();
    TopicScanProgress progress =
        new TopicScanProgress(
            size(ranges) - size(scan.remaining()),
            startsTail ? 0 : scan.remainingOffsets(),
            backlog - size(ranges),
            query.uncommitted() ? 0 : Math.max(0, unstable));
    return new Step(
        scan,
        offsets.partitionCount(),
        progress,
        cursors.encode(positions),
        keyPartition,
        List.copyOf(warnings));
  }

  /** Returns the partition of the query's exact key, or null if all must be read. */
  private @Nullable Integer keyPartition(
      KafkaClusterClient kafka,
      MessageBrowserQuery query,
      TopicOffsets offsets,
      Map<Integer, Long> positions) {
    if (query.exactKey() == null
        || query.allPartitions()
        || query.partition() != null
        || offsets.partitionCount() == 1) {
      return null;
    }
    ExactKey key = new ExactKey(query.exactKey(), query.formats().key());
    if (query.cursor() != null) { // The first request has decided.
      return positions.size() == 1 ? positions.keySet().iterator().next() : null;
    }
    // The first partitions are the oldest, so they show whether others were added later.
    List<PartitionOffsetRange> ranges =
        offsets.available().stream()
            .map(b ->
                new PartitionOffsetRange(
                    b.partition(), b.logStartOffset(), b.lastStableOffset(), b.lastStableOffset()))
            .filter(range -> range.size() > 0)
            .sorted(Comparator.comparingInt(PartitionOffsetRange::partition))
            .limit(SAMPLED_PARTITIONS)
            .toList();
    List<ExactKey.Placement> sample = new ArrayList<>();
    for (boolean newestFirst : List.of(false, true)) {
      var options =
          new TopicScanOptions(
              newestFirst,
              RecordFilter.ALL,
              RecordDecoder.none(),
              false,
              SAMPLED_RECORDS,
              SAMPLED_KEY_BYTES);
      for (ScanEntry record : scan(kafka, offsets, ranges, options).records()) {
        ScanEntry.Field stored = record.key();
        if (stored != null && !stored.isTruncated()) {
          sample.add(new ExactKey.Placement(stored.prefix(), record.partition()));
        }
      }
    }
    Integer partition = key.locate(sample, offsets.partitionCount());
    return offsets.available().size() == offsets.partitionCount() ? partition : null;
  }

  /** Reads the record at an offset, whatever the outcome of its transaction. */
  ScanEntry readOne(
      KafkaClusterClient kafka,
      String topic,
      int partition,
      long offset,
      RecordDecoder decoder,
      int maxFieldBytes) {
    TopicOffsets offsets = TopicOffsets.fetch(kafka, topic, partition);
    if (offsets.available().isEmpty()) {
      throw OperationException.unavailable(
          "Partition " + partition + " has no available leader. Check the brokers.");
    }
    TopicOffsets.Bounds bounds = offsets.available().get(0);
    String absent = "Partition " + partition + " has no record at offset " + offset + ". ";
    if (offset < bounds.logStartOffset()) {
      throw OperationException.notFound(
          absent + "Its log starts at offset " + bounds.logStartOffset() + ".");
    }
    if (offset >= bounds.highWatermark()) {
      throw OperationException.notFound(
          absent + "Its end offset is " + bounds.highWatermark() + ".");
    }
    TopicScanResult scan =
        scan(
            kafka,
            offsets,
            List.of(
                new PartitionOffsetRange(partition, offset, offset + 1, bounds.lastStableOffset())),
            new TopicScanOptions(false, RecordFilter.ALL, decoder, true, 1, maxFieldBytes));
    String error = scan.errors().get(partition);
    if (error != null) {
      throw OperationException.unavailable(error);
    }
    if (scan.records().isEmpty()) {
      throw OperationException.notFound(
          absent + "Compaction has removed it, or it is a transaction marker.");
    }
    return scan.records().get(0);
  }

  private TopicScanResult scan(
      KafkaClusterClient kafka,
      TopicOffsets offsets,
      List<PartitionOffsetRange> ranges,
      TopicScanOptions options) {
    try {
      if (!scans.tryAcquire(MAX_WAIT_SECONDS, TimeUnit.SECONDS)) {
        throw OperationException.unavailable(
            "The console is busy with other searches. Try again in a moment.");
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw OperationException.unavailable("The console is shutting down.");
    }
    try {
      return TopicScanResult.run(
          new LeaderRecordBatchFetcher(kafka, offsets.selected()),
          ranges,
          options,
          new RecordScanLimiter(System::nanoTime));
    } finally {
      scans.release();
    }
  }

  /**
   * Returns the offset range that remains to be read in each partition. A partition without a
   * position in the paging cursor begins at the query's start position.
   */
  private static List<PartitionOffsetRange> ranges(
      KafkaClusterClient kafka,
      MessageBrowserQuery query,
      TopicOffsets offsets,
      Map<Integer, Long> positions,
      boolean newestFirst,
      Set<String> warnings) {
    boolean needsTimeLookup =
        query.start() == MessageBrowserQuery.Start.TIME
            && !offsets.available().stream().allMatch(b -> positions.containsKey(b.partition()));
    Map<PartitionId, Long> atTime =
        needsTimeLookup
            ? kafka.leaders(List.of(offsets.selected())).offsets(query.timeMs(), warnings::add)
            : Map.of();
    Map<PartitionId, Long> afterUntil =
        query.until() == null
            ? Map.of()
            : kafka
                .leaders(List.of(offsets.selected()))
                .offsets(OffsetTimestampParser.parse(query.until()) + 1, warnings::add);
    List<PartitionOffsetRange> ranges = new ArrayList<>();
    for (TopicOffsets.Bounds bounds : offsets.available()) {
      long start = bounds.logStartOffset();
      PartitionId id = new PartitionId(query.topic(), bounds.partition());
      long visible = query.uncommitted() ? bounds.highWatermark() : bounds.lastStableOffset();
      long end = Math.max(start, Math.min(visible, afterUntil.getOrDefault(id, visible)));
      long initial =
          switch (query.start()) {
            case NEWEST, LIVE -> newestFirst ? end : start;
            case OLDEST -> start;
            case OFFSET -> Objects.requireNonNull(query.offset());
            case TIME -> atTime.getOrDefault(id, bounds.highWatermark());
          };
      long position = Math.max(start, positions.getOrDefault(bounds.partition(), initial));
      ranges.add(
          newestFirst
              ? new PartitionOffsetRange(
                  bounds.partition(), start, Math.min(position, end), bounds.lastStableOffset())
              : new PartitionOffsetRange(
                  bounds.partition(),
                  position,
                  Math.max(position, end),
                  bounds.lastStableOffset()));
    }
    return ranges;
  }

  /**
   * Trims each partition's offset range from the start, so that only about {@code count} of the
   * newest offsets remain across all partitions.
   */
  private static List<PartitionOffsetRange> newestOf(List<PartitionOffsetRange> ranges, int count) {
    // Keep at least two offsets per partition, because the last offset may be a transaction marker.
    long each = Math.max(2, count / ranges.stream().filter(range -> range.size() > 0).count());
    return ranges.stream()
        .map(r ->
            new PartitionOffsetRange(
                r.partition(), Math.max(r.from(), r.to() - each), r.to(), r.lastStableOffset()))
        .toList();
  }

  private static long size(List<PartitionOffsetRange> ranges) {
    return ranges.stream().mapToLong(PartitionOffsetRange::size).sum();
  }

  /** Returns a decoder for one request. */
  static RecordDecoder decoder(
      String topic, RecordFormats formats, RegistryAccess registry, UserSession session) {
    RegistryClient client = registry.isConfigured() ? registry.client(session) : null;
    return new RecordDecoder(
        topic, formats, () -> client, RecordScanLimiter.MAX_DECODED_BYTES, true);
  }
}
