package io.castellan.server.zk.zab;

/** A deliberate durability or ordering bug, used to check that the simulation detects it. */
enum InjectedZabBug {
  /** No bug is injected. */
  NONE,
  /** Appended transactions are acknowledged before they are fsynced. */
  ACKS_BEFORE_FSYNC,
  /** The synced history is not fsynced before currentEpoch is written (ZOOKEEPER-4646). */
  SKIPS_HISTORY_FSYNC,
  /** currentEpoch is written before the synced history (ZOOKEEPER-4643). */
  WRITES_EPOCH_BEFORE_HISTORY,
  /** acceptedEpoch is written without an fsync. */
  SKIPS_ACCEPTED_EPOCH_FSYNC,
  /** currentEpoch is written without an fsync. */
  SKIPS_CURRENT_EPOCH_FSYNC,
  /** Messages are sent without waiting for the preceding disk writes (ZOOKEEPER-3911). */
  SENDS_WITHOUT_WAITING,
  /** TRUNC changes only the tree, so the truncated transactions return after a crash. */
  SKIPS_LOG_TRUNCATION,
  /** A snapshot from the leader is written without an fsync. */
  SKIPS_SNAPSHOT_FSYNC,
  /** The vote ignores transactions that are logged but not committed. */
  VOTES_BELOW_LAST_LOGGED_ZXID,
  /** Proposed and active configs are written without an fsync. */
  SKIPS_CONFIG_FSYNC
}
