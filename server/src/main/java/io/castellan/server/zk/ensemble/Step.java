package io.castellan.server.zk.ensemble;

import io.castellan.server.config.Membership;
import io.castellan.server.zk.tree.SnapshotImage;
import io.castellan.server.zk.txn.PlannedTxn;
import io.castellan.zk.protocol.txn.LoggedTxn;
import java.util.List;

/**
 * An action that a role requires. Steps execute in the order in which the role returns them, across
 * calls, and <em>a step that waits for the disk blocks all later steps</em>. A message that follows
 * a file write is therefore not sent until that file is durable.
 */
public sealed interface Step {
  /**
   * Appends a locally planned transaction to the log. {@link Role#onForced} reports when it is
   * durable.
   */
  record LogPlanned(PlannedTxn txn) implements Step {}

  /**
   * Appends a transaction from the leader to the log. {@link Role#onForced} reports when it is
   * durable.
   */
  record Log(LoggedTxn txn) implements Step {}

  /** Applies locally planned transactions, after which their clients may get responses. */
  record Commit(List<PlannedTxn> txns) implements Step {}

  /** Applies a transaction from the leader, after which its client may get a response. */
  record Apply(LoggedTxn txn) implements Step {}

  /** Fsyncs the transaction log. Blocks later steps. */
  record Force() implements Step {}

  /** Persists acceptedEpoch. Blocks later steps. */
  record WriteAcceptedEpoch(long epoch) implements Step {}

  /** Persists currentEpoch. Blocks later steps. */
  record WriteCurrentEpoch(long epoch) implements Step {}

  /** Discards all transactions after {@code zxid} from the log and the tree. Blocks later steps. */
  record TruncateTo(long zxid) implements Step {}

  /** Replaces the log and the tree with the leader's snapshot. Blocks later steps. */
  record Install(SnapshotImage image) implements Step {}

  /** Persists a proposed config. Blocks later steps. */
  record KeepProposal(Membership next) implements Step {}

  /** Persists a config as the active one. Blocks later steps. */
  record Activate(Membership active) implements Step {}

  /**
   * Sends a message without waiting for delivery.
   *
   * @param to the destination connections; {@link Role#LEADER} for a learner's connection to its
   *     leader
   */
  record Send(List<Long> to, PeerMessage message) implements Step {}

  /**
   * Searches the transaction log for a zxid without blocking later steps. {@link
   * Role#onLogSearched} reports the result.
   *
   * @param connection the learner whose last zxid is searched for
   */
  record SearchLog(long connection, long zxid) implements Step {}

  /**
   * Streams committed transactions from the transaction log to a learner, ahead of any later
   * message to it. Does not block later steps.
   *
   * @param afterZxid the learner's last zxid, exclusive
   * @param untilZxid the first zxid not to send, which is also in the log
   */
  record SendLogged(long connection, long afterZxid, long untilZxid) implements Step {}

  /** Closes a learner's connection. */
  record Drop(long connection, String why) implements Step {}

  /**
   * Starts serving clients now that the leader is established.
   *
   * @param epoch the leader's epoch
   * @param lastZxid the tree's new zxid: the first zxid of the epoch on a leader, {@link #AS_IT_IS}
   *     on a learner
   */
  record Serve(long epoch, long lastZxid) implements Step {
    /** Leaves the tree's zxid at its last transaction. */
    public static final long AS_IT_IS = -1;
  }

  /**
   * Requests the entire history from the next leader, because the local history cannot be truncated
   * far enough.
   */
  record StartAnew() implements Step {}

  /** Ends the role and starts a leader election. */
  record Leave(String why) implements Step {}

  /**
   * Ends the role because the leader's epoch is lower than this server's currentEpoch.
   *
   * @param epoch the leader's epoch
   */
  record LeaveAsStranger(long epoch) implements Step {}

  /**
   * Ends the role and starts the next one without an election, under the leader that a reconfig
   * designated.
   */
  record GoOnWith(long leader) implements Step {}

  /** Completes the oldest pending sync request of a local client. */
  record SyncDone() implements Step {}

  /** Reports whether the session of a reconnecting local client is alive. */
  record SessionChecked(long sessionId, boolean valid) implements Step {}
}
