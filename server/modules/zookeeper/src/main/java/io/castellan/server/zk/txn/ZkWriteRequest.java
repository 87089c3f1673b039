package io.castellan.server.zk.txn;

import io.castellan.zk.protocol.OpCode;
import io.castellan.zk.protocol.data.Id;
import java.util.List;

/**
 * A write request from a client or from the server itself.
 *
 * @param sessionId the requesting session
 * @param cxid the client's xid, or 0 if the server created the request
 * @param body the operation's request record
 * @param identities the client's authenticated ids
 */
public record ZkWriteRequest(
    long sessionId, int cxid, OpCode op, Object body, List<Id> identities) {
  /** Returns a closeSession request, for either a client's close or an expiry. */
  public static ZkWriteRequest closeSession(long sessionId, int cxid) {
    return new ZkWriteRequest(sessionId, cxid, OpCode.CLOSE_SESSION, NoBody.INSTANCE, List.of());
  }

  /** The body of an operation that has no fields. */
  public enum NoBody {
    INSTANCE
  }

  /**
   * A request body that could not be decoded. An Apache ZooKeeper learner forwards client writes to
   * the leader without decoding them.
   *
   * @param bytes the body as received
   */
  public record UndecodableBody(byte[] bytes) {}
}
