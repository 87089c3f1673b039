package io.castellan.server.zk.ensemble;

/** A deliberate durability or ordering bug, used to check that the simulation detects it. */
enum Mutation {
  /** No bug is injected. */
  NONE,
  /** Appended transactions are acknowledged before they are fsynced. */
  ACKNOWLEDGES_WHAT_IS_NOT_FORCED,
  /** The synced history is not fsynced before currentEpoch is written (ZOOKEEPER-4646). */
  DOES_NOT_FORCE_THE_HISTORY,
  /** currentEpoch is written before the synced history (ZOOKEEPER-4643). */
  WRITES_THE_EPOCH_BEFORE_THE_HISTORY,
  /** acceptedEpoch is written without an fsync. */
  FORGETS_ITS_PROMISE,
  /** currentEpoch is written without an fsync. */
  FORGETS_ITS_EPOCH,
  /** Messages are sent without waiting for preceding disk steps (ZOOKEEPER-3911). */
  SENDS_WITHOUT_WAITING,
  /** TRUNC changes only the tree, so the truncated transactions return after a crash. */
  DOES_NOT_TRUNCATE_THE_DISK,
  /** A snapshot from the leader is written without an fsync. */
  DOES_NOT_FORCE_WHAT_IT_INSTALLS,
  /** The vote ignores transactions that are logged but not committed. */
  VOTES_FOR_LESS_THAN_ITS_LOG,
  /** Proposed and active configs are written without an fsync. */
  FORGETS_ITS_CONFIGURATION
}
