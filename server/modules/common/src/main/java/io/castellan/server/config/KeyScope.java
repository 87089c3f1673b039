package io.castellan.server.config;

/** Whether and at which level a key can be updated dynamically. */
public enum KeyScope {
  /** The key is read-only: changing it requires editing the config file and restarting. */
  READ_ONLY,
  /**
   * The config key can be updated dynamically for one broker, but not as a cluster-wide default.
   */
  PER_BROKER,
  /** Can be updated per broker or as a cluster-wide default (KIP-226). */
  CLUSTER_WIDE
}
