package io.castellan.server.config;

/**
 * The session timeout config.
 *
 * @param tickTimeMs the granularity of session expiry
 * @param minTimeoutMs the minimum negotiated session timeout
 * @param maxTimeoutMs the maximum negotiated session timeout
 */
public record ZooSessions(int tickTimeMs, int minTimeoutMs, int maxTimeoutMs) {
  private static final int MIN_TICKS = 2;
  private static final int MAX_TICKS = 20;

  static ZooSessions of(Settings settings) {
    int tickTimeMs = settings.getInt("tickTime");
    int min = settings.getInt("minSessionTimeout");
    int max = settings.getInt("maxSessionTimeout");
    int minMs = min == -1 ? tickTimeMs * MIN_TICKS : min;
    int maxMs = max == -1 ? tickTimeMs * MAX_TICKS : max;
    if (minMs > maxMs) {
      throw new ConfigException(
          "minSessionTimeout: "
              + minMs
              + " is too large. It must be at most maxSessionTimeout ("
              + maxMs
              + ")");
    }
    return new ZooSessions(tickTimeMs, minMs, maxMs);
  }
}
