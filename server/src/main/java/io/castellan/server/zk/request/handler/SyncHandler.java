package io.castellan.server.zk.request.handler;

import io.castellan.server.zk.request.ReadHandler;
import io.castellan.server.zk.request.ResponseBody;
import io.castellan.server.zk.request.ZkClientState;
import io.castellan.zk.protocol.jute.JuteReader;
import io.castellan.zk.protocol.message.Sync;

/**
 * Handles sync (9), which responds once this server has caught up with the leader. A standalone
 * server is always caught up.
 */
final class SyncHandler implements ReadHandler<Sync.Request> {
  @Override
  public Sync.Request decode(JuteReader reader) {
    return Sync.Request.read(reader);
  }

  @Override
  public String shortName() {
    return "SYNC";
  }

  @Override
  public ResponseBody handle(Sync.Request request, ZkClientState client) {
    return writer -> writer.writeString(request.path());
  }
}
