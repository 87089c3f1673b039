package io.castellan.server.config;

/**
 * Config for the leader, follower and observer roles, in addition to {@link ZooEnsemble}.
 *
 * @param snapshotSizeFactor how much of the on-disk log may be read to sync a learner, as a
 *     fraction of the latest snapshot's size; 0 for no limit, negative to never read it
 * @param localSessions the local session mode
 * @param readOnlyMode whether reads are served while there is no quorum
 * @param leaderServes whether the leader accepts client connections
 * @param observerLogs whether an observer writes transactions to disk
 * @param observerMasterPort the port on which followers serve observers; 0 if only the leader does
 * @param connectLimitTicks the ticks allowed for a learner to connect to the leader; 0 for {@code
 *     initLimit}
 * @param connectPauseMs the delay between those connection attempts
 * @param observerDelayMs how long an observer that lost its leader waits before it looks for a new
 *     one
 * @param observerSpreadMs the maximum random addition to that delay, so that observers do not all
 *     reconnect at once
 * @param epochLimitMs how long a leader waits for a quorum to accept its epoch; negative for {@code
 *     initLimit}
 * @param mostSnapshots the maximum number of concurrent SNAP syncs to observers
 * @param mostDiffs the maximum number of concurrent DIFF syncs to observers
 * @param firstResendMs the initial timeout after which election notifications are resent
 * @param lastResendMs the maximum that this timeout backs off to
 */
public record ZooRoles(
    double snapshotSizeFactor,
    LocalSessions localSessions,
    boolean readOnlyMode,
    boolean leaderServes,
    boolean observerLogs,
    int observerMasterPort,
    int connectLimitTicks,
    int connectPauseMs,
    long observerDelayMs,
    long observerSpreadMs,
    int epochLimitMs,
    int mostSnapshots,
    int mostDiffs,
    int firstResendMs,
    int lastResendMs) {
  static ZooRoles of(Settings settings) {
    return new ZooRoles(
        settings.getDouble("zookeeper.snapshotSizeFactor"),
        LocalSessions.of(settings),
        settings.getBoolean("readonlymode.enabled"),
        !settings.getText("zookeeper.leaderServes").equals("no"),
        settings.getBoolean("syncEnabled") && settings.getBoolean("zookeeper.observer.syncEnabled"),
        settings.getInt("observerMasterPort"),
        settings.getInt("connectToLearnerMasterLimit"),
        (int) settings.getLong("zookeeper.leaderConnectDelayDuringRetryMs"),
        settings.getLong("zookeeper.observer.election.DelayMs"),
        settings.getLong("zookeeper.observer.reconnectDelayMs"),
        settings.getInt("zookeeper.leader.maxTimeToWaitForEpoch"),
        settings.getInt("zookeeper.leader.maxConcurrentSnapSyncs"),
        settings.getInt("zookeeper.leader.maxConcurrentDiffSyncs"),
        settings.getInt("zookeeper.fastleader.minNotificationInterval"),
        settings.getInt("zookeeper.fastleader.maxNotificationInterval"));
  }
}
