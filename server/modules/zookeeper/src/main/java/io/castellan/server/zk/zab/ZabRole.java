package io.castellan.server.zk.zab;

import io.castellan.server.zk.txn.ZkWriteRequest;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A server's current role in the ensemble (such as leader, follower or observer), as a state
 * machine. Each method handles one event, such as a client request or a peer's message, and returns
 * the {@link ZabAction}s to execute. By default, a role ignores the event. Owned by the ensemble
 * lane.
 */
public sealed interface ZabRole
    permits ZkStandaloneRole, ZabLookingRole, ZabLeaderRole, ZabFollowerRole, ZabObserverRole {
  /** The fixed connection ID that a follower or observer uses for its connection to the leader. */
  long LEADER_CONNECTION = 0;

  /**
   * Handles a write from a local client.
   *
   * @param wallClockMs milliseconds since the Unix epoch
   */
  List<ZabAction> onRequest(ZkWriteRequest request, long wallClockMs);

  /** Handles a sync request from a local client. */
  List<ZabAction> onSync(long sessionId, int cxid);

  /**
   * Revalidates the session of a reconnecting client. {@link ZabAction.SessionRevalidated} reports
   * the result.
   */
  List<ZabAction> onRevalidate(long sessionId, int timeoutMs);

  /**
   * Handles a completed fsync of the local transaction log.
   *
   * @param zxid the last transaction that is now durable
   */
  default List<ZabAction> onFsynced(long zxid) {
    return List.of();
  }

  /**
   * Handles a message from a peer.
   *
   * @param connection the connection it arrived on; {@link #LEADER_CONNECTION} for a message from
   *     the leader
   * @param nowMs the monotonic clock
   * @param wallClockMs milliseconds since the Unix epoch
   */
  default List<ZabAction> onMessage(
      long connection, ZabMessage message, long nowMs, long wallClockMs) {
    return List.of();
  }

  /**
   * Handles the result of searching the transaction log for a learner's last zxid.
   *
   * @param found whether the zxid is in the log and all later transactions can be read
   */
  default List<ZabAction> onLogSearched(long connection, boolean found) {
    return List.of();
  }

  /**
   * Records that more bytes of a large message were transferred on a peer connection. This counts
   * as a heartbeat from that peer.
   *
   * @param connection the ID of the peer connection
   */
  default void onTransferProgress(long connection, long nowMs) {}

  /** Handles a closed peer connection. */
  default List<ZabAction> onClosed(long connection) {
    return List.of();
  }

  /** Checks timeouts and sends pings. Called twice per tick. */
  default List<ZabAction> onTick(long nowMs) {
    return List.of();
  }

  /**
   * Returns the actions that apply all logged but unapplied transactions to the data tree. The tree
   * must match the log before an election, because a vote carries the last logged zxid (Zab 1.0).
   * Called after the role has ended and the log is fsynced.
   */
  default List<ZabAction> onRoleEnded() {
    return List.of();
  }

  /**
   * Notifies the role that the data tree was replaced, so that new zxids continue from the new
   * tree's last zxid. No proposal may be outstanding.
   */
  default void onTreeReplaced() {}

  /** Returns whether this server is responsible for expiring sessions. */
  default boolean expiresSessions() {
    return false;
  }

  default ZabPhase phase() {
    return ZabPhase.BROADCAST;
  }

  /** Returns the connected learners for monitoring, or null if this role has none. */
  default @Nullable ConnectedLearnerRegistry learners() {
    return null;
  }

  /** Returns the number of transactions that are logged or being logged but not yet committed. */
  default int outstanding() {
    return 0;
  }

  /** Returns the role's name as the four-letter words report it. */
  String mode();
}
