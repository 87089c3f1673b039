package io.castellan.server.zk.zab;

/** A deliberate durability or ordering bug, used to check that the simulation detects it. */
enum InjectedZabBug {
  /** No bug is injected. */
  NONE,
  /** Injected bug: appended transactions are acknowledged before they are fsynced. */
  ACKS_BEFORE_FSYNC,
  /**
   * Injected bug: the history received from the leader is not fsynced before currentEpoch is
   * written (ZOOKEEPER-4646).
   */
  SKIPS_HISTORY_FSYNC,
  /**
   * Injected bug: currentEpoch is written before the history received from the leader
   * (ZOOKEEPER-4643).
   */
  WRITES_EPOCH_BEFORE_HISTORY,
  /** Injected bug: acceptedEpoch is written without an fsync. */
  SKIPS_ACCEPTED_EPOCH_FSYNC,
  /** Injected bug: currentEpoch is written without an fsync. */
  SKIPS_CURRENT_EPOCH_FSYNC,
  /**
   * Injected bug: messages are sent without waiting for the preceding disk writes (ZOOKEEPER-3911).
   */
  SENDS_WITHOUT_WAITING,
  /**
   * Injected bug: TRUNC changes the data tree but not the log, so the truncated transactions return
   * after a crash.
   */
  SKIPS_LOG_TRUNCATION,
  /** Injected bug: a snapshot from the leader is written without an fsync. */
  SKIPS_SNAPSHOT_FSYNC,
  /** Injected bug: a server's vote ignores transactions that are logged but not committed. */
  VOTES_BELOW_LAST_LOGGED_ZXID,
  /** Injected bug: a server that has lost its log votes with the rest of its data. */
  VOTES_WITHOUT_ITS_LOG,
  /** Injected bug: a leader that has crashed claims to have every transaction of its epoch. */
  CLAIMS_EPOCH_AFTER_CRASH,
  /** Injected bug: proposed and active configs are written without an fsync. */
  SKIPS_CONFIG_FSYNC
}
