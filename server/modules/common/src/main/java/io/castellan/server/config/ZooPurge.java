package io.castellan.server.config;

/**
 * The autopurge config for old snapshots and transaction logs.
 *
 * @param retainCount the number of snapshots to retain, with the logs that they need; at least 3
 * @param intervalHours the hours between purges; 0 or less disables purging
 */
public record ZooPurge(int retainCount, int intervalHours) {
  private static final int MIN_RETAIN_COUNT = 3;

  static ZooPurge of(Settings settings) {
    return new ZooPurge(
        Math.max(settings.getInt("autopurge.snapRetainCount"), MIN_RETAIN_COUNT),
        settings.getInt("autopurge.purgeInterval"));
  }
}
