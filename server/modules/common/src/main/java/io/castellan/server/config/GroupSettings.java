package io.castellan.server.config;

/**
 * Limits for classic consumer groups.
 *
 * @param minSessionTimeoutMs the minimum session timeout that a member may request
 * @param maxSessionTimeoutMs the maximum session timeout that a member may request
 * @param initialRebalanceDelayMs how long the first rebalance of an empty group waits for more
 *     members (KIP-134)
 * @param maxSize maximum number of members in a group
 */
public record GroupSettings(
    int minSessionTimeoutMs, int maxSessionTimeoutMs, int initialRebalanceDelayMs, int maxSize) {
  static GroupSettings of(Settings settings) {
    int min = settings.getInt("group.min.session.timeout.ms");
    int max = settings.getInt("group.max.session.timeout.ms");
    if (max < min) {
      throw new ConfigException(
          "group.max.session.timeout.ms: "
              + max
              + " is too small. It must be at least group.min.session.timeout.ms ("
              + min
              + ")");
    }
    return new GroupSettings(
        min,
        max,
        settings.getInt("group.initial.rebalance.delay.ms"),
        settings.getInt("group.max.size"));
  }
}
