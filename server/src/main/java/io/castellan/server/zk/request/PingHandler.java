package io.castellan.server.zk.request;

import io.castellan.server.zk.txn.WriteRequest.NoBody;
import io.castellan.zk.protocol.jute.JuteReader;

/** Handles ping (11), which only keeps the session alive. */
public final class PingHandler implements ReadHandler<NoBody> {
  /** The xid of every ping response, even if the request had a different xid. */
  static final int XID = -2;

  @Override
  public NoBody decode(JuteReader reader) {
    return NoBody.INSTANCE;
  }

  @Override
  public String shortName() {
    return "PING";
  }

  @Override
  public ResponseBody handle(NoBody request, ZkClientState client) {
    return ResponseBody.EMPTY;
  }
}
