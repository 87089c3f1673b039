package io.castellan.server.zk.request;

import io.castellan.server.zk.txn.WriteRequest.NoBody;
import io.castellan.zk.protocol.KeeperError;
import io.castellan.zk.protocol.jute.JuteReader;

/**
 * Responds with an error to a request that cannot be executed. The response is ordered like any
 * other, so it carries the correct zxid.
 */
public enum RejectedRequestHandler implements ReadHandler<NoBody> {
  /** The request body could not be decoded. */
  UNDECODABLE(KeeperError.MARSHALLING_ERROR, false),
  /** The request waited too long in the request throttle. */
  THROTTLED(KeeperError.THROTTLED_OP, false),
  /** The opcode is unknown or not available to clients. */
  UNKNOWN_OPCODE(KeeperError.UNIMPLEMENTED, true);

  private final KeeperError error;
  private final boolean closesConnection;

  RejectedRequestHandler(KeeperError error, boolean closesConnection) {
    this.error = error;
    this.closesConnection = closesConnection;
  }

  /** Returns whether the connection is closed after the response. */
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
  public ResponseBody handle(NoBody request, ZkClientState client) {
    return ResponseBody.error(error);
  }
}
