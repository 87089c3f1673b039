package io.castellan.server.config;

/** Whether and at which level a key can be updated dynamically. */
public enum KeyScope {
  /** The key is read-only: changing it requires editing the config file and restarting. */
  READ_ONLY,
  /** Can be updated per broker. */
  PER_BROKER,
  /** Can be updated per broker or as a cluster-wide default (KIP-226). */
  CLUSTER_WIDE
}
