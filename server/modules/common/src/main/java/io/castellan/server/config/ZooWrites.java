package io.castellan.server.config;

/**
 * Config that restricts writes regardless of the client.
 *
 * @param enforceQuota whether writes that exceed a hard quota are rejected
 * @param reconfigEnabled whether reconfig is allowed
 */
public record ZooWrites(boolean enforceQuota, boolean reconfigEnabled) {
  static ZooWrites of(Settings settings) {
    return new ZooWrites(
        settings.getBoolean("zookeeper.enforceQuota"), settings.getBoolean("reconfigEnabled"));
  }
}
