package io.castellan.server.zk.zab;

import io.castellan.server.config.Membership;
import io.castellan.server.zk.tree.ZkSnapshotContents;
import io.castellan.server.zk.txn.PreparedZkTxn;
import io.castellan.zk.protocol.txn.LoggedTxn;
import java.util.List;

/**
 * A side effect that a Zab state machine asks its caller to perform, such as sending a message or
 * writing a file. Actions execute in the order in which they are returned, and <em>an action that
 * waits for the disk blocks all later actions</em>. A message that follows a file write is
 * therefore not sent until that file is durable.
 */
public sealed interface ZabAction {
  /**
   * Appends a transaction that this server prepared itself to the transaction log. {@link
   * ZabRole#onFsynced} reports when it is durable.
   */
  record LogPlanned(PreparedZkTxn txn) implements ZabAction {}

  /**
   * Appends a transaction from the leader to the log. {@link ZabRole#onFsynced} reports when it is
   * durable.
   */
  record Log(LoggedTxn txn) implements ZabAction {}

  /**
   * Applies committed transactions to the data tree, after which their clients may get responses.
   * Used for transactions that this server prepared as leader or standalone server.
   */
  record Commit(List<PreparedZkTxn> txns) implements ZabAction {}

  /**
   * Applies a transaction received from the leader. After that, the client that requested the write
   * may receive its response.
   */
  record Apply(LoggedTxn txn) implements ZabAction {}

  /** Fsyncs the transaction log. Later actions wait until the fsync completes. */
  record Fsync() implements ZabAction {}

  /** Persists acceptedEpoch. Later actions wait until it is on disk. */
  record WriteAcceptedEpoch(long epoch) implements ZabAction {}

  /** Persists currentEpoch. Later actions wait until it is on disk. */
  record WriteCurrentEpoch(long epoch) implements ZabAction {}

  /**
   * Discards all transactions after {@code zxid} from the log and the data tree. Later actions wait
   * until the truncation completes.
   */
  record TruncateTo(long zxid) implements ZabAction {}

  /**
   * Replaces the log and the data tree with the leader's snapshot. Later actions wait until the
   * snapshot is on disk.
   */
  record InstallSnapshot(ZkSnapshotContents image) implements ZabAction {}

  /**
   * Persists the ensemble config that a reconfig proposes. Later actions wait until it is on disk.
   */
  record WriteNextConfig(Membership next) implements ZabAction {}

  /** Persists an ensemble config as the active one. Later actions wait until it is on disk. */
  record ActivateConfig(Membership active) implements ZabAction {}

  /**
   * Sends a message without waiting for delivery.
   *
   * @param to the destination connections; {@link ZabRole#LEADER_CONNECTION} for a learner's
   *     connection to its leader
   */
  record Send(List<Long> to, ZabMessage message) implements ZabAction {}

  /**
   * Searches the transaction log for a zxid without blocking later actions. {@link
   * ZabRole#onLogSearched} reports the result.
   *
   * @param connection the learner whose last zxid is searched for
   */
  record SearchTxnLog(long connection, long zxid) implements ZabAction {}

  /**
   * Streams committed transactions from the transaction log to a learner. Later actions do not
   * wait, but later messages to that learner are sent after these transactions.
   *
   * @param afterZxid the learner's last zxid; streaming starts after it
   * @param untilZxid the exclusive end of the range; the log must contain this zxid
   */
  record SendFromTxnLog(long connection, long afterZxid, long untilZxid) implements ZabAction {}

  /** Closes a learner's connection. */
  record DropLearner(long connection, String reason) implements ZabAction {}

  /**
   * Makes this server start serving clients, once a quorum has synced with the leader.
   *
   * @param epoch the leader's epoch
   * @param lastZxid on a leader, the first zxid of the epoch, which becomes the data tree's last
   *     zxid; on a learner, {@link #KEEP_ZXID}
   */
  record StartServing(long epoch, long lastZxid) implements ZabAction {
    /**
     * A special zxid value that leaves the data tree's last zxid unchanged when the server starts
     * serving.
     */
    public static final long KEEP_ZXID = -1;
  }

  /**
   * Makes this server request a SNAP sync from its next leader. That is needed when the local log
   * cannot be truncated far enough, or when the local tree digest differs from the leader's.
   */
  record RequireFullSync() implements ZabAction {}

  /** Makes this server stop leading, following or observing, and start a leader election. */
  record LeaveRole(String reason) implements ZabAction {}

  /**
   * Makes this server disconnect from its leader, because the leader's epoch is lower than this
   * server's currentEpoch.
   *
   * @param epoch the leader's epoch
   */
  record LeaveOnStaleLeaderEpoch(long epoch) implements ZabAction {}

  /**
   * Makes this server leave its current Zab role and switch to the leader that a reconfig
   * designated, without an election.
   */
  record SwitchLeader(long leader) implements ZabAction {}

  /** Completes the oldest pending sync request of a local client. */
  record SyncDone() implements ZabAction {}

  /**
   * Reports whether a client's session is still valid. This server requested the check when that
   * client reconnected.
   */
  record SessionRevalidated(long sessionId, boolean valid) implements ZabAction {}
}
