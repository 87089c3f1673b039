package io.castellan.server.zk.request;

import io.castellan.server.zk.txn.WriteRequest.NoBody;
import io.castellan.zk.protocol.KeeperError;
import io.castellan.zk.protocol.jute.JuteReader;

/**
 * Responds with an error to a request that cannot be executed. The response is ordered like any
 * other, so it carries the correct zxid.
 */
public enum Refusal implements ReadHandler<NoBody> {
  /** The request body could not be decoded. */
  UNREADABLE(KeeperError.MARSHALLING_ERROR, false),
  /** The request waited too long in the request throttle. */
  THROTTLED(KeeperError.THROTTLED_OP, false),
  /** The opcode is unknown or not available to clients. */
  UNKNOWN(KeeperError.UNIMPLEMENTED, true);

  private final KeeperError error;
  private final boolean endsConnection;

  Refusal(KeeperError error, boolean endsConnection) {
    this.error = error;
    this.endsConnection = endsConnection;
  }

  /** Returns whether the connection is closed after the response. */
  public boolean endsConnection() {
    return endsConnection;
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
  public ResponseBody answer(NoBody request, Client client) {
    return ResponseBody.error(error);
  }
}
