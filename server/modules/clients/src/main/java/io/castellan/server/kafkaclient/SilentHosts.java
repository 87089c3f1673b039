package io.castellan.server.kafkaclient;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The hosts on which a request of this process has timed out. Thread-safe.
 *
 * <p>A firewall that has forgotten one connection has usually forgotten the others to that host. A
 * transaction uses several of them in turn, and would wait for each one's timeout.
 */
final class SilentHosts {
  private static final int MAX_HOSTS = 1000;

  /** For each host, the time after which a response shows that a connection was spared. */
  private static final Map<String, Long> SILENT_AT_NANOS = new ConcurrentHashMap<>();

  private SilentHosts() {}

  /** Notes the timeout of a request that was sent at this time. */
  static void onTimeout(String host, long sentNanos) {
    if (SILENT_AT_NANOS.size() >= MAX_HOSTS) {
      SILENT_AT_NANOS.clear();
    }
    // The fault may have begun after the request was sent, while the broker was holding it.
    long halfwayNanos = sentNanos + (System.nanoTime() - sentNanos) / 2;
    SILENT_AT_NANOS.merge(host, halfwayNanos, (a, b) -> b - a > 0 ? b : a);
  }

  /** Returns whether a connection that has been idle since this time may have been forgotten. */
  static boolean isSuspect(String host, long idleSinceNanos) {
    Long silentAt = SILENT_AT_NANOS.get(host);
    return silentAt != null && silentAt - idleSinceNanos > 0;
  }
}
