package io.castellan.server.console.messages;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.record.Compression;
import io.castellan.kafka.protocol.record.EntryReader;
import io.castellan.kafka.protocol.record.LegacySetBuilder;
import io.castellan.kafka.protocol.record.RecordBatchBuilder;
import io.castellan.kafka.protocol.record.Records;
import io.castellan.kafka.protocol.record.TimestampType;
import io.castellan.server.kafkaclient.KeyPartitioner;
import io.castellan.server.ops.records.FetchedBatch;
import io.castellan.server.ops.records.KeyValueDisplayFormat;
import io.castellan.server.ops.records.RecordDecoder;
import io.castellan.server.ops.records.RecordFilter;
import io.castellan.server.ops.records.RecordFormats;
import io.castellan.server.ops.records.WorkTimer;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.LongStream;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Tests the console's topic scans against in-memory logs, which let a test control offset gaps,
 * message formats and elapsed time.
 */
@Timeout(120)
class TopicScanResultTest {
  private final Map<Integer, List<ByteBuf>> logs = new TreeMap<>();
  private int fetches;

  @Test
  void pagingThroughTopicReturnsEveryRecordExactlyOnce() {
    Random random = new Random(1);
    Map<Integer, List<Long>> written = new TreeMap<>();
    for (int partition = 0; partition < 4; partition++) {
      List<Long> offsets = new ArrayList<>();
      long offset = 0;
      for (int batch = 0; batch < 20; batch++) {
        offset += random.nextInt(4) == 0 ? random.nextInt(1_000_000) : 0;
        int count = 1 + random.nextInt(12);
        append(partition, batch(offset, count, new byte[random.nextInt(300)], Compression.NONE));
        LongStream.range(offset, offset + count).forEach(offsets::add);
        offset += count;
      }
      written.put(partition, offsets);
    }

    for (boolean newestFirst : List.of(false, true)) {
      for (int limit : List.of(1, 7, 500)) {
        for (long nanosPerCall : List.of(0L, 2_000_000_000L)) {
          Map<Integer, List<Long>> read = new TreeMap<>();
          for (ScanEntry record : readAll(options(newestFirst, limit), nanosPerCall)) {
            List<Long> offsets = read.computeIfAbsent(record.partition(), p -> new ArrayList<>());
            offsets.add(newestFirst ? 0 : offsets.size(), record.offset());
          }
          assertEquals(written, read, "newestFirst=" + newestFirst + " limit=" + limit);
        }
      }
    }
  }

  @Test
  void partitionsAreMergedByTimestamp() {
    append(0, batch(0, 3, new byte[1], Compression.NONE));
    append(0, batch(10, 2, new byte[1], Compression.NONE));
    append(1, batch(3, 5, new byte[1], Compression.NONE));

    assertEquals(
        List.of(0L, 1L, 2L, 3L, 4L, 5L, 6L, 7L, 10L, 11L), offsets(readAll(options(false, 4), 0)));
    assertEquals(
        List.of(11L, 10L, 7L, 6L, 5L, 4L, 3L, 2L, 1L, 0L), offsets(readAll(options(true, 4), 0)));
  }

  @Test
  void backwardScanCrossesLargeGapWithFewFetches() {
    append(0, batch(0, 1, new byte[1], Compression.NONE));
    append(0, batch(1L << 40, 1, new byte[1], Compression.NONE));

    assertEquals(List.of(1L << 40, 0L), offsets(readAll(options(true, 50), 0)));
    assertTrue(fetches < 20, "fetches: " + fetches);
  }

  @Test
  void oldMessageFormatsAreRead() throws Exception {
    long offset = 0;
    for (int magic = 0; magic <= 1; magic++) {
      for (Compression codec : List.of(Compression.NONE, Compression.GZIP, Compression.LZ4)) {
        ByteBuf set = Unpooled.buffer();
        LegacySetBuilder builder =
            new LegacySetBuilder(set, magic, codec, TimestampType.CREATE_TIME, -1);
        Records source = new Records().wrap(batch(offset, 3, new byte[] {'x'}, Compression.NONE));
        source.next();
        try (EntryReader reader = new EntryReader(1_024).open(source)) {
          while (reader.next()) {
            builder.append(reader.record());
          }
        }
        builder.finish();
        for (Records entries = new Records().wrap(set); entries.next(); ) {
          append(0, set.slice(entries.index(), entries.sizeInBytes()));
        }
        offset += 3;
      }
    }

    List<ScanEntry> forward = readAll(options(false, 2), 0);
    assertEquals(LongStream.range(0, 18).boxed().toList(), offsets(forward));
    assertTrue(forward.stream().allMatch(record -> record.problem() == null));
    assertNull(DisplayedRecord.of(forward.get(0), RecordFormats.RAW).timestamp());
    assertEquals(17L, DisplayedRecord.of(forward.get(17), RecordFormats.RAW).timestamp());
    assertEquals(
        LongStream.range(0, 18).map(i -> 17 - i).boxed().toList(),
        offsets(readAll(options(true, 2), 0)));
  }

  @Test
  void scanReportsCorruptAndOversizedBatchesAndContinuesAfterThem() {
    ByteBuf corrupt = batch(0, 2, new byte[8], Compression.NONE);
    append(0, corrupt.setByte(corrupt.writerIndex() - 2, 1));
    append(0, batch(2, 1, new byte[RecordScanLimiter.MAX_RECORD_BYTES], Compression.ZSTD));
    append(0, batch(3, 100, new byte[1 << 20], Compression.ZSTD));
    append(0, batch(103, 1, new byte[] {'x'}, Compression.NONE));

    List<ScanEntry> found =
        readAll(new TopicScanOptions(false, contains("X"), RecordDecoder.none(), false, 50, 64), 0);

    assertEquals(List.of(0L, 2L, 67L, 103L), offsets(found));
    assertEquals(List.of(1L, 2L, 102L, 103L), found.stream().map(ScanEntry::lastOffset).toList());
    assertEquals(
        List.of(true, true, true, false), found.stream().map(r -> r.problem() != null).toList());
  }

  @Test
  void searchStopsAtDeadlineAndReportsNumberOfUnreadOffsets() {
    for (int i = 0; i < 100; i++) {
      append(0, batch(i, 1, new byte[1_000], Compression.NONE));
    }
    AtomicLong clock = new AtomicLong();
    TopicScanOptions options =
        new TopicScanOptions(false, contains("absent"), RecordDecoder.none(), false, 50, 64);

    TopicScanResult scan =
        TopicScanResult.run(
            this::fetch,
            wholeLogs(),
            options,
            new RecordScanLimiter(() -> clock.addAndGet(120_000_000)));

    assertEquals(3, fetches);
    assertEquals(100 - 3 * 4, scan.remainingOffsets());
  }

  @Test
  void topicScanFetchesAtMost250PartitionsAtATime() {
    List<PartitionOffsetRange> ranges = new ArrayList<>();
    for (int partition = 0; partition < 600; partition++) {
      ranges.add(new PartitionOffsetRange(partition, 0, 1, 1));
    }
    List<Integer> roundSizes = new ArrayList<>();
    RecordBatchFetcher emptyLogs =
        (reads, budget) -> {
          roundSizes.add(reads.size());
          Map<Integer, RecordBatchFetcher.Result> results = new HashMap<>();
          reads.forEach(read ->
              results.put(read.partition(), new RecordBatchFetcher.Result(List.of(), null)));
          return results;
        };

    TopicScanResult scan =
        TopicScanResult.run(emptyLogs, ranges, options(false, 50), new RecordScanLimiter(() -> 0));

    assertEquals(List.of(250, 250, 100), roundSizes);
    assertEquals(0, scan.remainingOffsets());
  }

  @Test
  void partitionerAgreesWithTheJavaProducer() {
    Random random = new Random(2);
    for (int length = 0; length < 200; length++) {
      byte[] key = new byte[length];
      random.nextBytes(key);
      assertEquals(
          Utils.toPositive(Utils.murmur2(key)) % 997, KeyPartitioner.partitionOf(key, 997));
    }
  }

  private List<ScanEntry> readAll(TopicScanOptions options, long nanosPerCall) {
    AtomicLong clock = new AtomicLong();
    List<ScanEntry> records = new ArrayList<>();
    List<PartitionOffsetRange> ranges = wholeLogs();
    TopicScanResult scan;
    do {
      scan =
          TopicScanResult.run(
              this::fetch,
              ranges,
              options,
              new RecordScanLimiter(() -> clock.addAndGet(nanosPerCall)));
      assertTrue(scan.records().size() <= options.limit());
      records.addAll(scan.records());
      ranges = scan.remaining();
    } while (scan.remainingOffsets() > 0);
    return records;
  }

  /**
   * Simulates a size-limited fetch: returns about 4 KB for each of the first two requested
   * partitions, and nothing for the others.
   */
  private Map<Integer, RecordBatchFetcher.Result> fetch(
      List<RecordBatchFetcher.Read> reads, RecordScanLimiter budget) {
    fetches++;
    assertTrue(fetches < 100_000, "the scan does not advance");
    Map<Integer, RecordBatchFetcher.Result> results = new HashMap<>();
    for (RecordBatchFetcher.Read read : reads.subList(0, Math.min(2, reads.size()))) {
      ByteBuf response = Unpooled.buffer();
      for (ByteBuf batch : logs.getOrDefault(read.partition(), List.of())) {
        if (lastOffset(batch) >= read.offset() && response.readableBytes() < 4_000) {
          response.writeBytes(batch.duplicate());
        }
      }
      budget.addScanned(response.readableBytes());
      results.put(
          read.partition(),
          new RecordBatchFetcher.Result(
              FetchedBatch.split(response, read.offset(), List.of()), null));
    }
    return results;
  }

  private List<PartitionOffsetRange> wholeLogs() {
    List<PartitionOffsetRange> ranges = new ArrayList<>();
    logs.forEach((partition, log) -> {
      long end = lastOffset(log.get(log.size() - 1)) + 1;
      ranges.add(new PartitionOffsetRange(partition, 0, end, end));
    });
    return ranges;
  }

  private void append(int partition, ByteBuf batch) {
    logs.computeIfAbsent(partition, p -> new ArrayList<>()).add(batch);
  }

  private static long lastOffset(ByteBuf batch) {
    return new Records().wrap(batch).lastOffset();
  }

  /** Returns a batch whose timestamps equal its offsets. */
  private static ByteBuf batch(long baseOffset, int count, byte[] value, Compression codec) {
    ByteBuf out = Unpooled.buffer();
    RecordBatchBuilder builder =
        new RecordBatchBuilder(out).baseOffset(baseOffset).compression(codec);
    for (int i = 0; i < count; i++) {
      builder.append(baseOffset + i, null, value);
    }
    builder.finish();
    return out;
  }

  private static TopicScanOptions options(boolean newestFirst, int limit) {
    return new TopicScanOptions(
        newestFirst, RecordFilter.ALL, RecordDecoder.none(), false, limit, 64);
  }

  private static RecordFilter contains(String text) {
    return RecordFilter.of(
        new RecordFilter.Query(null, null, text, null, null, null),
        RecordFormats.of(null, null, KeyValueDisplayFormat.AUTO),
        new WorkTimer(System::nanoTime));
  }

  private static List<Long> offsets(List<ScanEntry> records) {
    return records.stream().map(ScanEntry::offset).toList();
  }
}
