package io.castellan.server.config;

/**
 * Config for container and TTL nodes, which the server deletes automatically.
 *
 * @param timeToLive whether TTL nodes are enabled
 * @param timeToLiveOf353 whether TTL nodes in the format of ZooKeeper 3.5.3 are recognized
 * @param checkIntervalMs interval between checks for empty containers and expired TTL nodes
 * @param maxPerMinute the maximum number of such deletions per minute
 * @param maxNeverUsedMs how long a container that never had a child is kept; 0 for no limit
 */
public record ZooNodeKinds(
    boolean timeToLive,
    boolean timeToLiveOf353,
    int checkIntervalMs,
    int maxPerMinute,
    long maxNeverUsedMs) {
  static ZooNodeKinds of(Settings settings) {
    return new ZooNodeKinds(
        settings.getBoolean("zookeeper.extendedTypesEnabled"),
        settings.getBoolean("zookeeper.emulate353TTLNodes"),
        settings.getInt("znode.container.checkIntervalMs"),
        settings.getInt("znode.container.maxPerMinute"),
        settings.getLong("znode.container.maxNeverUsedIntervalMs"));
  }
}
