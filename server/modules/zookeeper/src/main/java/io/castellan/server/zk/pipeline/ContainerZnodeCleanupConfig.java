package io.castellan.server.zk.pipeline;

/**
 * The configuration for deleting empty containers and expired TTL nodes.
 *
 * @param intervalMs the time between checks ({@code znode.container.checkIntervalMs})
 * @param maxPerMinute the maximum number of deletions per minute ({@code
 *     znode.container.maxPerMinute})
 * @param maxNeverUsedMs how long to keep a container that never had a child; 0 keeps it forever
 *     ({@code znode.container.maxNeverUsedIntervalMs})
 */
public record ContainerZnodeCleanupConfig(long intervalMs, int maxPerMinute, long maxNeverUsedMs) {
  private static final long MINUTE_MS = 60_000;

  int limitPerCheck() {
    return (int) Math.max(1, Math.min(Integer.MAX_VALUE, maxPerMinute * intervalMs / MINUTE_MS));
  }
}
