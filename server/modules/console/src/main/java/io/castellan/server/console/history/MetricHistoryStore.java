package io.castellan.server.console.history;

import io.castellan.server.config.ConsoleMetricHistoryConfig;
import io.castellan.server.derived.CopyOnWriteMap;
import io.castellan.server.derived.MapDbCopyOnWriteMap;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stores metric samples. Recent samples are kept in memory and in a {@link
 * RecentMetricSamplesFile}; older ones are in a {@link DownsampledHistory}. A storage failure is
 * logged and affects only the metric history. One thread appends, and any thread may read.
 *
 * <p>Recent samples are archived at the start of an hour, but only once enough have accumulated. A
 * small cluster therefore does not load the archive's MapDB library during its first day.
 */
final class MetricHistoryStore implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(MetricHistoryStore.class);

  /**
   * The history uses plain files, because Kafka ignores unknown files in a log directory but
   * rejects unknown subdirectories.
   */
  static final String JOURNAL_FILE = "castellan-history.journal";

  static final String ARCHIVE_FILE = "castellan-history.db";

  private static final long HOUR_MS = TimeUnit.HOURS.toMillis(1);
  private static final long MAX_UNARCHIVED_MS = TimeUnit.DAYS.toMillis(1);
  private static final int MIN_VALUES_TO_ARCHIVE = 100_000;
  private static final int MAX_SERIES = 20_000;

  /**
   * The maximum number of metric values collected per hour, which limits their memory use to about
   * 10 MB. A shorter sampling interval therefore allows fewer time series.
   */
  private static final int MAX_VALUES_PER_HOUR = 2_400_000;

  /**
   * How long metric samples stay in memory after they have been archived, so that {@link
   * #recentLags} can still return them.
   */
  private static final long MAX_TREND_MS = TimeUnit.MINUTES.toMillis(30);

  /**
   * The space that a MapDB file needs besides its data: the header and the unused end of the last
   * allocation.
   */
  private static final long ARCHIVE_FILE_OVERHEAD_BYTES = 3 << 20;

  /** The amount of free disk space that the metric history always leaves for Kafka's logs. */
  private static final long MIN_FREE_DISK_BYTES = 64 << 20;

  private final ConsoleMetricHistoryConfig config;
  private final @Nullable Path directory;
  private final @Nullable RecentMetricSamplesFile journal;
  private final DownsampledHistory archive;
  private final int maxSeries;

  // Only the appending thread changes the following fields, while it holds this object's monitor.
  private MetricSampleTable recent;
  private MetricSampleTable archivedLags = new MetricSampleTable();
  private volatile boolean dropsSeries;
  private boolean isJournalFailing;

  private MetricHistoryStore(
      ConsoleMetricHistoryConfig config,
      @Nullable Path directory,
      @Nullable RecentMetricSamplesFile journal,
      MetricSampleTable recent) {
    this.config = config;
    this.directory = directory;
    this.journal = journal;
    this.recent = recent;
    archive =
        new DownsampledHistory(
            directory == null
                ? CopyOnWriteMap.inMemory()
                : new MapDbCopyOnWriteMap(directory.resolve(ARCHIVE_FILE)),
            config.retentionMs());
    maxSeries = (int) Math.min(MAX_SERIES, MAX_VALUES_PER_HOUR * config.intervalMs() / HOUR_MS);
  }

  /**
   * Opens the metric history store. If its files cannot be used, the history is kept only in
   * memory.
   */
  static MetricHistoryStore open(ConsoleMetricHistoryConfig config) {
    Path directory = config.directory();
    if (directory != null && config.enabled()) {
      try {
        if (!config.isLogDirectory()) {
          Files.createDirectories(directory);
        }
        MetricSampleTable recent = new MetricSampleTable();
        RecentMetricSamplesFile journal =
            RecentMetricSamplesFile.open(directory.resolve(JOURNAL_FILE), recent);
        return new MetricHistoryStore(config, directory, journal, recent);
      } catch (IOException | RuntimeException e) {
        log.warn(
            "Keeping the console's metric history in memory only. Set castellan.console.history.dir"
                + " to a writable directory that no other console uses dir={} reason=[{}]",
            directory,
            e.toString());
      }
    }
    return new MetricHistoryStore(config, null, null, new MetricSampleTable());
  }

  /**
   * Stores one metric sample. If it has more time series than the store allows, the series that
   * come last in {@code values} are dropped.
   */
  void append(long timeMs, Map<TimeSeriesKey, Float> values) {
    if (shouldArchiveBefore(timeMs)) {
      archiveRecentSamples(timeMs);
    }
    int dropped;
    synchronized (this) {
      dropped = recent.append(timeMs, values, maxSeries);
    }
    if (dropped > 0 && !dropsSeries) {
      log.warn(
          "The cluster has more topics and groups than the console's metric history can hold, so"
              + " some have no charts maxSeries={} droppedSeries={}",
          maxSeries,
          dropped);
    }
    dropsSeries = dropped > 0;
    writeJournal();
  }

  private boolean shouldArchiveBefore(long timeMs) {
    int rows = recent.rowCount();
    return rows > 0
        && recent.timeMs(rows - 1) / HOUR_MS != timeMs / HOUR_MS
        && (recent.valueCount() >= MIN_VALUES_TO_ARCHIVE
            || recent.keys().size() >= maxSeries
            || Math.abs(timeMs - recent.timeMs(0)) >= MAX_UNARCHIVED_MS);
  }

  private void archiveRecentSamples(long nowMs) {
    try {
      if (config.enabled()) {
        archive.add(recent, nowMs, maxArchiveBytes());
      }
    } catch (IOException | RuntimeException e) {
      if (Thread.currentThread().isInterrupted()) {
        // The console is shutting down. The unarchived samples stay in the journal and are reloaded
        // at the next start.
        return;
      }
      log.warn(
          "Failed to archive the console's metric history, so its charts will have a gap dir={}"
              + " reason=[{}]",
          directory,
          e.toString());
    }
    MetricSampleTable lags =
        new MetricSampleTable()
            .appendRows(recent.select(MetricHistoryStore::isLag), nowMs - MAX_TREND_MS, nowMs);
    synchronized (this) {
      archivedLags = lags;
      recent = new MetricSampleTable();
    }
    try {
      if (journal != null) {
        journal.clear();
      }
    } catch (IOException e) {
      onJournalFailure(e);
    }
  }

  /**
   * Returns the maximum size of the metric archive. The archive may use only half of the space
   * allowed for metric history, because two copies exist while it is being rewritten.
   */
  private long maxArchiveBytes() throws IOException {
    if (journal == null) {
      return Math.min(config.maxBytes(), Runtime.getRuntime().maxMemory() / 8) / 2;
    }
    long limit = (config.maxBytes() - journal.sizeBytes()) / 2;
    Path file = Objects.requireNonNull(directory).resolve(ARCHIVE_FILE);
    requireFreeDiskSpace(Math.min(limit, file.toFile().length() + journal.sizeBytes()));
    return limit - ARCHIVE_FILE_OVERHEAD_BYTES;
  }

  private void requireFreeDiskSpace(long bytes) throws IOException {
    long free = Objects.requireNonNull(directory).toFile().getUsableSpace();
    if (free < bytes + MIN_FREE_DISK_BYTES) {
      throw new IOException("only " + free + " bytes of disk space are free");
    }
  }

  private void writeJournal() {
    try {
      if (journal != null) {
        requireFreeDiskSpace(0);
        journal.catchUp(recent);
        isJournalFailing = false;
      }
    } catch (IOException e) {
      onJournalFailure(e);
    }
  }

  private void onJournalFailure(IOException e) {
    if (!isJournalFailing) {
      log.warn(
          "Failed to write the console's metric history, so a restart would lose recent samples"
              + " dir={} reason=[{}]",
          directory,
          e.getMessage());
    }
    isJournalFailing = true;
  }

  /**
   * Returns the metric samples for the given chart lines over the last {@code rangeMs}
   * milliseconds, sorted by time. The last row is always the latest sample, which is not
   * downsampled.
   *
   * @param stepMs the time between rows; a multiple of the resolution at which this time range is
   *     archived
   */
  MetricSampleTable read(
      List<ChartLineDefinition> selections, long nowMs, long rangeMs, long stepMs) {
    long fromMs = nowMs - Math.min(rangeMs, config.retentionMs());
    MetricSampleTable unarchived;
    synchronized (this) {
      unarchived = recent.sum(selections);
    }
    int rows = unarchived.rowCount();
    long archivedUntilMs = rows == 0 ? nowMs : unarchived.timeMs(0) / HOUR_MS * HOUR_MS;
    long latestMs = rows == 0 ? nowMs : Math.max(fromMs, unarchived.timeMs(rows - 1));
    MetricSampleTable older;
    try {
      older =
          archive.read(
              selections, MetricHistoryResolution.covering(rangeMs), fromMs, archivedUntilMs);
    } catch (IOException e) {
      log.warn(
          "Failed to read the console's metric history dir={} reason=[{}]",
          directory,
          e.toString());
      older = new MetricSampleTable();
    }
    return older
        .appendRows(unarchived, fromMs, latestMs)
        .downsample(stepMs)
        .appendRows(unarchived, latestMs, latestMs + 1);
  }

  /** Returns the values in the latest metric sample whose time series keys match the filter. */
  synchronized Map<TimeSeriesKey, Float> latest(Predicate<TimeSeriesKey> filter) {
    Map<TimeSeriesKey, Float> values = new HashMap<>();
    for (TimeSeriesKey key : recent.keys()) {
      float value = filter.test(key) ? recent.get(recent.rowCount() - 1, key) : Float.NaN;
      if (!Float.isNaN(value)) {
        values.put(key, value);
      }
    }
    return values;
  }

  /**
   * Returns all consumer lag samples taken since {@code fromMs}, which may be at most 30 minutes
   * ago.
   */
  synchronized MetricSampleTable recentLags(long fromMs) {
    return new MetricSampleTable()
        .appendRows(archivedLags, fromMs, Long.MAX_VALUE)
        .appendRows(recent, fromMs, Long.MAX_VALUE)
        .select(MetricHistoryStore::isLag);
  }

  /**
   * Returns whether time series were dropped from the latest sample, because their number exceeded
   * the store's limit.
   */
  boolean dropsSeries() {
    return dropsSeries;
  }

  private static boolean isLag(TimeSeriesKey key) {
    return key.measure() == TimeSeriesKey.Measure.LAG;
  }

  @Override
  public void close() {
    try {
      if (journal != null) {
        journal.close();
      }
    } catch (IOException e) {
      onJournalFailure(e);
    }
  }
}
