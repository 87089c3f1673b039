package io.castellan.server.zk.request;

import io.castellan.server.zk.txn.ZkWriteRequest.NoBody;
import io.castellan.zk.protocol.jute.JuteReader;

/** Handles ping (11), which only keeps the session alive. */
public final class ZkPingHandler implements ZkReadRequestHandler<NoBody> {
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
  public ZkResponseBody handle(NoBody request, ZkServerCnxn client) {
    return ZkResponseBody.EMPTY;
  }
}
