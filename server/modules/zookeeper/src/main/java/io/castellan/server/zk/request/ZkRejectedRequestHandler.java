package io.castellan.server.zk.request;

import io.castellan.server.zk.txn.ZkWriteRequest.NoBody;
import io.castellan.zk.protocol.KeeperError;
import io.castellan.zk.protocol.jute.JuteReader;

/**
 * Responds with an error to a request that cannot be executed. Like any response, the error is sent
 * in request order and carries the server's current zxid.
 */
public enum ZkRejectedRequestHandler implements ZkReadRequestHandler<NoBody> {
  /** The request body could not be decoded. */
  UNDECODABLE(KeeperError.MARSHALLING_ERROR, false),
  /** The request waited too long in the request throttle. */
  THROTTLED(KeeperError.THROTTLED_OP, false),
  /** The heap has no room for the write. */
  HEAP_FULL(KeeperError.SYSTEM_ERROR, false),
  /** The opcode is unknown or not available to clients. */
  UNKNOWN_OPCODE(KeeperError.UNIMPLEMENTED, true);

  private final KeeperError error;
  private final boolean closesConnection;

  ZkRejectedRequestHandler(KeeperError error, boolean closesConnection) {
    this.error = error;
    this.closesConnection = closesConnection;
  }

  /**
   * Returns whether the server closes the connection after it has sent the error response to the
   * rejected request.
   */
  public boolean closesConnection() {
    return closesConnection;
  }

  @Override
  public NoBody decode(JuteReader reader) {
    return NoBody.INSTANCE;
  }

  @Override
  public String shortName() {
    return "NA";
  }

  @Override
  public ZkResponseBody handle(NoBody request, ZkServerCnxn client) {
    return ZkResponseBody.error(error);
  }
}
