package io.castellan.server.kafka.share.partition;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.testing.Seeds;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Tests the invariants of {@link ShareFetchRecordAcquirer}: which records come back together. */
class ShareRedeliveryTest {
  private final List<RecordBatchOffsetRange> log = new ArrayList<>();
  private int deliveryLimit = 5;
  private long logEnd;
  private final SharePartition partition =
      new SharePartition(
          new SharePartitionKey("g", new Uuid(0, 1), 0),
          () ->
              new SharePartitionConfig(
                  1000,
                  2000,
                  deliveryLimit,
                  true,
                  false,
                  new SharePartitionConfig.AutoOffsetReset.Earliest()),
          0,
          new PersistedSharePartitionState(1, 0, List.of()),
          update -> {});

  @Test
  void deliveryLimitOfTwoThrottlesNothing() {
    deliveryLimit = 2;
    append(512);
    assertEquals(List.of(512, 512), releaseUntilArchived());
  }

  @Test
  void throttlingHalvesTheOriginalBatchHoweverItWasProduced() {
    for (int i = 0; i < 6; i++) {
      append(1);
    }
    assertEquals(List.of(6, 6, 6, 3, 1, 1, 1, 3, 1, 1, 1), releaseUntilArchived());
  }

  @Test
  void releasedRecordComesWithNewOnesBeyondThoseThatAreHeld() {
    append(10);
    append(2);
    fetch(10, true);
    acknowledge(0, AcknowledgementBatch.RELEASE);
    assertEquals(Map.of(0L, 2, 10L, 1, 11L, 1), fetch(3, true));
  }

  @Test
  void hugeLogBatchIsAcquiredUpToTwiceTheLockLimit() {
    append(5000);
    assertEquals(4000, fetch(1, false).size());
    assertEquals(Map.of(), fetch(1, false));
  }

  static LongStream seeds() {
    return LongStream.range(0, Seeds.count(100));
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void everyFetchMatchesAModelThatGoesRecordByRecord(long seed) {
    Random random = new Random(seed);
    deliveryLimit = 2 + random.nextInt(9);
    // The model has each record's delivery count while it is held or available, and its batch.
    TreeMap<Long, Integer> held = new TreeMap<>();
    TreeMap<Long, Integer> available = new TreeMap<>();
    List<InFlightBatch> batchOf = new ArrayList<>();
    while (logEnd < 60) {
      long first = logEnd;
      random.ints(1 + random.nextInt(4), 1, 9).forEach(this::append);
      held.putAll(fetch(100, false));
      batchOf.addAll(
          Collections.nCopies((int) (logEnd - first), new InFlightBatch(first, logEnd - 1)));
    }
    while (!held.isEmpty() || !available.isEmpty()) {
      for (var record : new TreeMap<>(held).entrySet()) {
        int roll = random.nextInt(20);
        if (roll < 16) {
          held.remove(record.getKey());
          acknowledge(
              record.getKey(),
              roll == 0 ? AcknowledgementBatch.ACCEPT : AcknowledgementBatch.RELEASE);
          if (roll > 0 && record.getValue() < deliveryLimit) {
            available.put(record.getKey(), record.getValue());
          }
        }
      }
      int maxRecords = 1 + random.nextInt(40);
      boolean strict = random.nextBoolean();
      Map<Long, Integer> expected = predict(available, batchOf, maxRecords, strict);
      assertEquals(expected, fetch(maxRecords, strict));
      available.keySet().removeAll(expected.keySet());
      held.putAll(expected);
    }
    assertEquals(logEnd, partition.startOffset());
  }

  /** Returns the longest prefix of the available records that the invariants allow. */
  private Map<Long, Integer> predict(
      SortedMap<Long, Integer> available,
      List<InFlightBatch> batchOf,
      int maxRecords,
      boolean strict) {
    TreeMap<Long, Integer> fetch = new TreeMap<>();
    long allowed = strict ? maxRecords : logEnd;
    boolean throttled = false;
    for (var record : available.entrySet()) {
      InFlightBatch batch = batchOf.get(record.getKey().intValue());
      throttled |=
          available.subMap(batch.first(), batch.last() + 1).values().stream()
              .anyMatch(this::isThrottled);
      long share = batch.size();
      for (int count = record.getValue(); isThrottled(count); count--) {
        share = count == deliveryLimit - 1 ? 1 : Math.max(1, share / 2);
        allowed = Math.min(allowed, share);
      }
      boolean isNextBatch = !fetch.isEmpty() && fetch.lastKey() < batch.first();
      if (fetch.size() >= allowed || (isNextBatch && (throttled || fetch.size() >= maxRecords))) {
        break;
      }
      fetch.put(record.getKey(), record.getValue() + 1);
    }
    return fetch;
  }

  private boolean isThrottled(int deliveryCount) {
    return deliveryCount >= 2 && 2 * deliveryCount >= deliveryLimit;
  }

  private void append(int records) {
    log.add(new RecordBatchOffsetRange(logEnd, logEnd + records - 1, false));
    logEnd += records;
  }

  /** Reads as much of the log as the broker does, and returns the delivery counts by offset. */
  private Map<Long, Integer> fetch(int maxRecords, boolean strict) {
    long end = partition.fetchEndOffset(maxRecords);
    Map<Long, Integer> counts = new TreeMap<>();
    for (AcquiredRecords range :
        partition.acquire(
            new ShareFetchAcquireParams("a", maxRecords, maxRecords, strict),
            partition.fetchOffset(),
            log.stream().filter(batch -> batch.firstOffset() < end).toList(),
            0)) {
      LongStream.rangeClosed(range.firstOffset(), range.lastOffset())
          .forEach(offset -> counts.put(offset, (int) range.deliveryCount()));
    }
    return counts;
  }

  private void acknowledge(long offset, byte type) {
    partition.acknowledge(
        "a",
        List.of(new AcknowledgementBatch(offset, offset, List.of(type))),
        error -> assertEquals(ErrorCode.NONE, error),
        0);
    partition.onWritten(ErrorCode.NONE, 0);
  }

  /** Returns the size of each fetch. */
  private List<Integer> releaseUntilArchived() {
    List<Integer> sizes = new ArrayList<>();
    for (var records = fetch(500, false); !records.isEmpty(); records = fetch(500, false)) {
      sizes.add(records.size());
      records.keySet().forEach(offset -> acknowledge(offset, AcknowledgementBatch.RELEASE));
    }
    return sizes;
  }
}
