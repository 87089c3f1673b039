package io.castellan.server.accident;

import java.util.Map;

/**
 * The clients of a deployment. Each call opens connections of its own, and is retried if it throws.
 */
interface Workload {
  /** How long a client waits for a response. */
  int TIMEOUT_MS = (int) Trial.PATIENCE_MS / 2;

  /**
   * Writes a value from {@link Ledger#next} to every kind of place, and reports each one that is
   * acknowledged. Values must reach the disk uncompressed. Throws unless all were acknowledged.
   *
   * @param round the same number for the retries of one call
   */
  void write(Ledger ledger, int round) throws Exception;

  /** Returns every value that is served, with its place. */
  Map<String, String> read() throws Exception;

  /** Throws unless every replica has caught up. */
  void checkInSync() throws Exception;

  /** Returns whether everything must be served while one machine is down. */
  default boolean needsOnlyMajority() {
    return false;
  }

  /** Returns whether a write to a place is acknowledged only after an fsync. */
  default boolean isFsynced(String place) {
    return false;
  }

  /** Does what the manual asks for when a backup is restored for good. */
  default void onRestored() {}
}
