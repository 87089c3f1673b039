package io.castellan.server.config;

/**
 * The broker's thread counts, derived from the number of cores and log directories unless they are
 * configured. Each is an upper bound, because a thread starts only when it first has work. The
 * number of event loops is in {@link SocketLimits}.
 *
 * @param storageLanesPerDir the threads that validate and append records, per log directory
 * @param readThreadsPerDir the threads that read data that is not in the page cache, per log
 *     directory
 * @param coordinatorLanes the threads that run the group, transaction and share coordinators
 * @param coordinatorLoaders the threads that load coordinator state from the internal topics
 */
public record BrokerThreadCounts(
    int storageLanesPerDir, int readThreadsPerDir, int coordinatorLanes, int coordinatorLoaders) {
  private static final int MIN_THREADS = 2;

  /** Returns the thread counts for the cores that this process may use. */
  public static BrokerThreadCounts of(Settings settings) {
    return of(settings, Runtime.getRuntime().availableProcessors());
  }

  static BrokerThreadCounts of(Settings settings, int cores) {
    int dirs = LogSettings.dirs(settings).size();
    int halfOfCores = Math.max(MIN_THREADS, cores / 2);
    int storageLanes = raisedBy(settings, "num.io.threads", 8, halfOfCores, cores);
    return new BrokerThreadCounts(
        configuredOr(settings, "castellan.storage.threads.per.data.dir", share(storageLanes, dirs)),
        configuredOr(
            settings,
            "castellan.read.threads.per.data.dir",
            Math.max(MIN_THREADS, share(halfOfCores, dirs))),
        Math.min(
            cores, configuredOr(settings, "group.coordinator.threads", Math.max(1, cores / 4))),
        Math.max(MIN_THREADS, cores / 4));
  }

  /**
   * Returns an automatic thread count, raised by one of Apache Kafka's keys up to one per core. The
   * key never lowers the count, because it was tuned for pools that divide the work differently.
   * Values up to its default are ignored, because most config files keep that on any machine.
   */
  static int raisedBy(Settings settings, String key, int apacheDefault, int automatic, int cores) {
    int configured = settings.getInt(key);
    return configured > apacheDefault
        ? Math.max(automatic, Math.min(configured, cores))
        : automatic;
  }

  private static int configuredOr(Settings settings, String key, int derived) {
    return settings.isSet(key) ? settings.getInt(key) : derived;
  }

  private static int share(int threads, int dirs) {
    return (threads + dirs - 1) / dirs;
  }
}
