package io.castellan.server.zk.jmx;

import io.castellan.server.config.ZooCfg;

/**
 * The configuration values that a quorum peer's MBeans report.
 *
 * @param id the server id
 * @param speaksTls whether it connects to other peers with TLS
 * @param acceptsPlain whether it accepts plaintext peer connections as well as TLS
 * @param observerDelayMs how long an observer that has lost its leader waits before it joins the
 *     election
 * @param mostSnapshots the maximum number of concurrent SNAP syncs to observers
 * @param mostDiffs the maximum number of concurrent DIFF syncs to observers
 * @param maxConnections the maximum number of client connections, or 0 for no limit
 */
public record MemberView(
    long id,
    boolean speaksTls,
    boolean acceptsPlain,
    boolean digest,
    long observerDelayMs,
    int mostSnapshots,
    int mostDiffs,
    int maxConnections) {
  /** Reads the values from zoo.cfg. */
  public static MemberView of(ZooCfg config, long id) {
    return new MemberView(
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
