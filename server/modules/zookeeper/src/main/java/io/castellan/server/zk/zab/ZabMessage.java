package io.castellan.server.zk.zab;

import io.castellan.server.zk.tree.ZkSnapshotContents;
import io.castellan.server.zk.txn.ZkWriteRequest;
import io.castellan.zk.protocol.txn.LoggedTxn;
import java.util.Map;

/** The Zab messages that a learner and its leader exchange, in order, over one connection. */
public sealed interface ZabMessage {

  // A message that a learner sends to the leader.

  /**
   * FOLLOWERINFO or OBSERVERINFO: identifies the learner.
   *
   * @param serverId the learner's server ID
   * @param observer whether the learner is an observer
   * @param acceptedEpoch the highest epoch that the learner has accepted
   * @param configVersion the version of its config; 0 if it was never reconfigured
   */
  record LearnerInfo(long serverId, boolean observer, long acceptedEpoch, long configVersion)
      implements ZabMessage {}

  /**
   * ACKEPOCH: the learner has accepted the new epoch.
   *
   * @param lastZxid the last zxid in the learner's log
   * @param currentEpoch the learner's currentEpoch, or {@link #ALREADY_ACCEPTED} if it had already
   *     accepted this epoch, possibly from another leader; the ACKEPOCH then does not count toward
   *     a quorum
   */
  record AckEpoch(long lastZxid, long currentEpoch) implements ZabMessage {
    static final long ALREADY_ACCEPTED = -1;
  }

  /**
   * ACK: the learner has fsynced a proposal or the synced history.
   *
   * @param zxid the proposal's zxid, or the first zxid of the new epoch to acknowledge NEWLEADER
   */
  record Ack(long zxid) implements ZabMessage {}

  /** REQUEST: a write forwarded from one of the learner's clients. */
  record Request(ZkWriteRequest request) implements ZabMessage {}

  /** REQUEST: a sync forwarded from one of the learner's clients. */
  record SyncRequest(long sessionId, int cxid) implements ZabMessage {}

  /**
   * PING from a learner: the response to the leader's ping.
   *
   * @param zxid echoed from the {@link Ping}
   * @param sessions the sessions touched since the last response, with their timeouts in
   *     milliseconds
   */
  record PingResponse(long zxid, Map<Long, Integer> sessions) implements ZabMessage {}

  /** REVALIDATE: checks the session of a client that reconnected to the learner. */
  record Revalidate(long sessionId, int timeoutMs) implements ZabMessage {}

  // A message that the leader sends to a learner.

  /** LEADERINFO: the new epoch that the leader proposes. */
  record LeaderInfo(long epoch) implements ZabMessage {}

  /**
   * DIFF: the learner's history is a prefix of the leader's, and the leader sends the missing
   * transactions next.
   *
   * @param zxid the zxid of the last of those transactions
   */
  record Diff(long zxid) implements ZabMessage {}

  /** TRUNC: the learner must discard all transactions after {@code zxid}. */
  record Trunc(long zxid) implements ZabMessage {}

  /** SNAP: a snapshot that replaces the learner's entire state. */
  record Snap(ZkSnapshotContents image) implements ZabMessage {}

  /** A message from the leader about a single transaction. */
  sealed interface TxnMessage extends ZabMessage {
    long zxid();
  }

  /** PROPOSAL: a transaction for the follower to log and acknowledge. */
  record Proposal(LoggedTxn txn) implements TxnMessage {
    @Override
    public long zxid() {
      return txn.zxid();
    }
  }

  /** COMMIT: a proposal is committed. */
  record Commit(long zxid) implements TxnMessage {}

  /** INFORM: a committed transaction, sent to observers because they receive no proposals. */
  record Inform(LoggedTxn txn) implements TxnMessage {
    @Override
    public long zxid() {
      return txn.zxid();
    }
  }

  /**
   * COMMITANDACTIVATE: a reconfig proposal is committed.
   *
   * @param leader the designated leader of the new config
   */
  record CommitAndActivate(long zxid, long leader) implements TxnMessage {}

  /**
   * INFORMANDACTIVATE: a committed reconfig, sent to observers.
   *
   * @param leader the designated leader of the new config
   */
  record InformAndActivate(LoggedTxn txn, long leader) implements TxnMessage {
    @Override
    public long zxid() {
      return txn.zxid();
    }
  }

  /**
   * NEWLEADER: the initial history of the epoch is complete.
   *
   * @param config the config text; empty from a 3.4 leader
   */
  record NewLeader(long epoch, String config) implements ZabMessage {}

  /** UPTODATE: the leader is established and the learner may serve clients. */
  record UpToDate() implements ZabMessage {}

  /**
   * PING: the leader's heartbeat.
   *
   * @param zxid the last proposed zxid
   */
  record Ping(long zxid) implements ZabMessage {}

  /** REVALIDATE from the leader: reports whether the session is alive. */
  record RevalidateResponse(long sessionId, boolean valid) implements ZabMessage {}

  /**
   * SYNC: the leader's response to the learner's oldest pending sync request. Every commit that
   * precedes that request has already been sent.
   */
  record SyncResponse() implements ZabMessage {}
}
