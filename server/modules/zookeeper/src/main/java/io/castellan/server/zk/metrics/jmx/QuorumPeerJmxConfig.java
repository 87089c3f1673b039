package io.castellan.server.zk.metrics.jmx;

import io.castellan.server.config.ZooCfg;

/**
 * The configuration values that a quorum peer's MBeans report.
 *
 * @param id the server id
 * @param sslQuorum whether it connects to other peers with TLS
 * @param portUnification whether it accepts plaintext peer connections as well as TLS
 * @param observerDelayMs how long an observer that has lost its leader waits before it joins the
 *     election
 * @param maxConcurrentSnapSyncs the maximum number of concurrent SNAP syncs to observers
 * @param maxConcurrentDiffSyncs the maximum number of concurrent DIFF syncs to observers
 * @param maxConnections the maximum number of client connections, or 0 for no limit
 */
public record QuorumPeerJmxConfig(
    long id,
    boolean sslQuorum,
    boolean portUnification,
    boolean digestEnabled,
    long observerDelayMs,
    int maxConcurrentSnapSyncs,
    int maxConcurrentDiffSyncs,
    int maxConnections) {
  /** Reads the quorum peer's JMX attribute values from zoo.cfg. */
  public static QuorumPeerJmxConfig of(ZooCfg config, long id) {
    return new QuorumPeerJmxConfig(
        id,
        config.tls().quorum().speaksTls(),
        config.tls().quorum().acceptsPlain(),
        config.disk().digest(),
        config.roles().observerDelayMs(),
        config.roles().mostSnapshots(),
        config.roles().mostDiffs(),
        config.limits().maxConnections());
  }
}
