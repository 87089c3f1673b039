package io.castellan.server.config;

/**
 * The log cleaner config, {@code log.cleaner.*}.
 *
 * @param enabled whether logs are compacted
 * @param threads the number of cleaner threads
 * @param backoffMs how long to sleep when no log needs cleaning
 * @param dedupeBufferBytes total size of the offset maps of all threads
 * @param loadFactor maximum load factor of an offset map
 * @param ioBufferBytes total size of the I/O buffers of all threads
 * @param bytesPerSecond limit on the combined read and write rate of all threads
 */
public record CleanerSettings(
    boolean enabled,
    int threads,
    long backoffMs,
    long dedupeBufferBytes,
    double loadFactor,
    int ioBufferBytes,
    double bytesPerSecond) {
  private static final long MIN_DEDUPE_BYTES_PER_THREAD = 1 << 20;

  /**
   * Validates a dynamic update of {@code log.cleaner.threads}. As in Apache Kafka, the new count
   * must be between half and double the current count.
   *
   * @throws ConfigException if the count is out of range, with the same message as in Apache Kafka
   */
  public static void checkChange(Settings before, Settings after) {
    int threads = of(after).threads;
    int current = of(before).threads;
    if (threads == current) {
      return;
    }
    if (threads < 1) {
      throw new ConfigException("Log cleaner threads should be at least 1");
    }
    if (threads < current / 2) {
      throw new ConfigException(
          "Log cleaner threads cannot be reduced to less than half the current value " + current);
    }
    if (threads > current * 2L) {
      throw new ConfigException(
          "Log cleaner threads cannot be increased to more than double the current value "
              + current);
    }
  }

  /** Reads the cleaner config, which can be updated dynamically. */
  public static CleanerSettings of(Settings settings) {
    int threads = settings.getInt("log.cleaner.threads");
    long dedupe = settings.getLong("log.cleaner.dedupe.buffer.size");
    if (threads > 0 && dedupe / threads <= MIN_DEDUPE_BYTES_PER_THREAD) {
      throw new ConfigException(
          "log.cleaner.dedupe.buffer.size: "
              + dedupe
              + " is too small. It must be more than "
              + MIN_DEDUPE_BYTES_PER_THREAD
              + " bytes per thread; raise it or lower log.cleaner.threads");
    }
    return new CleanerSettings(
        settings.getBoolean("log.cleaner.enable"),
        threads,
        settings.getLong("log.cleaner.backoff.ms"),
        dedupe,
        settings.getDouble("log.cleaner.io.buffer.load.factor"),
        settings.getInt("log.cleaner.io.buffer.size"),
        settings.getDouble("log.cleaner.io.max.bytes.per.second"));
  }
}
