package io.castellan.server.zk.request.handler;

import io.castellan.server.zk.request.ResponseBody;
import io.castellan.server.zk.request.WriteHandler;
import io.castellan.server.zk.txn.PlannedTxn;
import io.castellan.server.zk.txn.WriteRequest.NoBody;
import io.castellan.zk.protocol.jute.JuteReader;

/** Handles closeSession (-11). The connection is closed after the response. */
final class CloseSessionHandler implements WriteHandler<NoBody> {
  @Override
  public NoBody decode(JuteReader reader) {
    return NoBody.INSTANCE;
  }

  @Override
  public String shortName() {
    return "CLOS";
  }

  @Override
  public ResponseBody buildResponse(NoBody request, PlannedTxn planned) {
    return ResponseBody.EMPTY;
  }
}
