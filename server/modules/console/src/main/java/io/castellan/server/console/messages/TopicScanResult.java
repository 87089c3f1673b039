package io.castellan.server.console.messages;

import io.castellan.server.failure.OperationException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.TreeMap;

/**
 * The records that the console has read from a topic in one scan, whose size a {@code
 * RecordScanLimiter} limits. Records from different partitions are merged by timestamp, and stay in
 * offset order within each partition.
 *
 * <p>If the budget runs out before every partition has been read, the timestamp order is only
 * approximate. Every scan makes progress, and consecutive scans neither skip nor repeat a record.
 *
 * @param remaining the offset ranges that the next scan must read
 * @param errors why a partition could not be read, by partition
 * @param sawAllPartitions false if the budget ran out before every partition was fetched
 */
record TopicScanResult(
    List<ScanEntry> records,
    List<PartitionOffsetRange> remaining,
    Map<Integer, String> errors,
    boolean sawAllPartitions) {

  /**
   * The minimum fetch size per partition, which is twice the Java producer's default {@code
   * batch.size}.
   */
  private static final int MIN_FETCH_BYTES = 32 << 10;

  /**
   * Stops a scan after this many fetch rounds without progress, in case a broker never returns a
   * complete batch.
   */
  private static final int MAX_ROUNDS_WITHOUT_PROGRESS = 200;

  /**
   * The maximum number of partitions that a topic scan fetches at a time. The scan checks its
   * deadline only between fetches, and a fetch of many partitions can be slow because the broker
   * may have to open each partition's files.
   */
  private static final int MAX_PARTITIONS_PER_ROUND = 250;

  static TopicScanResult run(
      RecordBatchFetcher source,
      List<PartitionOffsetRange> ranges,
      TopicScanOptions options,
      RecordScanLimiter budget) {
    long nonEmpty = Math.max(1, ranges.stream().filter(range -> range.size() > 0).count());
    int maxBuffered = (int) Math.min(options.limit(), Math.max(2, 2L * options.limit() / nonEmpty));
    List<PartitionMessageScanner> scans =
        ranges.stream()
            // Read the partitions with the most unread offsets first, because the scan may stop
            // before it reaches all partitions.
            .sorted(Comparator.comparingLong(PartitionOffsetRange::size).reversed())
            .map(range -> new PartitionMessageScanner(range, options, budget, maxBuffered))
            .toList();
    Comparator<PartitionMessageScanner> oldestFirst =
        Comparator.<PartitionMessageScanner>comparingLong(scan -> scan.peek().timestamp())
            .thenComparingInt(scan -> scan.peek().partition());
    PriorityQueue<PartitionMessageScanner> ready =
        new PriorityQueue<>(options.newestFirst() ? oldestFirst.reversed() : oldestFirst);
    List<PartitionMessageScanner> waiting =
        new ArrayList<>(scans.stream().filter(PartitionMessageScanner::needsFetch).toList());

    List<ScanEntry> records = new ArrayList<>();
    boolean advanced = false;
    int rounds = 0;
    while (records.size() < options.limit()) {
      if (!waiting.isEmpty() && !(advanced && (budget.isOutOfBytes() || budget.isOutOfTime()))) {
        if (!advanced && ++rounds > MAX_ROUNDS_WITHOUT_PROGRESS) {
          throw OperationException.unavailable(
              "The broker returns no complete record batch. Check its log.");
        }
        advanced = fetchRound(source, waiting, budget, advanced);
        waiting.stream().filter(PartitionMessageScanner::hasNext).forEach(ready::add);
        waiting.removeIf(scan -> !scan.needsFetch());
      } else if (ready.isEmpty()) {
        break;
      } else {
        PartitionMessageScanner scan = ready.remove();
        records.add(scan.next());
        if (scan.hasNext()) {
          ready.add(scan);
        } else if (scan.needsFetch()) {
          waiting.add(scan);
        }
      }
    }

    Map<Integer, String> errors = new TreeMap<>();
    for (PartitionMessageScanner scan : scans) {
      String error = scan.error();
      if (error != null) {
        errors.put(scan.remaining().partition(), error);
      }
    }
    return new TopicScanResult(
        records,
        scans.stream().map(PartitionMessageScanner::remaining).toList(),
        errors,
        waiting.stream().allMatch(scan -> scan.completedFetches() > 0));
  }

  /**
   * Sends one round of fetches for the partitions that need more data. Returns whether the scan has
   * made progress in this round or an earlier one.
   */
  private static boolean fetchRound(
      RecordBatchFetcher source,
      List<PartitionMessageScanner> waiting,
      RecordScanLimiter budget,
      boolean advancedBefore) {
    waiting.sort(Comparator.comparingInt(PartitionMessageScanner::completedFetches));
    int count = Math.min(waiting.size(), MAX_PARTITIONS_PER_ROUND);
    int fairShareBytes = Math.max(MIN_FETCH_BYTES, RecordScanLimiter.FETCH_BYTES / count);
    List<RecordBatchFetcher.Read> reads =
        waiting.stream().limit(count).map(scan -> scan.nextRead(fairShareBytes)).toList();
    Map<Integer, RecordBatchFetcher.Result> results = source.fetch(reads, budget);
    boolean advanced = advancedBefore;
    for (int i = 0; i < reads.size() && !(advanced && budget.isOutOfBytes()); i++) {
      RecordBatchFetcher.Read read = reads.get(i);
      advanced |= waiting.get(i).accept(read, results.get(read.partition()));
    }
    return advanced;
  }

  /** Returns the number of unread offsets, excluding the partitions whose fetch failed. */
  long remainingOffsets() {
    return remaining.stream()
        .filter(range -> !errors.containsKey(range.partition()))
        .mapToLong(PartitionOffsetRange::size)
        .sum();
  }
}
