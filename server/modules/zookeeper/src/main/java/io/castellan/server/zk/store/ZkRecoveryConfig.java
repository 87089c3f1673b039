package io.castellan.server.zk.store;

import io.castellan.zk.protocol.jute.JuteLimits;

/**
 * The options for reading the data directories at startup.
 *
 * @param maxLengthBytes the largest transaction, path or data to accept; see {@link
 *     JuteLimits#maxLengthBytes}
 * @param trustEmptySnapshot whether a log without any snapshot counts as the complete history
 *     ({@code zookeeper.snapshot.trust.empty})
 */
public record ZkRecoveryConfig(int maxLengthBytes, boolean trustEmptySnapshot) {
  /** The recovery options that match Apache ZooKeeper's defaults. */
  public static final ZkRecoveryConfig DEFAULT =
      new ZkRecoveryConfig(JuteLimits.DEFAULT_MAX_LENGTH_BYTES, false);
}
