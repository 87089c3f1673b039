package io.castellan.server.config;

/** Whether and at which level a key can be updated dynamically. */
public enum KeyScope {
  /** Can only be changed in the file, with a restart. */
  READ_ONLY,
  /** Can be updated per broker. */
  PER_BROKER,
  /** Can be updated per broker or as a cluster-wide default (KIP-226). */
  CLUSTER_WIDE
}
