package io.castellan.server.zk.request.handler;

import io.castellan.server.zk.request.ZkResponseBody;
import io.castellan.server.zk.request.ZkWriteRequestHandler;
import io.castellan.server.zk.txn.PreparedZkTxn;
import io.castellan.server.zk.txn.ZkWriteRequest.NoBody;
import io.castellan.zk.protocol.jute.JuteReader;

/** Handles closeSession (-11). The connection is closed after the response. */
final class CloseSessionHandler implements ZkWriteRequestHandler<NoBody> {
  @Override
  public NoBody decode(JuteReader reader) {
    return NoBody.INSTANCE;
  }

  @Override
  public String shortName() {
    return "CLOS";
  }

  @Override
  public ZkResponseBody buildResponse(NoBody request, PreparedZkTxn prepared) {
    return ZkResponseBody.EMPTY;
  }
}
