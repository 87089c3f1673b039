package io.castellan.server.zk.request.handler;

import io.castellan.server.zk.request.ZkReadRequestHandler;
import io.castellan.server.zk.request.ZkResponseBody;
import io.castellan.server.zk.request.ZkServerCnxn;
import io.castellan.zk.protocol.jute.JuteReader;
import io.castellan.zk.protocol.message.Sync;

/**
 * Handles sync (9), which responds once this server has caught up with the leader. A standalone
 * server is always caught up.
 */
final class ZkSyncRequestHandler implements ZkReadRequestHandler<Sync.Request> {
  @Override
  public Sync.Request decode(JuteReader reader) {
    return Sync.Request.read(reader);
  }

  @Override
  public String shortName() {
    return "SYNC";
  }

  @Override
  public ZkResponseBody handle(Sync.Request request, ZkServerCnxn client) {
    return writer -> writer.writeString(request.path());
  }
}
