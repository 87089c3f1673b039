package io.castellan.server.console.history;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.config.ConsoleMetricHistoryConfig;
import io.castellan.server.console.history.TimeSeriesKey.Measure;
import io.castellan.server.derived.CopyOnWriteMap;
import io.castellan.server.kafka.log.BrokerLoggingCapture;
import io.castellan.server.storage.BitFlips;
import io.castellan.testing.FullMatrix;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the storage of the console's metric history, using simulated time. */
class MetricHistoryStoreTest {
  private static final long MINUTE = 60_000;
  private static final long HOUR = 60 * MINUTE;
  private static final long DAY = 24 * HOUR;
  private static final long START = 20_000 * DAY;
  private static final long INTERVAL = 30_000;
  private static final long MAX_BYTES = 200_000_000;
  private static final TimeSeriesKey RATE = TimeSeriesKey.of(Measure.RECORDS_IN, "orders");

  @TempDir Path directory;

  @Test
  void recentSamplesSurviveRestartBeforeTheyAreArchived() {
    for (int hour = 0; hour < 3; hour++) {
      try (MetricHistoryStore store = open()) {
        store.append(START + hour * HOUR, Map.of(RATE, (float) hour));
      }
    }
    try (MetricHistoryStore store = open()) {
      assertEquals(List.of(0f, 1f, 2f), values(store, RATE, START + 3 * HOUR, 6 * HOUR));
    }
    assertFalse(Files.exists(archive()));
  }

  @Test
  void downsamplingDoesNotAverageAwayShortOutages() {
    TimeSeriesKey offline = TimeSeriesKey.ofCluster(Measure.OFFLINE_PARTITIONS);
    TimeSeriesKey brokers = TimeSeriesKey.ofCluster(Measure.LIVE_BROKERS);
    try (MetricHistoryStore store = open()) {
      store.append(START, Map.of(RATE, 10f, offline, 0f, brokers, 3f));
      store.append(START + MINUTE, Map.of(RATE, 30f, offline, 5f, brokers, 2f));
      store.append(START + 2 * MINUTE, Map.of(RATE, Float.NaN, offline, 0f, brokers, 3f));
      store.append(START + DAY, Map.of());
    }
    try (MetricHistoryStore store = open()) {
      for (long range : List.of(2 * DAY, 15 * DAY)) {
        assertEquals(List.of(20f), values(store, RATE, START + DAY, range));
        assertEquals(List.of(5f), values(store, offline, START + DAY, range));
        assertEquals(List.of(2f), values(store, brokers, START + DAY, range));
      }
    }
  }

  @Test
  void expiredHistoryIsRemovedFromTheArchive() {
    try (MetricHistoryStore store =
        MetricHistoryStore.open(config(directory, 2 * DAY, MAX_BYTES))) {
      for (int day = 0; day <= 5; day++) {
        store.append(START + day * DAY, Map.of(RATE, (float) day));
      }
    }
    try (MetricHistoryStore withLongerRetention = open()) {
      assertEquals(
          List.of(3f, 4f, 5f), values(withLongerRetention, RATE, START + 5 * DAY, 15 * DAY));
    }
  }

  @Test
  void corruptArchiveIsDeletedAndRecentSamplesRemain() throws Exception {
    try (MetricHistoryStore store = open()) {
      store.append(START, Map.of(RATE, 1f));
      store.append(START + DAY, Map.of(RATE, 2f));
    }
    flipLastBytes(archive(), 100);
    try (MetricHistoryStore store = open()) {
      assertEquals(List.of(2f), values(store, RATE, START + DAY, 7 * DAY));
      assertFalse(Files.exists(archive()));
      store.append(START + 2 * DAY, Map.of(RATE, 3f));
      assertEquals(List.of(2f, 3f), values(store, RATE, START + 2 * DAY, 7 * DAY));

      Files.delete(archive());
      assertEquals(List.of(3f), values(store, RATE, START + 2 * DAY, 7 * DAY));
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {MetricHistoryStore.ARCHIVE_FILE, MetricHistoryStore.JOURNAL_FILE})
  void changedBitIsLoggedAndLosesOnlyTheHistoryOfItsFile(String name) throws Exception {
    try (MetricHistoryStore store = open()) {
      store.append(START, Map.of(RATE, 1f));
      store.append(START + DAY, Map.of(RATE, 2f));
    }
    List<Float> kept = List.of(name.equals(MetricHistoryStore.ARCHIVE_FILE) ? 2f : 1f);
    BitFlips.forEach(
        directory.resolve(name),
        30,
        bit -> {
          try (BrokerLoggingCapture lines = new BrokerLoggingCapture("io.castellan.server");
              MetricHistoryStore store = open()) {
            assertEquals(kept, values(store, RATE, START + DAY, 7 * DAY), bit);
            lines.assertOne(name);
          }
        });
  }

  @Test
  void journalIsTruncatedAtTheFirstCorruptSample() throws Exception {
    try (MetricHistoryStore store = open()) {
      store.append(START, Map.of(RATE, 1f));
      store.append(START + MINUTE, Map.of(RATE, 2f));
    }
    flipLastBytes(directory.resolve(MetricHistoryStore.JOURNAL_FILE), 1);
    try (MetricHistoryStore store = open()) {
      store.append(START + 2 * MINUTE, Map.of(RATE, 3f));
    }
    try (MetricHistoryStore store = open()) {
      assertEquals(List.of(1f, 3f), values(store, RATE, START + 2 * MINUTE, HOUR));
    }
  }

  @Test
  void crashDuringArchivingDoesNotDuplicateSamples() throws Exception {
    Path journal = directory.resolve(MetricHistoryStore.JOURNAL_FILE);
    byte[] beforeArchiving;
    try (MetricHistoryStore store = open()) {
      store.append(START, Map.of(RATE, 1f));
      beforeArchiving = Files.readAllBytes(journal);
      store.append(START + DAY, Map.of(RATE, 2f));
    }
    Files.write(journal, beforeArchiving);
    try (MetricHistoryStore store = open()) {
      assertEquals(List.of(1f), values(store, RATE, START + DAY, 7 * DAY));
      store.append(START + DAY, Map.of(RATE, 3f));
      assertEquals(List.of(1f, 3f), values(store, RATE, START + DAY, 7 * DAY));
    }
  }

  @Test
  void historyStaysReadableAfterArchiveWriteFails() throws Exception {
    try (MetricHistoryStore store = open()) {
      store.append(START, Map.of(RATE, 1f));
      store.append(START + DAY, Map.of(RATE, 2f));
      Files.createDirectories(directory.resolve(MetricHistoryStore.ARCHIVE_FILE + ".tmp/obstacle"));
      store.append(START + 2 * DAY, Map.of(RATE, 3f));

      assertEquals(List.of(1f, 3f), values(store, RATE, START + 2 * DAY, 7 * DAY));
    }
  }

  @Test
  void storeKeepsSamplesOnlyInMemoryIfItsDirectoryIsInUse() {
    try (MetricHistoryStore first = open();
        MetricHistoryStore second = open()) {
      first.append(START, Map.of(RATE, 1f));
      second.append(START, Map.of(RATE, 8f));
      second.append(START + DAY, Map.of(RATE, 9f));
      assertEquals(List.of(8f, 9f), values(second, RATE, START + DAY, 7 * DAY));
    }
    try (MetricHistoryStore store = open()) {
      assertEquals(List.of(1f), values(store, RATE, START + DAY, 7 * DAY));
    }
  }

  @Test
  void seriesBeyondTheLimitAreDroppedUntilTheNextHour() {
    Map<TimeSeriesKey, Float> tooMany = randomSample(7_000, new Random(1));
    tooMany.put(RATE, 1f);
    try (MetricHistoryStore store = open()) {
      store.append(START, tooMany);
      assertTrue(store.dropsSeries());
      assertEquals(20_000, store.latest(key -> true).size());

      store.append(START + HOUR, Map.of(RATE, 2f));
      assertEquals(List.of(2f), values(store, RATE, START + HOUR, 6 * HOUR));
    }
  }

  @Test
  void archiveOverItsSizeLimitLosesTheOldestHistory() throws Exception {
    DownsampledHistory archive = new DownsampledHistory(CopyOnWriteMap.inMemory(), 15 * DAY);
    for (int day = 0; day < 10; day++) {
      MetricSampleTable samples = new MetricSampleTable();
      samples.append(START + day * DAY, Map.of(RATE, (float) day), 1);
      archive.add(samples, START + (day + 1) * DAY, 2_000);
    }

    MetricSampleTable kept =
        archive.read(
            List.of(ChartLineDefinition.of("", RATE)),
            MetricHistoryResolution.HALF_HOUR,
            START,
            START + 10 * DAY);
    assertTrue(kept.get(0, RATE) > 0);
    assertEquals(9f, kept.get(kept.rowCount() - 1, RATE));
  }

  @Test
  void timeWithoutSamplesBecomesGapInTheChart() {
    MetricSampleTable table = new MetricSampleTable();
    for (long time : List.of(0L, INTERVAL + 900, HOUR)) {
      table.append(START + time, Map.of(RATE, 1f), 1);
    }

    MetricSampleTable chart = MetricChartData.withGaps(table, 2 * INTERVAL);
    assertEquals(List.of(1f, 1f, Float.NaN, 1f), column(chart, RATE));
  }

  /**
   * Tests the worst case for storage size. The values are random, so they do not compress. Each of
   * the 1,000 partitions is in its own topic, which maximizes the number of time series.
   */
  @Test
  @FullMatrix
  void fifteenDaysOfThousandTopicsStayUnder200Megabytes() throws Exception {
    Random random = new Random(1);
    Map<TimeSeriesKey, Float> sample = randomSample(1_000, random);
    long end = START + 15 * DAY;
    try (MetricHistoryStore store = open()) {
      for (long time = START; time <= end; time += intervalAt(end - time)) {
        sample.replaceAll((key, value) -> random.nextFloat() * 1e6f);
        store.append(time, sample);
      }
      for (TimeSeriesKey key : List.copyOf(sample.keySet()).subList(0, 100)) {
        assertEquals(15 * 24 + 1, values(store, key, end, 15 * DAY).size());
      }
    }
    try (Stream<Path> files = Files.list(directory)) {
      long bytes = files.mapToLong(file -> file.toFile().length()).sum();
      System.out.println("History of 15 days and 1,000 topics bytes=" + bytes);
      assertTrue(2 * bytes < 200_000_000, "two copies exist while the archive is replaced");
    }
  }

  /**
   * Returns the time between the generated test samples at the given age. Older samples are
   * generated further apart, because downsampling would merge them anyway. There is still at least
   * one sample per downsampling interval.
   */
  private static long intervalAt(long ageMs) {
    return Math.max(INTERVAL, MetricHistoryResolution.covering(ageMs - DAY / 4).stepMs);
  }

  private static Map<TimeSeriesKey, Float> randomSample(int topics, Random random) {
    Map<TimeSeriesKey, Float> sample = new LinkedHashMap<>();
    for (int topic = 0; topic < topics; topic++) {
      for (Measure measure : List.of(Measure.RECORDS_IN, Measure.BYTES_IN, Measure.SIZE)) {
        sample.put(TimeSeriesKey.of(measure, "topic-" + topic), random.nextFloat());
      }
    }
    return sample;
  }

  private MetricHistoryStore open() {
    return MetricHistoryStore.open(config(directory, 15 * DAY, MAX_BYTES));
  }

  private static ConsoleMetricHistoryConfig config(
      Path directory, long retentionMs, long maxBytes) {
    return new ConsoleMetricHistoryConfig(true, INTERVAL, retentionMs, directory, false, maxBytes);
  }

  private Path archive() {
    return directory.resolve(MetricHistoryStore.ARCHIVE_FILE);
  }

  /**
   * Returns the values of one time series that a chart of the last {@code rangeMs} milliseconds
   * would show.
   */
  private static List<Float> values(
      MetricHistoryStore store, TimeSeriesKey key, long nowMs, long rangeMs) {
    MetricSampleTable table =
        store.read(
            List.of(ChartLineDefinition.of("", key)),
            nowMs,
            rangeMs,
            MetricChartData.stepMs(rangeMs));
    return column(table, key).stream().filter(value -> !value.isNaN()).toList();
  }

  private static List<Float> column(MetricSampleTable table, TimeSeriesKey key) {
    return IntStream.range(0, table.rowCount()).mapToObj(row -> table.get(row, key)).toList();
  }

  private static void flipLastBytes(Path file, int count) throws IOException {
    byte[] bytes = Files.readAllBytes(file);
    for (int i = bytes.length - count; i < bytes.length; i++) {
      bytes[i] = (byte) ~bytes[i];
    }
    Files.write(file, bytes);
  }
}
