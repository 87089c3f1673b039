package io.castellan.server.zk.request.handler;

import io.castellan.server.zk.request.ZkResponseBody;
import io.castellan.server.zk.request.ZkWriteRequestHandler;
import io.castellan.server.zk.txn.PreparedZkTxn;
import io.castellan.zk.protocol.jute.JuteReader;
import io.castellan.zk.protocol.message.SetAcl;

/** Handles setACL (7), which replaces a znode's ACL and returns its stat. */
final class SetAclHandler implements ZkWriteRequestHandler<SetAcl.Request> {
  @Override
  public SetAcl.Request decode(JuteReader reader) {
    return SetAcl.Request.read(reader);
  }

  @Override
  public String shortName() {
    return "SETA";
  }

  @Override
  public ZkResponseBody buildResponse(SetAcl.Request request, PreparedZkTxn prepared) {
    return prepared.singleChange().node()::writeStat;
  }
}
